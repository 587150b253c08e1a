package pushtool

import (
	"context"
	"flag"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/push/wire"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func TestEventsOfExcludedContainersAreLeftOut(t *testing.T) {
	event := func(namespace, container string) string {
		return fmt.Sprintf(`{"type":"Warning","reason":"Unhealthy","message":"probe of %s/%s","lastTimestamp":%q,
			"involvedObject":{"kind":"Pod","namespace":%[1]q,"name":"a-0","fieldPath":"spec.containers{%[2]s}"}}`,
			namespace, container, time.Now().Format(time.RFC3339))
	}
	events := []string{event("vault", "app"), event("shop", "agent"), event("shop", "app")}
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("watch") || !strings.HasSuffix(r.URL.Path, "/events") {
			<-r.Context().Done()
			return
		}
		_, _ = fmt.Fprintf(w, `{"metadata":{"resourceVersion":"1"},"items":[%s]}`, strings.Join(events, ","))
	}))
	defer api.Close()

	flags, set := &pushFlags{}, flag.NewFlagSet("push", flag.ContinueOnError)
	flags.register(set)
	require.NoError(t, set.Parse([]string{
		"-kubernetes-events=" + api.URL, "-batch-lines=1",
		"-exclude=/var/log/pods/vault_*", "-exclude=/var/log/pods/shop_a-*/agent",
	}))
	cl, err := client.New(client.DefaultConfig())
	require.NoError(t, err)
	p := newPusher(flags, cl, &cli.IO{Stderr: io.Discard})
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var lines []string
	p.push = func(_ context.Context, streams []wire.PushStream) error {
		lines = append(lines, string(streams[0].Entries[0].Line))
		stop()
		return nil
	}
	_ = p.watchCluster(ctx, nil)
	require.Len(t, lines, 1)
	require.Contains(t, lines[0], "probe of shop/app")
}
