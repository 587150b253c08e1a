//go:build linux

package model

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// shrinkBudget is the real time that may be spent on shortening one history.
func shrinkBudget(t *testing.T) time.Duration {
	text := os.Getenv(envShrink)
	if text == "" {
		return time.Minute
	}
	budget, err := time.ParseDuration(text)
	assert.NoError(t, err, envShrink)
	return budget
}

// shrink removes ever smaller runs of operations from a history, as long as it violates the same guarantee (delta
// debugging).
func shrink(h *History, result Result, budget time.Duration, run func(*History) Result) (*History, Result) {
	end := time.Now().Add(budget)
	upToViolation := func(h History, r Result) *History {
		h.Ops = h.Ops[:min(r.Op+1, len(h.Ops))]
		return &h
	}
	h = upToViolation(*h, result)
	for size := (len(h.Ops) + 1) / 2; size > 0; size /= 2 {
		for at := len(h.Ops); at > 0 && time.Now().Before(end); at = min(at-size, len(h.Ops)) {
			shorter := *h
			shorter.Ops = slices.Concat(h.Ops[:max(0, at-size)], h.Ops[at:])
			if r := run(&shorter); r.Violation == result.Violation {
				h, result = upToViolation(shorter, r), r
			}
		}
	}
	return h, result
}

func TestShrink(t *testing.T) {
	// The fault needs a kill and then a freeze.
	run := func(h *History) Result {
		killed := false
		for i, op := range h.Ops {
			if killed = killed || op.Kind == opKill; killed && op.Kind == opFreeze {
				return Result{Violation: lost, Op: i}
			}
		}
		return Result{Violation: wrong, Op: len(h.Ops)}
	}
	h := &History{Ops: slices.Repeat([]Op{{Kind: opSleep}}, 50)}
	h.Ops[7].Kind, h.Ops[31].Kind = opKill, opFreeze
	short, result := shrink(h, run(h), time.Hour, run)
	assert.Equal(t, []Op{{Kind: opKill}, {Kind: opFreeze}}, short.Ops)
	assert.Equal(t, Result{Violation: lost, Op: 1}, result)
}
