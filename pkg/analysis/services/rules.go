package services

import (
	"math"
	"slices"
)

// The rules for trouble compare a service with its own history, so a noisy service or a cron job needs no setting.
// A history has a value for each step of the comparison range, and then for each step of the range that has begun.
// The rules return runs whose steps are indexes of the history. scores_test.go scores them on generated services.

const (
	// stepsBeforeSlowdown and stepsBeforeSilence are how many steps must first show what is usual for a service.
	// A silence needs more, because a job in its first run looks like a service.
	stepsBeforeSlowdown = 6
	stepsBeforeSilence  = 12
	// leastLines is how many lines it takes to judge a p95.
	leastLines = 20
	// leastExcess is how many errors beyond the usual ones make a run.
	leastExcess = 10
)

func sum(counts []int64) (total int64) {
	for _, n := range counts {
		total += n
	}
	return total
}

func quantile(sorted []float64, q float64) float64 { return sorted[int(q*float64(len(sorted)))] }

func isPositive(n int64) bool { return n > 0 }

// lastFailure finds the latest run of errors. In a log of errors alone their share cannot rise, so a service that has
// failed all along has a new failure if the number of its errors has risen, and is still up.
func (t *timeline) lastFailure(errors, lines []int64) *Run {
	// A third of the lines is never usual. If about so many fail throughout, a low ceiling keeps them in one run.
	ceiling := 1.0 / 3
	if float64(sum(errors)) >= 0.3*float64(sum(lines)) {
		ceiling = 0.15
	}
	// A low share must triple, and a high one must rise by 15 points.
	byShare, earlierLines := t.lastRise(errors, lines, 0, func(share, lines float64) float64 {
		return min(ceiling*lines, min(ceiling, 3*share, share+0.15)*lines+min(0.5, lines/10))
	})
	if byShare == nil || earlierLines >= 50 || t.hasComparison && byShare.From >= t.count {
		return byShare
	}

	// The first step may be cut, so the first steps together show the usual number.
	first := max(0, slices.IndexFunc(lines, isPositive))
	steps := slices.Concat(make([]int64, first), slices.Repeat([]int64{1}, len(lines)-first))
	byNumber, _ := t.lastRise(errors, steps, first+stepsBeforeSilence, func(perStep, _ float64) float64 {
		return 3*perStep + 0.5
	})
	if byNumber != nil && byNumber.To == len(lines) {
		return byNumber
	}
	byShare.AllAlong = true
	return byShare
}

// lastRise finds the latest run of errors from a step on, by a cumulative sum (CUSUM). Each step adds its errors beyond
// an allowance, which follows from its size and from the earlier errors per size. A sum that reaches leastExcess before
// it falls to zero is a run, up to its peak. The steps of a run do not count as earlier steps. sizeBefore is the size
// of the earlier steps of the run that was found. A routine burst is left out.
func (t *timeline) lastRise(
	errors, sizes []int64, from int, allowance func(rate, size float64) float64,
) (found *Run, sizeBefore int64) {
	end := len(sizes)
	// Three errors are added, because a few lines without any say little about the rate.
	earlierErrors, earlierSize := 3+sum(errors[:min(from, end)]), sum(sizes[:min(from, end)])
	var bursts []burst
	for from < end {
		rate := float64(earlierErrors) / float64(earlierSize)
		total, peak, to, hasRecovered := 0.0, 0.0, from, false
		for i := from; i < end && !hasRecovered && (total > 0 || i == from); i++ {
			if total += float64(errors[i]) - allowance(rate, float64(sizes[i])); total > peak {
				peak, to = total, i+1
			}
			// A large sum falls slowly, and would hide the next run. Two good steps end a run, or a long last one.
			if peak >= leastExcess && (i > to || i == end-1 && t.hasLongLastStep) {
				due := float64(sum(errors[from:to])) / float64(sum(sizes[from:to])) * float64(sum(sizes[to:i+1]))
				hasRecovered = float64(sum(errors[to:i+1])) < due/2-3
			}
		}
		if peak < leastExcess {
			if peak > 0 { // A burst just below leastExcess passes it in a step that is cut short.
				bursts = append(bursts, burst{from: from, to: from + 1, most: errors[from]})
			}
			earlierErrors, earlierSize, from = earlierErrors+errors[from], earlierSize+sizes[from], from+1
			continue
		}
		run := &Run{Kind: Failing, From: from, To: to, Errors: sum(errors[from:to])}
		// With few later lines, a run has ended once it has been over for longer than it lasted.
		if !hasRecovered && (total > 0 || to == end-1) && end-to <= to-from {
			run.To = end
		}
		if !t.isRoutine(run, to-from, bursts) {
			found, sizeBefore = run, earlierSize
		}
		bursts = append(bursts, burst{from: from, to: run.To, most: 2 * run.Errors})
		from = run.To
	}
	return found, sizeBefore
}

// burst is an earlier rise of errors in the steps [from, to). most is the most errors that count as its repetition.
type burst struct {
	from, to int
	most     int64
}

// isRoutine reports whether a run, whose errors rose for some steps, repeats earlier bursts as an hourly job does: two
// that ended in the comparison range were large and long enough, and the run keeps the interval of most such bursts,
// to a step. One interval may agree by chance, which must not hide an outage that goes on.
func (t *timeline) isRoutine(run *Run, steps int, earlier []burst) bool {
	alike := slices.DeleteFunc(slices.Clone(earlier), func(b burst) bool {
		return b.most < run.Errors || b.to-b.from+1 < steps
	})
	if len(alike) < 2 || alike[1].to > t.count || len(alike) == 2 && run.To == t.begun {
		return false
	}
	// The last burst may have been an outage between two runs of the job.
	return slices.ContainsFunc(alike[len(alike)-2:], func(last burst) bool {
		kept := 0
		for i := 1; i < len(alike); i++ {
			if miss := alike[i].from - alike[i-1].from - (run.From - last.from); -1 <= miss && miss <= 1 {
				kept++
			}
		}
		return 2*kept >= len(alike)
	})
}

// lastSlowdown finds the latest slowdown: three or more steps in a row whose p95 is more than twice the median of the
// earlier steps, and 1.5 times the value that nine in ten of them stayed below. The steps of a slowdown do not count as
// earlier steps, and steps without a value are skipped. A rise below leastRise is never a slowdown. Fewer steps are
// enough if they have leastLines, and reach 2.5 times the highest earlier value.
func (t *timeline) lastSlowdown(p95 []*float64, lines []int64, leastRise float64) (found *Run) {
	var steps []int
	var values []float64
	for step, v := range p95 {
		if hasValue(v) {
			steps, values = append(steps, step), append(values, *v)
		}
	}
	earlier := slices.Sorted(slices.Values(values[:min(len(values), stepsBeforeSlowdown)]))
	for i := len(earlier); i < len(values); i++ {
		usual := quantile(earlier, 0.5)
		limit := max(2*usual, 1.5*quantile(earlier, 0.9), usual+leastRise)
		isAbove := func(k int) bool { return k < len(values) && values[k] > limit }
		above, linesAbove, isSpike := 0, int64(0), false
		for k := i; above < 3 && isAbove(k); k++ {
			above, linesAbove = above+1, linesAbove+lines[steps[k]]
			// A spike in the comparison range counts as an earlier step: it shows what the service does at times.
			isSpike = isSpike || steps[k] >= t.count && values[k] >= 2.5*earlier[len(earlier)-1]
		}
		if above < 3 && (!isSpike || linesAbove < leastLines) {
			at, _ := slices.BinarySearch(earlier, values[i])
			earlier = slices.Insert(earlier, at, values[i])
			continue
		}
		first := i
		// One good step does not end a slowdown, and steps without a value are not good.
		for isAbove(i+1) || isAbove(i+2) {
			i++
		}
		slow := quantile(slices.Sorted(slices.Values(values[first:i+1])), 0.5)
		found = &Run{Kind: Slow, From: steps[first], To: steps[i] + 1, UsualP95: &usual, P95: slow}
		if found.To > t.count && i+2 >= len(values) {
			found.To = len(p95)
		}
	}
	return found
}

func hasValue(p95 *float64) bool { return p95 != nil && *p95 >= 0 }

// leastRise returns ten milliseconds. Without a unit, a rise must only be more than the rounding.
func (l *Latency) leastRise() float64 {
	if rise, ok := map[string]float64{"s": 0.01, "ms": 10, "us": 1e4, "ns": 1e7}[l.Unit]; ok {
		return rise
	}
	if slices.ContainsFunc(l.P95, func(v *float64) bool { return v != nil && *v != math.Trunc(*v) }) {
		return 0.002
	}
	return 2
}

// lastSilence finds the latest silence: a pause that is six times as long as the usual interval between the lines of
// the service. The usual interval is the one that the service stays below for 80 % of the time, so the pauses between
// the runs of a job are usual, and a few outages are not. lines must end with a complete step.
func (t *timeline) lastSilence(lines []int64) *Run {
	// Agents send their lines with a delay, so a silence lasts two steps and two minutes at least.
	leastSteps := max(2, 2/t.step.Minutes())
	// intervals has, for each step since the first line, the time between two lines, in steps.
	var intervals []float64
	var pauses []Run
	first := slices.IndexFunc(lines, isPositive)
	for at := first; at >= 0 && at < len(lines); at = first + len(intervals) {
		length := slices.IndexFunc(lines[at+1:], isPositive) + 1
		if length == 0 {
			length = len(lines) - at
		}
		if length == 1 {
			intervals = append(intervals, 1/float64(lines[at]))
			continue
		}
		intervals = append(intervals, slices.Repeat([]float64{float64(length)}, length)...)
		pauses = append(pauses, Run{Kind: Silent, From: at + 1, To: at + length})
	}
	for _, pause := range slices.Backward(pauses) {
		history, length := pause.From-first, float64(pause.To-pause.From)
		leastHistory := float64(stepsBeforeSilence)
		if pause.To == len(lines) {
			// Long steps must not hide a silence on a young store. A job of an hour touches two more steps at most.
			leastHistory = min(leastHistory, 2+1/t.step.Hours())
		}
		if float64(history) < leastHistory || length < leastSteps {
			continue
		}
		others := slices.Concat(intervals[:history-1], intervals[pause.To-first:])
		if slices.Sort(others); length >= 6*quantile(others, 0.8) {
			return &pause
		}
	}
	return nil
}

// lastP95 takes steps from the end until they have leastLines. Percentiles cannot be added, so the p95 of several steps
// is an estimate, in which each line has the p95 of its step. Of just 20 lines, the highest is left out.
func lastP95(p95 []*float64, lines []int64) *LastP95 {
	var all []float64
	to := 0
	for from, v := range slices.Backward(p95) {
		if !hasValue(v) {
			continue
		}
		to = max(to, from+1)
		if all = append(all, slices.Repeat([]float64{*v}, int(min(lines[from], 1000)))...); len(all) >= leastLines {
			slices.Sort(all)
			return &LastP95{From: from, To: to, P95: quantile(all, 0.949), IsEstimate: all[0] != all[len(all)-1]}
		}
	}
	return nil
}
