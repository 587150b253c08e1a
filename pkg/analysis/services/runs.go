package services

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"logstore/internal/english"
	"logstore/pkg/model"
)

// Kind is a kind of trouble.
type Kind string

// The kinds of trouble. rules.go and deaths.go find them.
const (
	Failing Kind = "failing"
	Slow    Kind = "slow"
	Silent  Kind = "silent"
	Died    Kind = "died"
)

// Run is the latest time in which a service had one kind of trouble. Its times are known to a step.
type Run struct {
	Kind Kind `json:"kind"`
	// Start is zero if it is unknown. Then StartedBefore is set.
	Start         time.Time `json:"start,omitzero"`
	StartedBefore time.Time `json:"started_before,omitzero"`
	// End is the end of the range if the run is ongoing.
	End     time.Time `json:"end"`
	Ongoing bool      `json:"ongoing"`
	// Rank is higher for more urgent runs, and at least 1.
	Rank float64 `json:"rank"`
	// The run has the steps [From, To), counted from the start of the range. So From may be negative.
	From int `json:"from_step"`
	To   int `json:"to_step"`

	// Errors counts the errors of a failing run.
	Errors int64 `json:"errors,omitempty"`
	// AllAlong is set if nothing shows that the service was healthy before a failing run.
	AllAlong bool `json:"all_along,omitempty"`
	// UsualP95 and P95 are the median p95 of the steps before a slow run, and of its own steps.
	UsualP95 *float64 `json:"usual_p95,omitempty"`
	P95      float64  `json:"p95,omitempty"`
	// Deaths counts the containers that have died in the range.
	Deaths    int64  `json:"deaths,omitempty"`
	LastDeath *Death `json:"last_death,omitempty"`
}

// Trouble describes the runs of a service, as in "failing since 13:40". clock formats a time.
func (s *Service) Trouble(clock func(time.Time) string) (texts []string) {
	for _, r := range s.Runs {
		switch {
		case r.Kind == Died:
			times, last := english.Plural(int(r.Deaths), "time"), r.LastDeath
			texts = append(texts, fmt.Sprintf("died %s (last at %s: %s)", times, clock(last.Time), last.Reason))
		case r.Ongoing && r.Start.IsZero():
			texts = append(texts, fmt.Sprintf("%s since before %s", r.Kind, clock(r.StartedBefore)))
		case r.Ongoing:
			texts = append(texts, fmt.Sprintf("%s since %s", r.Kind, clock(r.Start)))
		case r.Start.IsZero():
			texts = append(texts, fmt.Sprintf("%s until %s", r.Kind, clock(r.End)))
		default:
			texts = append(texts, fmt.Sprintf("%s from %s to %s", r.Kind, clock(r.Start), clock(r.End)))
		}
	}
	if len(texts) == 0 && !s.Stopped.IsZero() {
		return []string{"no lines since " + clock(s.Stopped)}
	}
	return texts
}

// Total adds up the steps of the range, in the lines or the errors of a service.
func Total(counts []int64) int64 { return sum(counts[len(counts)/2:]) }

// ByUrgency orders services that have their counts, the most urgent first. Those without lines in either range come
// last.
func ByUrgency(a, b *Service) int {
	return cmp.Or(
		cmp.Compare(min(1, sum(b.Lines)), min(1, sum(a.Lines))),
		cmp.Compare(b.Rank, a.Rank),
		cmp.Compare(Total(b.Errors), Total(a.Errors)),
		cmp.Compare(b.Bytes, a.Bytes),
		cmp.Compare(a.Name, b.Name),
	)
}

// timeline has the steps of a request, as the rules need them. It leaves out the steps in the future, where every
// service would look silent.
type timeline struct {
	step  time.Duration
	spans []model.Interval
	// count is the number of steps in each range. begun and complete count steps of both ranges together.
	count    int
	begun    int
	complete int
	// end is the end of the range, or the present if that is earlier.
	end int64
	// hasLongLastStep is set if the last step has lasted five minutes, which is enough to show a recovery.
	hasLongLastStep bool
	// hasGap is set if there is a time between the two ranges, and hasComparison if the earlier one has any lines.
	hasGap        bool
	hasComparison bool
}

func (r *reader) timeline(all []*Service) *timeline {
	t := &timeline{step: r.Step, spans: r.spans(), count: r.steps()}
	t.end = max(r.Range.Start, min(r.Range.End, r.Now.UnixNano()))
	grid := model.Covering(r.Range.Start, t.end-1, r.Step)
	t.begun = t.count + int((grid.End-grid.Start)/int64(r.Step))
	t.complete = t.count + int((t.end-grid.Start)/int64(r.Step))
	t.hasLongLastStep = r.Step-time.Duration(grid.End-t.end) >= 5*time.Minute
	t.hasGap = r.Shift-time.Duration(r.Range.End-r.Range.Start) >= time.Millisecond
	t.hasComparison = slices.ContainsFunc(all, func(s *Service) bool { return sum(s.Lines) > Total(s.Lines) })
	return t
}

// timeOf returns when a step of the history begins.
func (t *timeline) timeOf(step int) time.Time {
	if step >= t.begun {
		return time.Unix(0, t.end).UTC()
	}
	return time.Unix(0, t.spans[step].Start).UTC()
}

// judge finds the runs and the rank of a service, in those parts of it that were read.
func (t *timeline) judge(s *Service) {
	s.Runs = []*Run{}
	t.add(s, t.deathsRun(&s.deaths), t.begun, -1)
	if s.Errors != nil {
		// The addend keeps one error in two lines from counting as half.
		s.Rank = float64(Total(s.Errors)) / float64(Total(s.Lines)+100)
		failure := t.lastFailure(s.Errors[:t.begun], s.Lines[:t.begun])
		t.add(s, failure, t.begun, slices.IndexFunc(s.Lines[t.count:], isPositive))
	}
	if l := s.Latency; l != nil {
		p95, lines := l.P95[t.count:t.begun], l.Lines[t.count:]
		slowdown := t.lastSlowdown(l.P95[:t.begun], l.Lines, l.leastRise())
		// The last step counts before it is complete only if a slowdown begins in it, or if the other steps lack lines.
		to := min(t.begun, max(t.complete, t.count+1, cmp.Or(slowdown, &Run{}).From+1)) - t.count
		l.Last = cmp.Or(lastP95(p95[:to], lines), lastP95(p95, lines))
		t.add(s, slowdown, t.complete, slices.IndexFunc(p95, hasValue))
	}
	if s.Lines != nil {
		// A first step that is cut short is no silence by itself.
		isCut := t.spans[t.count].Start%int64(t.step) != 0
		if silence := t.lastSilence(s.Lines[:t.complete]); silence != nil && (!isCut || silence.To > t.count+1) {
			t.add(s, silence, t.complete, 0)
		}
	}
	slices.SortStableFunc(s.Runs, func(a, b *Run) int { return cmp.Compare(b.Rank, a.Rank) })
}

// add gives a service a run that a rule has found, unless it ended before the range. The run is ongoing if it reaches
// the step last of the history. firstSeen is the first step of the range that could show the service's health.
func (t *timeline) add(s *Service, r *Run, last, firstSeen int) {
	if r == nil || r.To <= t.count {
		return
	}
	// Nothing is known about a gap between the ranges, and a run that no healthy step precedes may have begun there.
	// The index places the lines of a chunk evenly over its time, so it shows a stop only before the range.
	switch mayBeInGap := t.hasGap && r.From <= t.count+firstSeen; {
	case !r.AllAlong && !mayBeInGap:
		r.Start = t.timeOf(r.From)
	case r.Kind == Silent && !s.Stopped.IsZero() && s.Stopped.Before(t.timeOf(t.count)):
		r.Start = s.Stopped
	case r.From > t.count:
		r.StartedBefore = t.timeOf(r.From + 1)
	default:
		r.StartedBefore = t.timeOf(t.count)
	}

	// Ongoing trouble comes before trouble that has ended. Within each, deaths come first. Errors come before slowness
	// and silence, unless the service has had them all along. More errors come before fewer.
	r.Rank, r.End = 2, t.timeOf(r.To)
	if r.Kind == Died || r.Kind == Failing && !r.AllAlong {
		r.Rank = 4
	}
	if r.Kind == Failing {
		r.Rank -= 1 / float64(r.Errors)
	}
	if r.Ongoing = r.To >= last; r.Ongoing {
		r.Rank, r.End = r.Rank+3, t.timeOf(t.begun)
	}
	r.From, r.To = r.From-t.count, r.To-t.count
	s.Runs, s.Rank = append(s.Runs, r), max(s.Rank, r.Rank)
}
