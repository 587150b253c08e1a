package querier

import (
	"sync"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"

	"logstore/pkg/push/wire"
)

// TestTakeWhatCameTogether adds entries and drops others under one lock, as when missed ones are fetched: a frame that
// lists the dropped ones also has the entries.
func TestTakeWhatCameTogether(t *testing.T) {
	for range 20 {
		of, rounds := &tail{}, maxDropped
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
