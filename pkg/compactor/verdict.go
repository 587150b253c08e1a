package compactor

import (
	"context"
	"time"

	"logstore/pkg/compactor/marks"
	"logstore/pkg/retention"
)

// verdict says which chunks the retention keeps at one time. It exists only if all of its inputs are known: the claims
// of other clusters, the stored schedule, and the usage of the disks. Expiry, forecast, undo and the sweep of expired
// chunks all need it, so a failed read stops all four, and none acts on a guess.
type verdict struct {
	at       time.Time
	schedule retention.Schedule
	usage    *retention.Usage
	// inForce decides what leaves the index and the bucket. outlook ignores the policies that are about to end, and
	// decides what an undo restores. inForce keeps all that outlook keeps.
	inForce *judge
	outlook *judge
}

// decide returns the verdict of a pass, or nil with an error. It writes nothing.
func (r *retentionState) decide(ctx context.Context, schedule retention.Schedule, now time.Time) (*verdict, error) {
	r.room.steady.note(schedule.InForce(), now)
	usage, err := r.room.measure(ctx, schedule.InForce(), now)
	if err != nil {
		return nil, err
	}
	return &verdict{
		at:       now,
		schedule: schedule,
		usage:    usage,
		inForce:  newJudge(schedule.Decide(now, usage)),
		outlook:  newJudge(schedule.Outlook(now, usage)),
	}, nil
}

// judge applies a decision to single chunks. It caches the rules of tenants, and is not safe for concurrent use.
type judge struct {
	*retention.Decision
	tenants map[string]*retention.Tenant
}

func newJudge(d *retention.Decision) *judge {
	return &judge{Decision: d, tenants: map[string]*retention.Tenant{}}
}

func (j *judge) tenant(name string) *retention.Tenant {
	if j.tenants[name] == nil {
		j.tenants[name] = j.Tenant(name)
	}
	return j.tenants[name]
}

func (j *judge) expires(c marks.ExpiredChunk) bool {
	return j.tenant(c.Name.Tenant).Stream(c.Labels).Expires(c.Name)
}
