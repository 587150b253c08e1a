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
// debugging). A violation that depends on the order of goroutines does not show in every run. So a second round repeats
// each candidate.
func shrink(h *History, result Result, budget time.Duration, run func(*History) Result) (*History, Result) {
	end := time.Now().Add(budget)
	upToViolation := func(h History, r Result) *History {
		h.Ops = h.Ops[:min(r.Op+1, len(h.Ops))]
		return &h
	}
	h = upToViolation(*h, result)
	for _, runs := range []int{1, 4} {
		for size := (len(h.Ops) + 1) / 2; size > 0; size /= 2 {
			for at := len(h.Ops); at > 0; at = min(at-size, len(h.Ops)) {
				shorter := *h
				shorter.Ops = slices.Concat(h.Ops[:max(0, at-size)], h.Ops[at:])
				for i := 0; i < runs && time.Now().Before(end); i++ {
					if r := run(&shorter); r.Violation == result.Violation {
						h, result = upToViolation(shorter, r), r
						break
					}
				}
			}
		}
	}
	return h, result
}

func TestShrink(t *testing.T) {
	for name, every := range map[string]int{"a fault of every run": 1, "a fault of every third run": 3} {
		t.Run(name, func(t *testing.T) {
			// The fault needs a kill and then a freeze.
			runs := map[string]int{}
			run := func(h *History) Result {
				runs[h.String()]++
				killed := false
				for i, op := range h.Ops {
					killed = killed || op.Kind == opKill
					if killed && op.Kind == opFreeze && runs[h.String()]%every == 0 {
						return Result{Violation: lost, Op: i}
					}
				}
				return Result{Violation: wrong, Op: len(h.Ops)}
			}
			h := &History{}
			for i := range 50 {
				h.Ops = append(h.Ops, Op{Kind: opSleep, Sleep: time.Duration(i + 1)})
			}
			h.Ops[7], h.Ops[31] = Op{Kind: opKill}, Op{Kind: opFreeze}
			short, result := shrink(h, Result{Violation: lost, Op: 31}, time.Hour, run)
			assert.Equal(t, []Op{{Kind: opKill}, {Kind: opFreeze}}, short.Ops)
			assert.Equal(t, Result{Violation: lost, Op: 1}, result)
		})
	}
}
