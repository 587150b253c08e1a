package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
)

// Choice is the operator's answer about the source's lines that a processed request of the destination matches.
type Choice int

// The choices. The destination remembers them for later runs from the same source.
const (
	// NoChoice leaves the decision to the run.
	NoChoice Choice = iota
	CopyDeleted
	SkipDeleted
)

// Config has the settings of a run.
type Config struct {
	Days     fsck.Days
	Parallel int
	// Write is set to write. Otherwise the run reads and decides all the same.
	Write bool
	// Verify reads the destination back at the end, and accounts for each chunk object of the source.
	Verify bool
	// SourceRunsSince is the start of a store that is known to write the source's index, or zero.
	SourceRunsSince time.Time
	Deleted         Choice
	// KeepMatching keeps the destination's lines of unknown origin that a request of the source matches.
	KeepMatching bool
	// TakeState copies the state of a snapshot into any store, and lets the source's items win conflicts.
	TakeState bool
	// DeleteDelay is the time after which the destination may remove the objects of dropped chunks.
	DeleteDelay time.Duration
}

// Deps are the dependencies of a run.
type Deps struct {
	From *fsck.Store
	To   *fsck.Store
	// Others are the source's object stores that no period of either side uses. Config.Verify looks into them.
	Others []store.ObjectStore
	fsck.Reporter
}

// The errors that wrap these sentinels end a run before it has written anything.
var (
	// ErrSameTable means that both configurations have the same table.
	ErrSameTable = errors.New("nothing to migrate")
	// ErrUnknownPast means that the run needs Config.Deleted.
	ErrUnknownPast = errors.New("nothing was written")
	// ErrUnknownOrigin means that the run needs Config.KeepMatching.
	ErrUnknownOrigin = errors.New("those lines were not removed")
)

// Plan is what a run has decided.
type Plan struct {
	// Days counts the chunks by the day on which they begin.
	Days  []DayPlan   `json:"days"`
	State []StatePlan `json:"state"`
	// LeftOut are the source's lines that are not copied, because the destination has deleted them.
	LeftOut Matches `json:"left_out"`
	// Matching are the lines that are copied although a processed request of the destination matches them.
	Matching Matches `json:"matching"`
	// Endangered are the lines that a pending request of the destination will delete, although the source does not
	// have that request.
	Endangered Matches `json:"endangered"`
	// Exposed are the lines that are copied without the pending request that hides them in a snapshot.
	Exposed Matches `json:"exposed"`
	// Removed counts the destination's lines that the source has deleted.
	Removed int `json:"removed_lines"`
}

// Matches counts the lines that some delete requests match.
type Matches struct {
	Lines int `json:"lines"`
	// Requests are sorted, and have the form tenant:id.
	Requests []string `json:"requests,omitempty"`
}

func (m Matches) with(lines int, request string) Matches {
	if i, ok := slices.BinarySearch(m.Requests, request); !ok {
		m.Requests = slices.Insert(m.Requests, i, request)
	}
	m.Lines += lines
	return m
}

// DayPlan counts the chunks of a tenant's day by their actions.
type DayPlan struct {
	Day    string `json:"day"`
	Tenant string `json:"tenant"`
	// Source has the source's chunks. Destination has the destination's other chunks, except those that it keeps.
	Source      map[Action]int `json:"source"`
	Destination map[Action]int `json:"destination,omitempty"`
}

// StatePlan is the decision about a kind of state.
type StatePlan struct {
	Kind   string `json:"kind"`
	Action Action `json:"action"`
	Reason Reason `json:"reason,omitempty"`
	// Items are the keys of the items that the destination lacks, or has in another version. Only Copy brings them.
	Items []string `json:"items,omitempty"`
	// Removed are the items that Copy removes, because the source has removed them since an earlier run.
	Removed []string `json:"removed,omitempty"`
	// Conflicts are the items that both sides have changed. The destination keeps its version.
	Conflicts []string `json:"conflicts,omitempty"`
}

// Result is the result of a run.
type Result struct {
	Plan    Plan
	Indexed *fsck.Indexed
	// Withdrawn counts the chunks that leave the destination's index.
	Withdrawn int
	// PendingRequests counts the source's requests that the destination is to carry out.
	PendingRequests int
	// EmptyIndex says where the run has looked for the source's index, if it has found no chunk there.
	EmptyIndex string
	// Differences and Audited are set by Config.Verify.
	Differences []fsck.Difference
	fsck.Audited
	// IsTrial is set by Config.Verify if the source runs, and so is going to index its newest chunks.
	IsTrial bool
	// Leftovers tell the operator what a reindex within a bucket leaves there, and when to remove it.
	Leftovers []string
}

// Run plans a migration and applies the plan.
func Run(ctx context.Context, cfg Config, deps Deps) (*Result, error) {
	r := &run{Config: cfg, Deps: deps}
	if err := r.plan(ctx); err != nil {
		return nil, err
	}
	if err := r.apply(ctx); err != nil {
		return nil, err
	}
	r.chunks.describe(&r.result.Plan)
	r.result.Withdrawn = len(r.chunks.stale)
	if cfg.Write {
		r.result.Leftovers = r.leftovers()
	}
	if cfg.Verify {
		if err := r.verify(ctx); err != nil {
			return nil, fmt.Errorf("cannot verify: %w", err)
		}
	}
	return &r.result, nil
}
