package ring

import (
	"encoding/json"
	"slices"
	"time"

	"logstore/internal/atomicfile"
)

// membersFile saves the other members for the next run. Without it a process that starts while it is isolated, or
// before the others do, would count as the only member, and return incomplete query results without a warning.
type membersFile struct {
	// Label is the cluster label. The members are valid only for the same Label and Join.
	Label string   `json:"label"`
	Join  []string `json:"join"`
	// State is a message of gossip (FORMAT.md).
	State []byte `json:"state"`
}

// loadMembers adds the members of the last run to the state. They are unhealthy until their first heartbeat. Without a
// readable file this member cannot notice missing ones until it has joined the others.
func (r *Ring) loadMembers() {
	if r.cfg.MembersFile == "" || r.gossip == nil {
		return
	}
	var f membersFile
	var entries []memberEntry
	ok := atomicfile.Load(r.cfg.MembersFile, r.log, func(text []byte) error {
		err := json.Unmarshal(text, &f)
		if err == nil {
			entries, err = decodeState(f.State)
		}
		return err
	})
	if !ok {
		return
	}
	r.gossip.keepLabel(f.Label, f.Join)
	if f.Label != r.gossip.cfg.Label || !slices.Equal(f.Join, r.cfg.Gossip.Join) {
		return
	}
	for _, e := range entries {
		if e.ID == r.cfg.ID || e.Body.State < Active || e.Body.State == Left {
			continue
		}
		// Without a proof it is listed all the same, as a missing member.
		r.admitsLocked(e.process(), e.Body.Build, false)
		r.state[e.ID] = e
		r.watch[e.ID] = &watched{seen: time.Now(), recalled: true, unhealthy: true}
	}
	r.savedMembers, r.savedLabel = r.bodiesLocked(), f.Label
}

// bodiesLocked returns the other members that have not left, without their heartbeats.
func (r *Ring) bodiesLocked() []memberEntry {
	var out []memberEntry
	for _, e := range r.state.entries() {
		if e.ID != r.cfg.ID && e.Body.Version > 0 && e.Body.State != Left {
			out = append(out, memberEntry{ID: e.ID, Body: e.Body})
		}
	}
	return out
}

// saveMembers writes the other members to the file, if they have changed.
func (r *Ring) saveMembers() {
	if r.cfg.MembersFile == "" {
		return
	}
	r.mu.Lock()
	now, before, labelBefore := r.bodiesLocked(), r.savedMembers, r.savedLabel
	r.mu.Unlock()
	label := r.gossip.nextLabel()
	if (label == labelBefore || len(now) == 0) && slices.EqualFunc(now, before, func(a, b memberEntry) bool { return a.ID == b.ID && a.Body.Version == b.Body.Version }) {
		return
	}
	state, err := encodeState(now, false)
	if err == nil {
		var b []byte
		if b, err = json.Marshal(membersFile{Label: label, Join: r.cfg.Gossip.Join, State: state}); err == nil {
			err = atomicfile.Replace(r.cfg.MembersFile, b, 0o644)
		}
	}
	if err != nil {
		r.log.Warn("cannot save peer list to disk; after a restart, this member may only find "+
			"peers through memberlist.join_members", "err", err)
	}
	r.mu.Lock()
	r.savedMembers, r.savedLabel = now, label // also after an error: there is no retry before the next change
	r.mu.Unlock()
}
