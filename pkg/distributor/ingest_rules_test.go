package distributor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/ingestrules"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
)

func dropRule(match string) ingestrules.Rule {
	return ingestrules.Rule{Name: "drop " + match, Match: match, Action: ingestrules.Drop}
}

func maskRule(match, regex string) ingestrules.Rule {
	return ingestrules.Rule{Name: "mask " + match, Match: match, Action: ingestrules.Mask, Regex: &regex}
}

func withRules(t *testing.T, lim limits.Limits, rules ...ingestrules.Rule) (*Distributor, *memory) {
	t.Helper()
	set, mistakes := ingestrules.Compile(rules)
	require.Empty(t, mistakes)
	d, m, _, _ := newTestDistributor(t, lim)
	d.rules = func() *ingestrules.Set { return set }
	return d, m
}

// mustPush pushes entries of the stream {app="web"}.
func mustPush(t *testing.T, d *Distributor, tenantID string, entries ...any) {
	t.Helper()
	status, text := pushTo(d, tenantID, stream(`{app="web"}`, entries...))
	require.Equal(t, 204, status, text)
}

// storedLines returns the sorted lines of all streams, each with its metadata.
func storedLines(m *memory) (lines []string) {
	for _, entries := range m.streams {
		for _, e := range entries {
			lines = append(lines, strings.TrimSpace(e.line+" "+e.meta))
		}
	}
	slices.Sort(lines)
	return lines
}

func effectsOf(d *Distributor) (effects []string) {
	for _, e := range d.rules().AppendEffects(nil) {
		effects = append(effects, fmt.Sprintf("%d lines, %d bytes", e.Lines, e.Bytes))
	}
	return effects
}

func TestRulesMatchAsQueriesDo(t *testing.T) {
	lim := conformanceLimits()
	lim.DiscoverLogLevels, lim.DiscoverServiceName = true, []string{"app"}
	lim.DiscoverGenericFields = map[string][]string{"who": {"user"}}
	d, m := withRules(t, lim,
		dropRule(`{app="other"}`),
		dropRule(`{service_name="web"} |> "GET <_> 200" != "/keep"`),
		dropRule(`{app="web"} | detected_level="debug" or who="bot"`),
		dropRule(`{app="web"} | http_status < 400 | app="web"`),
	)
	status := func(value string) model.Pair { return model.Pair{Name: "http.status", Value: value} }
	mustPush(t, d, "u", "GET /a 200", "GET /keep 200", "level=debug", "level=warn user=ann", "user=bot",
		at(1, "a", status("200")), at(2, "b", status("500")), at(3, "c", status("none")))
	require.Equal(t, []string{
		"GET /keep 200 detected_level=unknown", "b detected_level=unknown,http_status=500",
		"c detected_level=unknown,http_status=none", "level=warn user=ann detected_level=warn,who=ann",
	}, storedLines(m))
	require.Equal(t, []string{"0 lines, 0 bytes", "1 lines, 10 bytes", "2 lines, 19 bytes", "1 lines, 15 bytes"},
		effectsOf(d))
}

func TestDroppedLinesMeetNoLimit(t *testing.T) {
	lim := conformanceLimits()
	lim.IngestionRateMB, lim.IngestionBurstSizeMB, lim.MaxLineSize, lim.RejectOldSamples = 1e-6, 1e-5, 10, true
	d, m := withRules(t, lim, dropRule(`{app="web"} |= "noise"`))
	for range 3 {
		mustPush(t, d, "u", "noise", "noise that is too long", at(1, "old noise"))
	}
	require.Zero(t, m.pushes)
	mustPush(t, d, "u", "noise", "ten bytes!")
	require.Equal(t, []string{"ten bytes!"}, storedLines(m))
}

func TestMasksComeFirst(t *testing.T) {
	lim := conformanceLimits()
	lim.MaxLineSize, lim.MaxLineSizeTruncate, lim.MaxLineSizeTruncateIdentifier = 20, true, ""
	lim.DiscoverGenericFields = map[string][]string{"found": {"pw"}}
	d, m := withRules(t, lim, dropRule(`{app="web"} | found="none"`), maskRule(`{app="web"}`, `pw=(\w+)\b|^(sk_\w+)!$`))
	shared := []model.Pair{{Name: "db_pw", Value: "secret"}, {Name: "key", Value: "sk_1!"}, {Name: "z", Value: "pw"}}
	mustPush(t, d, "u", "pw=secret", "sk_longer_than_the_limit!", at(1, "a", shared...), at(2, "b", shared...))
	require.Equal(t, []string{
		"[masked]!", "a db_pw=[masked],key=[masked]!,z=pw", "b db_pw=[masked],key=[masked]!,z=pw",
		"pw=[masked] found=[masked]",
	}, storedLines(m))
	require.Equal(t, "secret", shared[0].Value, "other streams of the push may share the metadata")
	require.Equal(t, "4 lines, 50 bytes", effectsOf(d)[1])
}

func TestOrderTenantsAndDryRuns(t *testing.T) {
	dryDrop, dryMask := dropRule(`{app="web"}`), maskRule(`{app=~".+"}`, `\w+`)
	dryDrop.DryRun, dryMask.DryRun = true, true
	masked := dropRule(`{app="web"} |= "a=[masked]"`)
	masked.Tenants = []string{"u", "v"}
	d, m := withRules(t, conformanceLimits(), dryDrop, dryMask, maskRule(`{app="web"}`, `=(\d)`), masked)
	mustPush(t, d, "u", "a=1", "b=2")
	mustPush(t, d, "w", "a=3")
	require.Equal(t, []string{"a=[masked]", "b=[masked]"}, storedLines(m))
	require.Equal(t, []string{"3 lines, 9 bytes", "3 lines, 6 bytes", "3 lines, 3 bytes", "1 lines, 10 bytes"},
		effectsOf(d))
}

func timestampsOf(m *memory) (all []int64) {
	for _, e := range m.streams[`u {app="web"}`] {
		all = append(all, e.ts)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func TestSamplesAgree(t *testing.T) {
	testshort.Skip(t)
	sample := func(keep float64, batch int) []int64 {
		r := dropRule(`{app="web"}`)
		r.Keep = &keep
		d, m := withRules(t, conformanceLimits(), r)
		var entries []any
		for second := range int64(20_000) {
			entries = append(entries, at(second*1e9, "the same line"))
		}
		for part := range slices.Chunk(entries, batch) {
			mustPush(t, d, "u", part...)
		}
		return timestampsOf(m)
	}
	kept := sample(0.05, 20_000)
	require.InDelta(t, 1000, len(kept), 100)
	require.Equal(t, kept, sample(0.05, 7))
	require.Empty(t, sample(0, 1000))
	require.Len(t, sample(1, 1000), 20_000)
}

// The store keeps one of the entries that have the same timestamp, line and metadata.
func TestLinesThatMasksMakeEqual(t *testing.T) {
	d, m := withRules(t, conformanceLimits(), maskRule(`{app="web"}`, `pw=(\w+)`))
	for range 2 {
		mustPush(t, d, "u", at(10, "pw=a"), at(11, "pw=b"), at(10, "pw=c"), at(10, "pw=a"), at(20, "pw=a"))
		mustPush(t, d, "u", at(10, "pw=d"), at(12, "pw=e"))
		require.Equal(t, []int64{10, 11, 12, 13, 14, 20}, timestampsOf(m), "a retry adds no entry")
	}
}

func TestErrorsQuoteNoSecret(t *testing.T) {
	rule := maskRule(`{app="web"}`, `pw=(\w+)`)
	rule.Tenants = []string{"masked"}
	d, _ := withRules(t, conformanceLimits(), rule)
	for _, values := range []string{`["pw=secret","1"]`, `["1","a","pw=secret"]`, `["1" "pw=\"secret`} {
		for tenantID, quoted := range map[string]bool{"masked": false, "other": true} {
			body := strings.NewReader(`{"streams":[{"stream":{"app":"web"},"values":[` + values + `]}]}`)
			req, err := wire.ReadPush(body, wire.Header{ContentType: "application/json"}, wire.Options{})
			require.NoError(t, err)
			err = d.Push(tenant.Inject(t.Context(), tenantID), req)
			require.ErrorContains(t, err, "cannot read JSON")
			require.Equal(t, quoted, strings.Contains(err.Error(), "secret"), err.Error())
		}
	}
}
