//go:build linux

package model

import (
	"math/rand/v2"
	"net/http"
	"slices"
	"time"
)

// The members without lines follow those with lines: first the backend, then the readers.

// processes returns the number of members of all targets.
func (c *Config) processes() int { return c.Members + c.Backends + c.Readers }

func (c *Config) isReader(member int) bool { return member >= c.Members+c.Backends }

// target returns the value of -target of a member. With a backend the members with lines have only the target write.
func (c *Config) target(member int) string {
	switch {
	case c.isReader(member):
		return "read"
	case member >= c.Members:
		return "backend"
	case c.Backends > 0:
		return "write"
	}
	return "all"
}

// addTargets gives half of the clusters readers, and some of these a backend. These members get a share of the queries
// and of the faults. Readers also come, go and are killed at any time, which no client may notice.
func addTargets(h *History) {
	r, c := rand.New(rand.NewPCG(h.Seed, 4)), &h.Config
	if c.Members == 1 || r.IntN(2) == 0 {
		return
	}
	c.Readers, c.Backends = oneOf(r, 1, 1, 2), oneOf(r, 0, 0, 1)
	var tokenless []int
	for i := c.Members; i < c.processes(); i++ {
		tokenless = append(tokenless, i)
	}
	// A query goes to the same member each time, so that it meets the caches of that member.
	askers := map[*Query]int{}
	var ops []Op
	for _, op := range h.Ops {
		switch op.Kind {
		case opAsk:
			if _, known := askers[op.Query]; !known {
				askers[op.Query] = oneOf(r, append(tokenless, -1)...)
			}
			if m := askers[op.Query]; m >= 0 {
				op.Members = []int{m}
			}
		case opTail, opRace, opDelete, opPartition, opSlow, opFreeze, opBucket:
			if op.Kind == opBucket && op.Fault == "" {
				op.Members = slices.Concat(op.Members, tokenless)
			} else if len(op.Members) > 0 && r.IntN(2) == 0 {
				op.Members = slices.Concat([]int{oneOf(r, tokenless...)}, op.Members)
			}
		case opThaw:
			op.Members = slices.Concat(op.Members, tokenless)
		}
		if ops = append(ops, op); r.IntN(8) == 0 && op.Kind != opTrap {
			reader := []int{c.processes() - 1 - r.IntN(c.Readers)}
			if kind := oneOf(r, opKill, opKill, opStop, ""); kind != "" {
				ops = append(ops, Op{Kind: kind, Members: reader})
			}
			if r.IntN(3) > 0 {
				ops = append(ops, Op{Kind: opStart, Members: reader})
			}
		}
	}
	h.Ops = ops
}

// isHarmless reports whether a fault only ends readers, and none that has another fault.
func (w *world) isHarmless(op Op) bool {
	return (op.Kind == opKill || op.Kind == opStop) && !slices.ContainsFunc(op.Members, func(i int) bool {
		return !w.cfg.isReader(i) || w.members[i].isFrozen()
	})
}

func (m *member) isFrozen() bool {
	if m.process == nil {
		return false
	}
	frozen, _, _, _ := m.process.condition()
	return frozen
}

// startReader starts a reader on an empty disk, and gives it some seconds to find the others.
func (w *world) startReader(m *member) {
	var err error
	m.disk, err = newDisk(w.dir, w.cfg.DiskMB<<20)
	w.must(err)
	m.knows = 0
	w.start(m, false)
	w.count("readers started")
	for range 10 {
		time.Sleep(time.Second)
		if w.send(m, "", http.MethodGet, "/ready", nil, nil).status == http.StatusOK {
			return
		}
	}
}

// writer returns the first member from an index on that serves and takes pushes, nil if there is none.
func (w *world) writer(from int) *member {
	for i := range w.cfg.Members {
		if m := w.members[(from+i)%w.cfg.Members]; m.serving() {
			return m
		}
	}
	return nil
}
