package app

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"logstore/internal/background"
	"logstore/internal/backoff"
	"logstore/pkg/cluster"
	"logstore/pkg/config"
	"logstore/pkg/deletes"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/home"
)

// stateContents describes what a member has of a kind of state.
type stateContents struct {
	InDirectory bool `json:"in_directory,omitempty"`
	// Exposed is set if the member has found state in its directory that some peer cannot read.
	Exposed  bool        `json:"exposed,omitempty"`
	Requests deletes.IDs `json:"requests,omitempty"`
	// HasItem is set if the member has the item of the question, and does not share the directory of the asking member.
	HasItem bool `json:"has_item,omitempty"`
}

// unsharedState finds state that all members need, but that lies in a directory which they do not share. Members that
// keep their state in buckets ask nothing.
type unsharedState struct {
	app  *App
	wake chan struct{}
	// peerUsesDirectory is set if a peer read its delete requests from a directory when it was last asked.
	peerUsesDirectory atomic.Bool

	mu sync.Mutex
	// found has a message for each kind of state that is not shared, and exposed is stateContents.Exposed.
	found   map[*home.Home]string
	exposed []*home.Home
	// separate has the time at which each peer was last seen with another directory for a kind of state.
	separate map[peerHome]time.Time
}

// peerHome identifies one kind of state of a peer.
type peerHome struct {
	id   string
	home *home.Home
}

// separateFor is how long a peer with its own directory is expected back.
const separateFor = 5 * time.Minute

// noteSeparate notes the peers that have another directory for a kind of state, and forgets those that are long gone.
func (u *unsharedState) noteSeparate(h *home.Home, peers []string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.separate == nil {
		u.separate = map[peerHome]time.Time{}
	}
	for _, id := range peers {
		u.separate[peerHome{id, h}] = time.Now()
	}
	maps.DeleteFunc(u.separate, func(_ peerHome, seen time.Time) bool { return time.Since(seen) > separateFor })
}

// reasons names the state that is not shared, and what to do about it.
func (u *unsharedState) reasons() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Sorted(maps.Values(u.found))
}

// compareSoon is called when the members or their requests have changed.
func (u *unsharedState) compareSoon() {
	background.Wake(u.wake)
}

// run compares until the context ends. After a change it does so several times, because the ring may lag behind.
func (u *unsharedState) run(ctx context.Context) {
	const gap = 250 * time.Millisecond // A burst of requests causes few comparisons.
	pauses := backoff.Backoff{Min: time.Second, Max: time.Minute}
	for backoff.Sleep(ctx, gap) == nil {
		u.compareRequests(ctx)
		u.compareDirectories(ctx)
		select {
		case <-ctx.Done():
		case <-u.wake:
			pauses.Reset()
		case <-time.After(pauses.Next()):
		}
	}
}

// compareRequests makes the answers of a tenant warn if a peer has a request that this member cannot read.
func (u *unsharedState) compareRequests(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, firstRefresh) // A member that starts is not ready before this ends.
	defer cancel()
	a := u.app
	if objstore.IsDirectory(a.state.Deletes) || u.peerUsesDirectory.Load() || a.requests.LacksRequests() {
		_ = a.requests.Compare(ctx, u.askRequests) // The polls report requests that cannot be read.
	}
}

// askRequests implements deletes.AskPeers.
func (u *unsharedState) askRequests(ctx context.Context, reread bool) (map[string]deletes.IDs, bool) {
	answers := u.ask(ctx, u.app.state.Deletes, cluster.Processes, reread)
	byMember, inDirectory := map[string]deletes.IDs{}, false
	for _, peer := range answers {
		if contents := peer.Value.Contents; contents != nil {
			byMember[peer.Member.ID] = contents.Requests
			inDirectory = inDirectory || contents.InDirectory
		}
	}
	u.peerUsesDirectory.Store(inDirectory)
	return byMember, len(byMember) == len(answers)
}

func (u *unsharedState) ask(
	ctx context.Context, h *home.Home, who cluster.Selector, reread bool,
) []cluster.Answer[stateView] {
	return callStateHome.Ask(ctx, u.app.members, who, stateView{View: h.View(), Compare: true, Reread: reread})
}

// usersOf selects the members that need a kind of state.
func (u *unsharedState) usersOf(h *home.Home) cluster.Selector {
	if h == u.app.state.Deletes || h == u.app.state.SavedQueries {
		return cluster.Reachable
	}
	return cluster.Backends
}

// holders implements home.Cluster.Holders.
func (u *unsharedState) holders(ctx context.Context, h *home.Home, key string) (members, silent []string) {
	question, answered := stateView{View: h.View(), Compare: true, Item: key}, map[string]bool{}
	own, _, ownErr := h.Directory(ctx)
	for _, peer := range callStateHome.Ask(ctx, u.app.members, u.usersOf(h), question) {
		answered[peer.Member.ID] = peer.Err == nil
		contents := cmp.Or(peer.Value.Contents, &stateContents{})
		if contents.HasItem {
			members = append(members, peer.Member.ID)
		}
		if ownErr == nil && contents.InDirectory && peer.Value.ID != own {
			u.noteSeparate(h, []string{peer.Member.ID})
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	for peer := range u.separate {
		if peer.home == h && !answered[peer.id] {
			silent = append(silent, peer.id)
		}
	}
	slices.Sort(members)
	slices.Sort(silent)
	return members, silent
}

// describe completes this member's view for a peer that compares.
func (u *unsharedState) describe(ctx context.Context, h *home.Home, own, peer stateView) (stateView, error) {
	id, inDirectory, err := h.Directory(ctx)
	if err != nil {
		return own, err
	}
	own.ID, own.Contents = id, &stateContents{InDirectory: inDirectory}
	if isShared := id != "" && id == peer.ID; peer.Item != "" && !isShared {
		own.Contents.HasItem, err = h.Has(ctx, peer.Item)
	}
	if h == u.app.state.Deletes {
		if peer.Reread {
			err = u.app.requests.Refresh(ctx)
		}
		own.Contents.Requests = u.app.requests.InForce()
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	own.Contents.Exposed = slices.Contains(u.exposed, h)
	return own, err
}

// compareDirectories updates the reasons, and logs the new ones. A kind of state that nobody uses gets none.
func (u *unsharedState) compareDirectories(ctx context.Context) {
	found := map[*home.Home]string{}
	var exposed []*home.Home
	for _, h := range u.app.state.Homes() {
		peers, inUse := u.peersWithOtherDirectory(ctx, h)
		u.noteSeparate(h, peers)
		if len(peers) > 0 && u.isUsed(ctx, h) {
			exposed, inUse = append(exposed, h), true
		}
		what, cure := u.explain(h)
		switch {
		case inUse:
			found[h] = fmt.Sprintf("%s are in %s, which is not shared with %s. %s.",
				what, h.Name(), strings.Join(peers, ", "), cure)
		case h == u.app.state.Deletes && u.app.requests.LacksRequests():
			found[h] = "Another member has delete requests that this member cannot read. " + cure + "."
		}
	}
	if ctx.Err() != nil {
		return
	}
	u.mu.Lock()
	before := u.found
	u.found, u.exposed = found, exposed
	u.mu.Unlock()
	for h, reason := range found {
		if before[h] == "" {
			u.app.logger.Warn("state not shared between members", "reason", reason)
		}
	}
}

// peersWithOtherDirectory returns the peers that need a kind of state and do not share this member's directory of it,
// and whether one of them has such state.
func (u *unsharedState) peersWithOtherDirectory(ctx context.Context, h *home.Home) (peers []string, exposed bool) {
	a, who := u.app, u.usersOf(h)
	own, inDirectory, err := h.Directory(ctx)
	isNeeded := who != cluster.Backends || a.runsJobs()
	if err != nil || !inDirectory || !isNeeded {
		return nil, false
	}
	for _, peer := range u.ask(ctx, h, who, false) {
		if contents := peer.Value.Contents; contents != nil && contents.InDirectory && peer.Value.ID != own {
			peers, exposed = append(peers, peer.Member.ID), exposed || contents.Exposed
		}
	}
	if again, _, err := h.Directory(ctx); err != nil || again != own {
		return nil, false // The peers may have read the same record at another time.
	}
	return peers, exposed
}

// isUsed reports whether this member has some state of a kind. Delete requests count as soon as the API takes them.
func (u *unsharedState) isUsed(ctx context.Context, h *home.Home) bool {
	if h == u.app.state.Deletes && u.app.deletes != nil {
		return true
	}
	items, _ := h.Items(ctx) // The users of the state report that it cannot be read.
	return len(items) > 0
}

// explain returns an operator's name for a kind of state, and what makes all members share it.
func (u *unsharedState) explain(h *home.Home) (what, cure string) {
	switch state := u.app.state; h {
	case state.Deletes:
		return "Delete requests", u.app.cfg.CureForDeletes()
	case state.Retention:
		return "The retention policies in force", config.CureForLogs
	case state.SavedQueries:
		return "Saved queries", config.CureForLogs
	case state.Rules:
		return "Rules", config.CureForRules
	}
	return "The states of alerts", config.CureForRules + ", or share ruler.rule_path"
}
