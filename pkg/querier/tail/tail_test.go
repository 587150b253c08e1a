package tail

import (
	"hash/maphash"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/push/wire"
)

// TestTakeWhatCameTogether adds entries and drops others under one lock, as when missed ones are fetched: a frame that
// lists the dropped ones also has the entries.
func TestTakeWhatCameTogether(t *testing.T) {
	for range 20 {
		of, rounds := &tail{memory: ampleTailMemory()}, maxDropped
		var writer sync.WaitGroup
		writer.Go(func() {
			for range rounds {
				of.mu.Lock()
				of.addLocked(&tailStream{}, &wire.PushEntry{}, time.Now())
				of.dropLocked(labels.EmptyLabels(), 0)
				of.mu.Unlock()
			}
		})
		for taken := 0; taken < rounds && !t.Failed(); {
			due, dropped, _ := of.take()
			assert.Len(t, due, len(dropped))
			taken += len(dropped)
		}
		writer.Wait()
	}
}

// TestMissedTiesKeepTheirOrder shows missed entries of one timestamp, which a backward query has found.
func TestMissedTiesKeepTheirOrder(t *testing.T) {
	pipe, err := pipeline.Build(nil)
	assert.NoError(t, err)
	reader := &tail{pipe: pipe, streams: map[tailKey]*tailStream{}, seed: maphash.MakeSeed(), memory: ampleTailMemory()}
	found := engine.Streams{{Entries: []engine.LogEntry{{Line: "c"}, {Line: "b"}, {Line: "a"}}}}
	_, err = reader.showMissed(t.Context(), "x", found, 2, 10)
	assert.NoError(t, err)

	var lines []string
	for _, e := range reader.waiting {
		lines = append(lines, string(e.line))
	}
	assert.Equal(t, []string{"b", "c"}, lines)
}

// TestMissedEntryWithDetectedLevel finds an entry again that the reader has got. Only the query gives it a level.
func TestMissedEntryWithDetectedLevel(t *testing.T) {
	pipe, err := pipeline.Build(nil)
	assert.NoError(t, err)
	reader := &tail{pipe: pipe, streams: map[tailKey]*tailStream{}, seed: maphash.MakeSeed(), memory: ampleTailMemory()}
	for _, metadata := range []labels.Labels{labels.EmptyLabels(), labels.FromStrings("detected_level", "unknown")} {
		found := engine.Streams{{Entries: []engine.LogEntry{{Line: "a", Metadata: metadata}}}}
		_, err = reader.showMissed(t.Context(), "x", found, 2, 10)
		assert.NoError(t, err)
	}
	assert.Len(t, reader.waiting, 1)
}
