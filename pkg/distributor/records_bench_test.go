package distributor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"logstore/integration/shop"
	"logstore/pkg/ingestrules"
)

// BenchmarkShop decodes and validates the exports of real SDKs.
func BenchmarkShop(b *testing.B) {
	exports, err := shop.Load(time.Now(), shop.Calm)
	require.NoError(b, err)
	var pushes []pushCase
	for _, export := range exports {
		body, err := proto.Marshal(export)
		require.NoError(b, err)
		headers := map[string]string{"Content-Type": "application/x-protobuf"}
		pushes = append(pushes, pushCase{Tenant: "u", Path: "/otlp/v1/logs", Headers: headers, BodyB64: body})
	}

	run := func(b *testing.B, rules ...ingestrules.Rule) {
		lim := conformanceLimits()
		lim.DiscoverLogLevels, lim.IngestionRateMB = true, 1e5
		d, _, _, _ := newTestDistributor(b, lim)
		d.replicas = nowhere{}
		set, mistakes := ingestrules.Compile(rules)
		require.Empty(b, mistakes)
		d.rules = func() *ingestrules.Set { return set }
		b.ReportAllocs()
		for b.Loop() {
			for _, push := range pushes {
				if status, answer := serve(d, push); status != 204 {
					b.Fatal(answer)
				}
			}
		}
	}
	b.Run("plain", func(b *testing.B) { run(b) })
	b.Run("mask", func(b *testing.B) { run(b, maskRule(`{service_name=~".+"}`, `(?i)(?:password|secret)=(\S+)`)) })
}
