package querier

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/internal/cpupool"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

func TestJoinsEndWithTheirQuery(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	streams := engine.Streams{{Entries: make([]engine.LogEntry, 1000)}}
	part := matrixPart{series: engine.Matrix{{Points: make([]engine.Point, 10_000)}}}
	for name, join := range map[string]func(*cpupool.Slot){
		"series": func(cpu *cpupool.Slot) { joinMatrix(cpu, []matrixPart{part, part}) },
		"splits": func(cpu *cpupool.Slot) { joinLogs(cpu, []engine.Streams{streams, streams}) },
		"shards": func(cpu *cpupool.Slot) { joinShards(cpu, []engine.Result{{Value: streams}}, &engine.LogRequest{}) },
		"page":   func(cpu *cpupool.Slot) { inOrder(cpu, streams, model.Forward) },
	} {
		assert.NoError(t, new(Querier).compute(t.Context(), join), name)
		assert.ErrorIs(t, new(Querier).compute(ended, join), context.Canceled, name)
	}
}
