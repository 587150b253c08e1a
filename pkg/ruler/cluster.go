package ruler

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"logstore/internal/background"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
	"logstore/pkg/ruler/rules"
)

// The calls between rulers: callStatus returns the groups that a member evaluates, callKnown the fingerprints of the rules
// that it reads. callChanged notifies it of changed rules. Names and codecs are the same in all versions.
var (
	callStatus  = cluster.Call[cluster.None, []rules.GroupStatus]{Name: "ruler.status", Question: cluster.Nothing, Answer: cluster.JSON[[]rules.GroupStatus](), Timeout: 10 * time.Second}
	callKnown   = cluster.Call[cluster.None, map[string]string]{Name: "ruler.known", Question: cluster.Nothing, Answer: cluster.JSON[map[string]string](), Timeout: 10 * time.Second}
	callChanged = cluster.Call[cluster.None, cluster.None]{Name: "ruler.changed", Question: cluster.Nothing, Answer: cluster.Nothing, Timeout: 5 * time.Second}
)

// callSynced is callKnown for the rules that a member has read last.
var callSynced = cluster.Call[cluster.None, map[string]string]{
	Name: "ruler.synced", Question: cluster.Nothing, Answer: callKnown.Answer, Timeout: callKnown.Timeout,
}

// ClusterDeps are the dependencies of a Cluster. NewCluster sets Ruler.Written, Ruler.Differs and Ruler.IsUp.
type ClusterDeps struct {
	Ruler   Deps
	Members *cluster.Members
	// Server receives the calls of other members.
	Server *rpc.Server
	// Tasks runs the notifications of other members.
	Tasks *background.Tasks
	// Ready returns an error until the store can execute queries.
	Ready func() error
	// RingChanged returns a channel that is closed when the owners of groups may have changed.
	RingChanged func() <-chan struct{}
	// Evaluates is set if the target of this member lets it run its ruler.
	Evaluates bool
	// ReadOnly is set if the store is read-only, so that no member evaluates rules.
	ReadOnly bool
	// Compare is how often members compare their rules; 0: never, for a single member.
	Compare time.Duration
}

// Cluster is the ruler of this member, with the status of the rulers of other members.
type Cluster struct {
	*Ruler
	deps       ClusterDeps
	divergence *divergence
	// changing serialises changes. It is held from reading a group to storing it, and while other members confirm that.
	changing sync.Mutex
}

// NewCluster returns the ruler of this member, and registers its handlers for calls of others. It starts nothing.
func NewCluster(cfg Config, deps ClusterDeps) (*Cluster, error) {
	m := &Cluster{deps: deps}
	deps.Ruler.Written = m.notifyMembers
	deps.Ruler.Differs = func(tenant string) bool { return len(m.divergence.Warnings(tenant)) > 0 }
	deps.Ruler.IsUp = func(id string) bool {
		return slices.ContainsFunc(deps.Members.List(cluster.Backends), func(m ring.Member) bool { return m.ID == id })
	}
	var err error
	if m.Ruler, err = New(cfg, deps.Ruler); err != nil {
		return nil, err
	}
	m.divergence = newDivergence(
		fingerprintSource{m.syncedFingerprints, m.askSynced}, fingerprintSource{m.Fingerprints, m.askKnown},
		deps.Ruler.Registerer, deps.Ruler.Logger)
	m.divergence.updated = func() { m.Changed("ring-change") }
	callStatus.Serve(deps.Server, func(ctx context.Context, _ cluster.None) ([]rules.GroupStatus, error) {
		id, err := tenant.ID(ctx)
		if err != nil {
			return nil, err
		}
		return m.Status(id), nil
	})
	callLoadWarnings.Serve(deps.Server, m.serveLoadWarnings)
	callKnown.Serve(deps.Server, func(ctx context.Context, _ cluster.None) (map[string]string, error) {
		return m.Fingerprints(ctx)
	})
	callSynced.Serve(deps.Server, func(ctx context.Context, _ cluster.None) (map[string]string, error) {
		return m.syncedFingerprints(ctx)
	})
	callChanged.Serve(deps.Server, func(context.Context, cluster.None) (cluster.None, error) {
		m.Changed("api-change")
		m.divergence.Changed()
		return cluster.None{}, nil
	})
	return m, nil
}

func (m *Cluster) askKnown(ctx context.Context) []cluster.Answer[map[string]string] {
	return callKnown.Ask(ctx, m.deps.Members, cluster.Backends, cluster.None{})
}

func (m *Cluster) askSynced(ctx context.Context) []cluster.Answer[map[string]string] {
	return callSynced.Ask(ctx, m.deps.Members, cluster.Backends, cluster.None{})
}

// Run waits until the store is ready, and then evaluates rules until ctx ends. It watches the ring for new owners.
func (m *Cluster) Run(ctx context.Context) error {
	for m.deps.Ready() != nil {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(100 * time.Millisecond):
		}
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		for {
			changed := m.deps.RingChanged()
			m.Changed("ring-change")
			select {
			case <-ctx.Done():
				return
			case <-changed:
			}
		}
	})
	if m.deps.Compare > 0 {
		wg.Go(func() { m.divergence.run(ctx, m.deps.Compare) })
	}
	return m.Ruler.Run(ctx)
}

// notifyMembers notifies the other members of changed rules. Members that it cannot reach read them at their next poll.
func (m *Cluster) notifyMembers() {
	m.divergence.Changed()
	m.deps.Tasks.Go(func(ctx context.Context) {
		callChanged.Ask(ctx, m.deps.Members, cluster.Processes, cluster.None{})
	})
}

// RuleWarnings returns warnings if not all rules of a tenant are evaluated.
func (m *Cluster) RuleWarnings(ctx context.Context, tenant string) []string {
	warnings := slices.Concat(m.loadWarnings(ctx, tenant), m.Warnings(), m.divergence.Warnings(tenant))
	switch {
	case m.deps.ReadOnly:
		warnings = append(warnings, "no rules are evaluated: this store is read-only")
	case !m.deps.Evaluates && len(m.deps.Members.List(cluster.Backends)) == 0:
		warnings = append(warnings, "no rules are evaluated: start a member with -target=backend or -target=all")
	}
	return warnings
}

// AllStatus returns the groups of the context's tenant that all members evaluate, and warnings if some did not answer
// or do not deliver their alerts.
func (m *Cluster) AllStatus(ctx context.Context) ([]rules.GroupStatus, []string, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return nil, nil, err
	}
	groups, unanswered := m.gatherStatus(ctx, id)
	if err := ctx.Err(); err != nil {
		return nil, nil, err
	}
	return groups, slices.Concat(m.RuleWarnings(ctx, id), unanswered, deliveryWarnings(groups)), nil
}

// gatherStatus returns the groups of all members that answer, and a warning for each other member. id is the tenant of
// the context.
func (m *Cluster) gatherStatus(ctx context.Context, id string) (groups []rules.GroupStatus, unanswered []string) {
	groups = m.Status(id)
	for _, other := range callStatus.Ask(ctx, m.deps.Members, cluster.Backends, cluster.None{}) {
		if other.Err != nil {
			unanswered = append(unanswered, fmt.Sprintf("member %s: %v", other.Member.ID, other.Err))
			continue
		}
		groups = append(groups, other.Value...)
	}
	return MergeStatus(groups), unanswered
}
