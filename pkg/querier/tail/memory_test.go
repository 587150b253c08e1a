package tail

import (
	"fmt"
	"hash/maphash"
	"runtime"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/internal/testshort"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

func ampleTailMemory() tailMemory { return tailMemory{backlog: membudget.NewBacklog(1 << 30)} }

func newTestTail(t *testing.T, backlog *membudget.Backlog, stages string) *tail {
	t.Helper()
	query, err := syntax.ParseLog(`{app="a"}` + stages)
	require.NoError(t, err)
	pipe, err := pipeline.Build(query.Stages)
	require.NoError(t, err)
	return &tail{
		matchers:      query.Matchers,
		pipe:          pipe,
		streams:       map[tailKey]*tailStream{},
		seed:          maphash.MakeSeed(),
		oldestVisible: func() int64 { return 0 },
		memory:        tailMemory{backlog: backlog},
	}
}

func pushToTail(to *tail, lbls labels.Labels, ts int, line string) {
	entries := []wire.PushEntry{{Timestamp: int64(ts), Line: []byte(line)}}
	to.observe("x", []writeapi.Stream{{Labels: lbls, Text: lbls.String(), Entries: entries}})
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestStalledTailsShareOneBound(t *testing.T) {
	testshort.SkipMeasurement(t)
	const limit = 8 << 20
	long, app := strings.Repeat("x", 10_000), labels.FromStrings("app", "a")
	for name, c := range map[string]struct {
		stages string
		push   func(to *tail, i int)
	}{
		"lines": {push: func(to *tail, i int) { pushToTail(to, app, i, long) }},
		"streams": {push: func(to *tail, i int) {
			pushToTail(to, labels.FromStrings("app", "a", "id", fmt.Sprint(i, long)), i, "")
		}},
		"other streams": {push: func(to *tail, i int) {
			pushToTail(to, labels.FromStrings("app", fmt.Sprint(i, long)), i, "")
		}},
		"results": {stages: "| line_format `{{ repeat 10000 __line__ }}`", push: func(to *tail, i int) {
			pushToTail(to, app, i, "x")
			arrived, _, _ := to.take()
			to.process(arrived)
		}},
	} {
		backlog, before := membudget.NewBacklog(limit), liveHeap()
		var stalled []*tail
		for range 8 {
			stalled = append(stalled, newTestTail(t, backlog, c.stages))
		}
		for i := range 500 {
			for _, to := range stalled {
				c.push(to, i)
			}
		}
		require.Less(t, liveHeap()-before, int64(2*limit), name)

		reader := newTestTail(t, backlog, "")
		pushToTail(reader, app, 1, long)
		require.Len(t, reader.waiting, 1, "%s: a reader that keeps up misses nothing", name)
		for _, to := range append(stalled, reader) {
			to.close()
			c.push(to, 1000)
		}
		require.Zero(t, backlog.Used(), name)
	}
}
