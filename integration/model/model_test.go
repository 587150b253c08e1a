//go:build linux

package model

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/difftest"
)

// The environment variables that doc.go describes.
const (
	envSeed    = "LOGSTORE_SEED"
	envHistory = "LOGSTORE_HISTORY"
	envTrace   = "LOGSTORE_TRACE"
	envShrink  = "LOGSTORE_SHRINK"
)

// The numbers of fixed seeds.
const (
	historiesOfFaults    = 40
	historiesOfChanges   = 10
	historiesOfState     = 10
	historiesOfBackups   = 3
	historiesOfStops     = 4
	historiesOfPower     = 6
	historiesOfErasure   = 4
	historiesOfShortcuts = 6
)

const mergedMetric = "logstore_compactor_chunks_merged_total"

// watchedMetrics show that histories reach the mechanisms whose work the answers do not show.
var watchedMetrics = []string{
	"logstore_compactor_delegated_tasks_total",
	`loki_ingester_chunks_flushed_total{reason="peer"}`,
	"logstore_ingester_covered_entries_total",
	"logstore_compactor_delegated_chunk_tasks_total",
	mergedMetric,
	"logstore_compactor_chunks_deleted_total",
}

// TestModel runs random histories and judges every answer.
func TestModel(t *testing.T) {
	if os.Getenv(envHistory) != "" {
		t.Skip("TestHistory runs the file")
	}
	shortcuts := &shortcutTable{rows: map[string]map[string]int{}}
	t.Cleanup(func() {
		shortcuts.check(t, historiesOfFaults+historiesOfChanges+historiesOfState+historiesOfBackups+
			historiesOfStops+historiesOfPower+historiesOfErasure+historiesOfShortcuts)
	})

	t.Run("shortcuts", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfShortcuts, drawShortcuts, []string{
			"evaluations of searches judged", "exports by OTLP", "sizes of volumes judged",
		})
	})
	t.Run("faults", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfFaults, drawHistory, append([]string{
			"shared objects",
			"answers compared", "answers marked as incomplete", "lists of names judged", "tails judged",
			"answers to searches compared", "evaluations of searches judged",
			"delete requests processed", "lines seen expired", "traps sprung",
			"queries with a label policy", "queries of all tenants", "alerts judged",
			"readers started", "results recalled",
			"racing listings judged", "disks lost", "members forgotten", "chunks examined",
			"answers demanded beside a silent member",
			"operations: " + opLoseWAL, "operations: " + opRestore,
			"operations: " + opRename, "operations: " + opConfigure,
			"single stores joined", "dead names settled by time",
		}, watchedMetrics...))
	})
	// The saved histories have shortened ones of the other kinds.
	if testing.Short() && os.Getenv(envSeed) == "" {
		return
	}
	t.Run("busy", runBusySeeds)
	t.Run("stops", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfStops, drawStops, []string{
			"disks lost after a stop", "gaps accepted", "answers demanded after a scale-down",
			"stops cut off " + inFlush, "stops cut off " + inDrain,
		})
	})
	t.Run("power", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfPower, drawPowerFailures, []string{
			"power failures with one replica", "power failures with several replicas", "unsynced objects dropped",
		})
	})
	t.Run("erasure", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfErasure, drawErasure, []string{
			"searches that delete lines", "delete requests processed",
			"lines seen expired", "lines that outlive others by their label",
		})
	})
	t.Run("changes", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfChanges, drawChanges, []string{
			"operations: " + opExpiry, "lines seen expired", "lines seen back after an expiry",
			"operations: " + opAddPeriod, "delete requests listed after a change",
			"operations: " + opWrongBucket, "warnings of the wrong bucket",
		})
	})
	t.Run("state", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfState, drawState, []string{
			"states judged", "delete requests cancelled", "operations: " + opDropPeriod,
			"old stores emptied", "other clusters started", "disks lost",
			"backups restored", "backups rehearsed", "lines seen back after an expiry",
			"backups stalled", "backups and restores interrupted",
		})
	})
	t.Run("backups", func(t *testing.T) {
		runSeeds(t, shortcuts, historiesOfBackups, drawBackups, []string{
			"chunks damaged in " + inStore, "chunks damaged in " + inBackup, "chunks damaged in " + inBoth,
			"days restored after the loss of " + losesIndex, "days restored after the loss of " + losesAll,
			"backups after a delete request", "backups after an expiry", "backups after a merge",
			"buckets moved", "buckets moved to a new name",
			"days restored after a move and a cancellation",
			"days restored after a move and the deletion of a " + kindGroup,
			"days restored after a move and the deletion of a " + kindSaved,
		})
	})
}

// slots bounds the histories that run at a time.
var slots = make(chan struct{}, runtime.GOMAXPROCS(0))

// runSeeds runs the histories of some seeds. Together they must reach all that is listed.
func runSeeds(
	t *testing.T, shortcuts *shortcutTable, histories int, draw func(seed uint64) *History, mustReach []string,
) {
	t.Parallel()
	var (
		mu     sync.Mutex
		counts = map[string]int{}
		wg     sync.WaitGroup
	)
	for seed := range difftest.DistinctSeeds(t, envSeed, histories) {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			h := draw(seed)
			result := runIsolated(t, h)
			if result.Violation != "" {
				report(t, h, result)
			}
			t.Logf("seed %d: %d ms of CPU time", seed, result.Counts[cpuTime])
			shortcuts.add(result)
			mu.Lock()
			defer mu.Unlock()
			counts["histories"]++
			for what, n := range result.Counts {
				counts[what] += n
			}
		})
	}
	wg.Wait()
	for _, what := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%8d %s", counts[what], what)
	}
	if counts["histories"] < histories {
		return
	}
	for _, what := range mustReach {
		assert.Positive(t, counts[what], "no history reaches this: %s", what)
	}
}

// TestHistory runs the history in the file that a failure of TestModel names.
func TestHistory(t *testing.T) {
	file := os.Getenv(envHistory)
	if file == "" {
		t.Skip("make planted-bugs runs it: it needs " + envHistory)
	}
	runFile(t, file)
}

// TestKeptHistories runs the shortened histories of faults that the store once had, and of the planted bugs.
func TestKeptHistories(t *testing.T) {
	if os.Getenv(envHistory)+os.Getenv(envSeed) != "" {
		t.Skip("another history was chosen")
	}
	files, err := filepath.Glob("testdata/*.json")
	require.NoError(t, err)
	ofPlanted, err := filepath.Glob("testdata/planted/*.json")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range append(files, ofPlanted...) {
		t.Run(filepath.Base(file), func(t *testing.T) { runFile(t, file) })
	}
}

func runFile(t *testing.T, file string) {
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	var h History
	require.NoError(t, json.Unmarshal(text, &h))
	if result := runIsolated(t, &h); result.Violation != "" && os.Getenv(envShrink) != "" {
		report(t, &h, result)
	} else if result.Violation != "" {
		t.Errorf("%s\n%s", result, &h)
	}
}

// report fails the test with the seed and a shortened history, which it also saves for TestHistory.
func report(t *testing.T, h *History, result Result) {
	whole := len(h.Ops)
	h, result = shrink(h, result, shrinkBudget(t), func(h *History) Result { return runIsolated(t, h) })
	text, _ := json.Marshal(h)
	file, err := os.CreateTemp("", fmt.Sprintf("history-%d-*.json", h.Seed))
	if !assert.NoError(t, err) {
		return
	}
	defer file.Close()
	_, err = file.Write(text)
	assert.NoError(t, err)
	t.Errorf("%s=%d: %s\nshortened from %d to %d operations, %s=%s repeats them:\n%s",
		envSeed, h.Seed, result, whole, len(h.Ops), envHistory, file.Name(), h)
}
