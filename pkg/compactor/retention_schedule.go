package compactor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"logstore/pkg/compactor/leader"
	"logstore/pkg/objstore"
	"logstore/pkg/retention"
)

// The leader keeps the schedule of package retention in an object (FORMAT.md), so that a delay survives restarts and a
// change of the leader. The same object tells the other members what is about to expire.
const (
	retentionKey     = "__logstore__/compactor/retention.json"
	retentionVersion = 1
)

// retentionObject is the content of that object.
type retentionObject struct {
	Version int `json:"version"`
	retention.Schedule
	Forecast *Forecast      `json:"forecast,omitempty"`
	Others   []OtherCluster `json:"other_clusters,omitempty"`
	// Writer is the nonce of the process that wrote the object.
	Writer string `json:"writer,omitempty"`
}

func parseRetention(body []byte) (retentionObject, error) {
	var o retentionObject
	if err := json.Unmarshal(body, &o); err != nil {
		return retentionObject{}, fmt.Errorf("%w: %w", objstore.ErrDamaged, err)
	}
	if o.Version != retentionVersion {
		return retentionObject{}, fmt.Errorf("%w: its version is %d, expected %d",
			objstore.ErrDamaged, o.Version, retentionVersion)
	}
	if len(o.Current) == 0 {
		if err := o.adoptEarlierForm(body); err != nil {
			return retentionObject{}, err
		}
	}
	return o, nil
}

// earlierRules is what releases up to 0.6.0 stored for the defaults and for each tenant.
type earlierRules struct {
	retention.Rules
	// Next is a shorter retention that has waited since Since, in milliseconds.
	Next  *retention.Rules `json:"next"`
	Since int64            `json:"since"`
}

// adoptEarlierForm makes the schedule of an object that an earlier release has written. A change that was waiting goes
// on waiting. If there are several, all end with the last one.
func (o *retentionObject) adoptEarlierForm(body []byte) error {
	var earlier struct {
		Defaults earlierRules            `json:"defaults"`
		Tenants  map[string]earlierRules `json:"tenants"`
	}
	var inForce retention.Policy
	if err := cmp.Or(json.Unmarshal(body, &earlier), json.Unmarshal(body, &inForce)); err != nil {
		return fmt.Errorf("%w: %w", objstore.ErrDamaged, err)
	}

	var since int64
	latest := func(r earlierRules) retention.Rules {
		if r.Next == nil {
			return r.Rules
		}
		since = max(since, r.Since)
		return *r.Next
	}
	current := retention.Policy{Defaults: latest(earlier.Defaults), Tenants: maps.Clone(inForce.Tenants)}
	for tenant, r := range earlier.Tenants {
		current.Tenants[tenant] = latest(r)
	}
	o.Current = []retention.Policy{current}
	if since > 0 {
		o.Replaced = []retention.Replaced{{Policy: inForce, At: since}}
	}
	return nil
}

// storedRetention is the object as this process last read and advanced it.
type storedRetention struct {
	retentionObject
	// body is what the bucket has, and damage the error if that cannot be parsed.
	body   []byte
	damage error
	// unsaved is set while the bucket lacks changes of the object. They count all the same, as long as nobody else
	// changes the object: on a full disk the delay of a new size bound must run without a write.
	unsaved bool
}

// advanceSchedule reads the schedule and adds the current policies of all clusters. It writes nothing.
func (r *retentionState) advanceSchedule(
	ctx context.Context, term *leader.Term, now time.Time, others otherClaims,
) (retention.Schedule, error) {
	s := &r.stored
	if others.err != nil {
		return retention.Schedule{}, others.err
	}
	if err := cmp.Or(r.readSchedule(ctx, term), r.unsettled()); err != nil {
		return retention.Schedule{}, fmt.Errorf("cannot read which retention was in force: %w", err)
	}

	own := r.policy()
	current := []retention.Policy{own}
	for _, other := range others.claims {
		current = append(current, other.Policy)
	}
	var replaced []retention.Policy
	s.Schedule, replaced = s.Advance(current, now, r.cfg.ShortenAfter)
	s.Others, s.unsaved = others.conflicts, true
	var changes []retention.Change
	for _, old := range replaced {
		changes = append(changes, own.Shortens(old)...)
	}
	if len(changes) > 0 {
		r.logShortening(ctx, term, changes, now.Add(r.cfg.ShortenAfter))
	}
	if at := s.NextChange(r.cfg.ShortenAfter); at.After(now) {
		r.next.wake(at)
	}
	return s.Schedule, nil
}

// readSchedule reads the object. If it is absent or damaged, or its write was not finished, the schedule is empty:
// all chunks are then kept for Config.ShortenAfter.
func (r *retentionState) readSchedule(ctx context.Context, term *leader.Term) error {
	s := &r.stored
	body, err := r.bucket.Get(ctx, retentionKey)
	absent := errors.Is(err, objstore.ErrNotFound)
	if err != nil && !absent && !isDamaged(err) {
		return err
	}
	if s.unsaved && bytes.Equal(body, s.body) {
		return nil
	}

	*s = storedRetention{body: body}
	if absent {
		return nil
	}
	if s.damage = err; err == nil {
		s.retentionObject, s.damage = parseRetention(body)
	}
	// The write may have been late, and have replaced a newer object.
	if term.DoubtsRetention(s.Writer) {
		s.retentionObject = retentionObject{}
	}
	return nil
}

// saveSchedule writes the object if it has changed. The pass must have advanced the schedule.
func (r *retentionState) saveSchedule(ctx context.Context, term *leader.Term) error {
	s, b := &r.stored, r.bucket
	if s.damage != nil {
		if err := quarantine(ctx, r.logger, b, retentionKey, s.damage); err != nil {
			return err
		}
		s.body, s.damage = nil, nil
	}

	inForce := s.InForce()
	s.Version = retentionVersion
	r.status.update(func(status *Status) { status.Retention = s.status() })
	body, err := json.Marshal(&s.retentionObject)
	if err != nil {
		return err
	}
	// An absent object says that everything is kept.
	neverSet := s.body == nil && len(inForce) == 1 && inForce[0].Equal(retention.Policy{})
	if s.unsaved = !neverSet && !bytes.Equal(body, s.body); !s.unsaved {
		return nil
	}

	s.Writer = term.Writer()
	if body, err = json.Marshal(&s.retentionObject); err != nil {
		return err
	}
	announced, err := term.AnnounceRetention(ctx)
	if err != nil {
		return err
	}
	if err := b.Put(ctx, retentionKey, body); err != nil {
		return fmt.Errorf("cannot record which retention is in force: %w", err)
	}
	s.body, s.unsaved = body, false
	return announced.Remove(ctx)
}

// logShortening warns of settings that will delete more. A new store has nothing to lose, and gets no warning.
func (r *retentionState) logShortening(
	ctx context.Context, term *leader.Term, changes []retention.Change, from time.Time,
) {
	if tables, err := r.tables.list(ctx, term); err == nil && len(tables) == 0 {
		return
	}
	for _, change := range changes {
		r.logger.Warn("retention shortened, older logs will be deleted", "tenant", change.Tenant,
			"before", change.Before, "now", change.Now, "from", from.UTC().Format(time.RFC3339))
	}
}

// RetentionStatus says which retention is in force, and what is about to expire.
type RetentionStatus struct {
	// InForce summarizes the policies in force that keep most. A chunk expires only if all of them expire it.
	InForce  []string       `json:"in_force,omitempty"`
	Forecast *Forecast      `json:"forecast,omitempty"`
	Others   []OtherCluster `json:"other_clusters,omitempty"`
}

func (o *retentionObject) status() RetentionStatus {
	status := RetentionStatus{Forecast: o.Forecast, Others: o.Others}
	inForce := o.InForce()
	for _, p := range inForce {
		keepsMore := func(other retention.Policy) bool { return other.Keeps(p) && !p.Keeps(other) }
		if !slices.ContainsFunc(inForce, keepsMore) {
			status.InForce = append(status.InForce, p.String())
		}
	}
	return status
}

// readStatus returns the status that the leader has stored, and reports whether it could be read.
func (r *retentionState) readStatus(ctx context.Context) (RetentionStatus, bool) {
	body, err := r.bucket.Get(ctx, retentionKey)
	if err != nil {
		return RetentionStatus{}, false
	}
	o, err := parseRetention(body)
	if err != nil {
		return RetentionStatus{}, false
	}
	return o.status(), true
}
