package engine

import (
	"errors"
	"math"
	"sort"
	"time"

	"logstore/pkg/logql/syntax"
)

// Checkpoint lets a metric range query end early, with the complete result of its first steps. The caller can then
// cache that result before it runs the other steps. A run that ends before the checkpoint is due pays nothing for it.
//
// A scan opens the chunks day by day. After each day it asks whether the checkpoint is due. If so, the scan opens no
// more chunks, and the query is evaluated for the steps whose windows end before the first chunk that stays closed.
type Checkpoint struct {
	// Due reports whether the run should end soon.
	Due func() bool
	// Steps is set by a run that has ended early, to the number of steps that its result has. Otherwise it is 0.
	Steps int
}

// errCheckpoint makes runMetric evaluate its expression again, for fewer steps. No scan is repeated.
var errCheckpoint = errors.New("internal signal: the metric query is evaluated again with fewer steps")

// LeastRun returns the shortest time range that is worth a run of its own. Each run reads once more the time by which
// the windows of neighbouring steps overlap.
func LeastRun(window, step time.Duration) time.Duration {
	const overlaps = 4
	return overlaps * min(max(0, window-step), math.MaxInt64/overlaps)
}

// earlyEnd decides where a scan ends for a checkpoint.
type earlyEnd struct {
	checkpoint *Checkpoint
	steps      steps
	agg        *syntax.RangeAggregation
	// complete is the number of steps that were complete at the last call of reached.
	complete int
}

// newEarlyEnd returns nil if the scan must read all steps. Only one scan of a query ends early: a second one would
// discard the work of the first.
func (e *evaluation) newEarlyEnd(agg *syntax.RangeAggregation) *earlyEnd {
	if c := e.req.Checkpoint; c != nil && c.Steps == 0 {
		return &earlyEnd{checkpoint: c, steps: e.steps, agg: agg}
	}
	return nil
}

// reached reports whether the scan ends here, and then sets Checkpoint.Steps. opened is the latest first timestamp of
// the chunks that the scan has opened, and closed is the earliest first timestamp of the other chunks.
func (e *earlyEnd) reached(opened, closed int64) bool {
	if e == nil {
		return false
	}
	before := e.complete
	e.complete = sort.Search(e.steps.n, func(k int) bool { return e.steps.at(k)-int64(e.agg.Offset) >= closed })

	// The next run would repeat whatever this run has read beyond its complete steps. That is much in the middle of a
	// step of several days, and if a chain of overlapping chunks has led far ahead.
	justCompleted := e.complete > before && e.complete < e.steps.n
	ledAhead := dayOf(opened) > dayOf(closed)
	step := time.Duration(e.steps.step)
	longEnough := time.Duration(e.complete)*step >= LeastRun(e.agg.Range, step)
	if !justCompleted || ledAhead || !longEnough || !e.checkpoint.Due() {
		return false
	}
	e.checkpoint.Steps = e.complete
	return true
}

// reset lets the scan begin again. e may be nil.
func (e *earlyEnd) reset() {
	if e != nil {
		e.complete, e.checkpoint.Steps = 0, 0
	}
}

// shorten drops the steps from n on, also from the results of the scans so far.
func (e *evaluation) shorten(n int) {
	e.steps.n = n
	for _, o := range e.ranges {
		m := o.matrix // Only an instant query has groups.
		m.steps = n
		for i, c := range m.columns {
			m.columns[i] = &matrixColumn{
				labels: c.labels,
				values: c.values[:n],
				has:    c.has[:n],
				rests:  c.rests[:min(n, len(c.rests))],
			}
		}
		m.compact()
	}
}
