package audit

import (
	"slices"
	"time"

	"logstore/pkg/logql/engine"
)

// This file judges from the times of some lines whether they have stopped.

const (
	// Lines have stopped if they are missing for leastSilence, and for silenceFactor times their longest pause.
	leastSilence  = int64(30 * time.Minute)
	silenceFactor = 3
	// The pauses are taken from the days before the last line. Eight days include a whole weekend and a weekly job.
	habitTime = 8 * dayLength
	// A pause that comes once a day is a night if it lasts leastNight. A working day may begin late by weekendMargin.
	leastNight    = int64(4 * time.Hour)
	weekendMargin = int64(6 * time.Hour)
	dayLength     = int64(24 * time.Hour)
)

// habit describes how some lines used to arrive. Its times are nanoseconds.
type habit struct {
	// steps counts the steps with lines, of which first is the earliest.
	steps int
	first int64
	// length is the time from the first step to the last, and pause the longest time between two steps.
	length int64
	pause  int64
	// days counts the days with lines if they pause once a day, as in an office. night is the longest such pause.
	days  int64
	night int64
}

func habitOf(counts []engine.Point) (h habit) {
	pauses := make([]int64, len(counts))
	for i, p := range counts {
		h.steps++
		h.first = counts[0].T * 1e6
		h.length = p.T*1e6 - h.first
		pauses[i] = (p.T - counts[max(0, i-1)].T) * 1e6
		h.pause = max(h.pause, pauses[i])
		if pauses[i] <= dayLength+weekendMargin {
			h.night = max(h.night, pauses[i])
		}
	}

	days, awake := int64(1), int64(0)
	for _, pause := range pauses {
		if awake += pause; pause > h.night/2 {
			days++
			awake = 0
		}
		if awake >= dayLength {
			return h
		}
	}
	isNight := h.night >= 2*leastNight || h.night >= leastNight && days > 2 // A single short pause may be an outage.
	if isNight && days <= (h.length+weekendMargin)/dayLength+2 {
		h.days = days
	}
	return h
}

// longestSilence returns how long the lines may be missing without having stopped.
func (h habit) longestSilence() int64 {
	const longestWeekend = 4*dayLength - int64(time.Hour)
	usual := silenceFactor * h.pause
	switch {
	case h.days > 0 && h.pause == h.night: // The days of a week that were not seen may be days off.
		return min(longestWeekend, max(usual, h.night+min(2, 7-h.days)*dayLength+weekendMargin))
	case h.days > 3 && h.pause+weekendMargin < longestWeekend: // The longest pause was a weekend.
		return min(usual, longestWeekend)
	}
	return usual
}

// isBrokenBy reports whether a silence is far longer than any before. One run of a job or one incident is no habit:
// the lines must have come for half as long as they have been missing, or for half a day.
func (h habit) isBrokenBy(silence int64) bool {
	const leastSteps = 3
	isHabit := h.steps >= leastSteps && h.length >= min(max(silence/2, int64(90*time.Minute)), int64(12*time.Hour))
	return isHabit && silence >= leastSilence && silence > h.longestSilence()
}

// hasReplaced reports whether some lines began where others ended, give or take a rollout, and have outlasted them.
func hasReplaced(later, earlier []engine.Point) bool {
	var end int64
	for _, p := range earlier {
		end = max(end, p.T)
	}
	return slices.ContainsFunc(later, func(p engine.Point) bool { return p.T > end }) &&
		!slices.ContainsFunc(later, func(p engine.Point) bool { return p.T*1e6 < end*1e6-leastSilence })
}
