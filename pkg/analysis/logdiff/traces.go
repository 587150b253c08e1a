package logdiff

import (
	"cmp"
	"hash/maphash"
	"slices"
)

// A slow service need not write other lines or numbers. If lines have trace IDs, it shows in the time between two
// consecutive lines of a trace, here called a step: within the service, or from and to another service.
const (
	stepWithin  = "time within the service"
	stepBetween = "time to and from other services"
	// betweenFactor and withinFactor are the least factors by which the 95th percentile of steps must rise. The steps
	// within a service depend much on which of its requests ran.
	betweenFactor = 3
	withinFactor  = 20
	// minStep is the least 95th percentile of slow steps, in seconds. Shorter ones may be the skew of clocks.
	minStep = 0.05
)

// tracedLine is a line that has a trace ID.
type tracedLine struct {
	trace   uint64
	service *service
	index   int32
}

// step is the time from a line to the next line of its trace, in seconds. The sample refers to the later line.
type step struct {
	sample
	from *service
	to   *service
}

var traceSeed = maphash.MakeSeed()

// addTrace records the trace of the last line.
func (t *table) addTrace(s *service, e *entry) {
	if id := e.meaning.Trace().Value; id != "" {
		t.traced = append(t.traced, tracedLine{maphash.String(traceSeed, id), s, int32(len(t.lines) - 1)})
	}
}

// steps returns the steps of all traces. A sample has none, because it lacks lines of each trace.
func (t *table) steps() (out []step) {
	if slices.ContainsFunc(t.lines, func(l line) bool { return l.weight > 1 }) {
		return nil
	}
	slices.SortFunc(t.traced, func(a, b tracedLine) int {
		x, y := &t.lines[a.index], &t.lines[b.index]
		return cmp.Or(
			cmp.Compare(a.trace, b.trace),
			cmp.Compare(rank(x.now), rank(y.now)),
			cmp.Compare(x.at, y.at),
			cmp.Compare(a.service.name, b.service.name),
		)
	})
	for i := 1; i < len(t.traced); i++ {
		a, b := t.traced[i-1], t.traced[i]
		if x, y := &t.lines[a.index], &t.lines[b.index]; a.trace == b.trace && x.now == y.now {
			out = append(out, step{sample{float64(y.at-x.at) / 1e9, b.index}, a.service, b.service})
		}
	}
	return out
}

// stepRows returns rows for the services whose steps became slower. A slow service also slows the steps of its
// neighbors, but only those that it takes part in. So the service whose steps changed most gets a row, and the others
// are tested again without its steps. If nearly all its slow steps involve one neighbor, either end may be at fault,
// and both get a row.
func (t *table) stepRows() (out []*Row) {
	const most = 3
	for steps := t.steps(); len(out) < most; {
		rows := t.slowerSteps(steps)
		if len(rows) == 0 {
			break
		}
		best := slices.MaxFunc(rows, func(a, b *Row) int { return cmp.Compare(a.distance, b.distance) })
		out = append(out, best)
		if peer := peerOf(best, steps); peer != nil {
			best.With = []string{"peer=" + peer.name}
			for _, r := range rows {
				if r.Service == peer.name && r.Name == stepBetween {
					r.With, r.score = []string{"peer=" + best.Service}, min(r.score, best.score)
					out = append(out, r)
				}
			}
		}
		steps = slices.DeleteFunc(steps, func(s step) bool {
			return slices.ContainsFunc(out, func(r *Row) bool {
				return r.Service == s.from.name || r.Service == s.to.name
			})
		})
	}
	return out
}

// slowerSteps returns a row for each service and kind of step that became slower.
func (t *table) slowerSteps(steps []step) (rows []*Row) {
	within, between := map[*service][]sample{}, map[*service][]sample{}
	for _, s := range steps {
		if s.from == s.to {
			within[s.to] = append(within[s.to], s.sample)
		} else {
			between[s.from], between[s.to] = append(between[s.from], s.sample), append(between[s.to], s.sample)
		}
	}
	test := func(s *service, name string, samples []sample, factor float64) {
		// The steps of a service belong to requests of all kinds, so a tail says only that a rare request ran.
		r := t.compareNumbers(s, samples, factor, false, false)
		if r != nil && r.Change == changeHigher && r.Now >= minStep {
			r.Name, r.Unit, r.LogQL = name, unitSeconds, t.selected(s)
			rows = append(rows, r)
		}
	}
	for _, s := range t.order {
		test(s, stepWithin, within[s], withinFactor)
		test(s, stepBetween, between[s], betweenFactor)
	}
	return rows
}

// peerOf returns the other service that takes part in nearly all slow steps of a row, or nil.
func peerOf(r *Row, steps []step) *service {
	counts, all := map[*service]int{}, 0
	for _, s := range steps {
		if r.Name != stepBetween || s.from == s.to || s.value < r.Now/2 {
			continue
		}
		if s.from.name == r.Service {
			counts[s.to]++
			all++
		} else if s.to.name == r.Service {
			counts[s.from]++
			all++
		}
	}
	for peer, n := range counts {
		if float64(n) >= nearlyAll*float64(all) {
			return peer
		}
	}
	return nil
}
