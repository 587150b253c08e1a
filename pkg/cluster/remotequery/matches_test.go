package remotequery

import (
	"context"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/chunk"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

func TestFilterQuery(t *testing.T) {
	for stages, want := range map[string]string{
		``:                                      ``,
		`| json`:                                ``,
		`|= "a" | json`:                         `{any="stream"} |= "a"`,
		`| json | a="b"`:                        `{any="stream"} | json | a="b"`,
		`|= "a" | line_format "{{now}}" |= "b"`: `{any="stream"} |= "a"`,
		`|= "a" | __tenant_id__="t"`:            `{any="stream"} |= "a"`,
		`| __search__=~"? route:/"`:             `{any="stream"} | __search__=~"? route:/"`,
	} {
		if want != "" {
			want = filterPrefix + want
		}
		sel := logql.Selection{Stages: filterStages(filterPrefix + `{a="b"} ` + stages)}
		require.Equal(t, want, filterQuery(logql.Selection{Stages: filterStages(want)}))
		require.Equal(t, want, filterQuery(sel), stages)
		sel.WholeBlocks = true
		require.Empty(t, filterQuery(sel), stages)
	}
}

func TestFiltersOfAnotherMeaningAreNotApplied(t *testing.T) {
	const query = `{any="stream"} | __search__=~"? duration>1s"`
	for _, prefix := range []string{"", "with tables ", "meaning " + logql.Meaning + "0 "} {
		require.Empty(t, filterStages(prefix+query), prefix)
	}
}

// TestMatches gets the matches of a chunk.
func TestMatches(t *testing.T) {
	b := chunk.NewBuilder(chunk.Version4)
	for i, line := range []string{"early error", "error", "fine", "late error"} {
		require.NoError(t, b.Append(int64(i), []byte(line), nil))
	}
	held := &replicaChunk{content: b.Chunk()}
	held.content.Sequence = 7
	sel := logql.Selection{
		Interval: model.Interval{Start: 1, End: 3},
		Stages:   filterStages(filterPrefix + `{a="b"} |= "error"`),
	}
	m := startMember(t)
	stream := logql.Stream{Labels: labels.FromStrings("app", "x"), Chunks: []logql.LazyChunk{held}}
	Serve(m.server, Source{Logs: &memorySource{streams: []logql.Stream{stream}}})
	ctx, cancel := context.WithCancel(tenant.Inject(t.Context(), "acme"))
	t.Cleanup(cancel)
	streams, err := m.querier().Select(ctx, sel)
	require.NoError(t, err)
	c, err := streams[0].Chunks[0].Open(ctx)
	require.NoError(t, err)
	require.Equal(t, 1, c.Entries())
	require.Equal(t, uint64(7), c.Sequence)
}
