package app

import (
	"context"
	"fmt"
	"sync"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/objstore/home"
	"logstore/pkg/ring"
)

// callStateHome exchanges the views of two members on where a kind of state lives.
var callStateHome = cluster.Call[stateView, stateView]{
	Name:     "state-home",
	Question: cluster.JSON[stateView](),
	Answer:   cluster.JSON[stateView](),
	Timeout:  2 * time.Second,
}

// stateView is a home.View with the fields by which members compare their directories (unshared_state.go).
type stateView struct {
	home.View
	// Compare asks for Contents. With Reread the peer reads its delete requests first.
	Compare  bool           `json:"compare,omitempty"`
	Reread   bool           `json:"reread,omitempty"`
	Contents *stateContents `json:"contents,omitempty"`
	// Item asks for Contents.HasItem.
	Item string `json:"item,omitempty"`
}

// startState finds the state, and carries it over if this process runs alone.
func (a *App) startState(ctx context.Context) {
	if a.readOnly() {
		return // A home that is not started finds the state, and writes nothing.
	}
	c := home.Cluster{Moved: a.stateMoved}
	if a.set.Clustered {
		c.Joined = a.hasJoined
		c.Ask = a.askStateHome
		c.Holders = a.unshared.holders
	}
	home.Start(ctx, c, a.state.Homes()...)
}

func (a *App) hasJoined() bool { return a.ring.Self().State != ring.Pending }

// runState keeps the state in its homes, and polls the delete requests.
func (a *App) runState(ctx context.Context) error {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	for _, h := range a.state.Homes() {
		if !a.readOnly() {
			jobs.Go(func() { h.Run(ctx) })
		}
	}
	if a.set.Clustered {
		jobs.Go(func() { a.unshared.run(ctx) })
	}
	if a.mayMissDeletes.Load() {
		jobs.Go(func() { a.pollWhileUnknown(ctx) })
	}
	return a.requests.Run(ctx)
}

// stateMoved makes the components that poll the state read it again.
func (a *App) stateMoved() {
	a.requests.Poll()
	a.unshared.compareSoon()
	a.ruler.Changed("periodic")
}

// unsettledState says for each kind of state that is unsettled why it is.
func (a *App) unsettledState() (reasons []string) {
	for _, h := range a.state.Homes() {
		if err := h.Unsettled(); err != nil {
			reasons = append(reasons, err.Error())
		}
	}
	return reasons
}

func (a *App) askStateHome(ctx context.Context, own home.View) (views []home.View, silent []string) {
	for _, peer := range callStateHome.Ask(ctx, a.members, cluster.Processes, stateView{View: own}) {
		switch {
		case peer.Err != nil:
			silent = append(silent, peer.Member.ID)
		case len(peer.Value.Stores) > 0: // A peer that only reads rules from files has no view on rules.
			views = append(views, peer.Value.View)
		}
	}
	return views, silent
}

func (a *App) answerStateHome(ctx context.Context, peer stateView) (stateView, error) {
	if len(peer.Stores) == 0 {
		return stateView{}, fmt.Errorf("member %s did not report which object store holds its delete requests, rules "+
			"or saved queries", peer.Member)
	}
	for _, h := range a.state.Homes() {
		if h.Kind() != peer.Kind {
			continue
		}
		own := stateView{View: h.Answer(peer.View)}
		if peer.Compare {
			return a.unshared.describe(ctx, h, own, peer)
		}
		if peer.News && h == a.state.Deletes {
			a.requests.Poll() // The peer may have added the requests of its directory.
			a.unshared.compareSoon()
		}
		return own, nil
	}
	return stateView{}, nil
}

// runCompactor runs the compactor and the inventory of the bucket.
func (a *App) runCompactor(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var inventory sync.WaitGroup
	defer inventory.Wait()
	defer cancel()
	inventory.Go(func() { a.inventory.Run(ctx) })
	return a.compactor.Run(ctx)
}
