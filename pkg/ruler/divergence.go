package ruler

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"logstore/internal/background"
	"logstore/internal/backoff"
	"logstore/pkg/cluster"
)

// fingerprintSource returns the fingerprints of this member and of the others.
type fingerprintSource struct {
	own    func(context.Context) (map[string]string, error)
	others func(context.Context) []cluster.Answer[map[string]string]
}

// divergence detects members that read different rules. The member that owns a group on the ring may then lack it. A
// group of a file is not evaluated in that case. A group that the API wrote is evaluated by each member that has it.
type divergence struct {
	// synced has the rules that the members have read last. Only if those differ, current makes all members read their
	// stores: if each member did that for each other one, the requests would grow with the square of the members.
	synced, current fingerprintSource

	log   *slog.Logger
	gauge prometheus.Gauge
	wake  chan struct{}
	// updated is called when other members differ than before. It may be nil.
	updated func()

	mu sync.Mutex
	// differ has the members whose rules differ from those of this member, by tenant.
	differ map[string][]string
}

func newDivergence(synced, current fingerprintSource, reg prometheus.Registerer, log *slog.Logger) *divergence {
	return &divergence{synced: synced, current: current, log: log, wake: make(chan struct{}, 1), gauge: promauto.With(reg).NewGauge(prometheus.GaugeOpts{
		Name: "logstore_ruler_divergent_tenants", Help: "Current number of tenants whose rules differ between members; some of their groups may not be evaluated.",
	})}
}

const (
	// confirm is the time between two readings of a comparison.
	confirm = time.Second
	// syncedReadings outlast the pause between two synchronisations, so a deployment makes no member read its store.
	syncedReadings = 2 + int(settled/confirm)
)

// run compares every period, and soon after Changed.
func (s *divergence) run(ctx context.Context, period time.Duration) {
	for {
		differ := s.compare(ctx, s.synced, syncedReadings)
		if len(differ) > 0 {
			differ = s.compare(ctx, s.current, 2)
		}
		if ctx.Err() != nil {
			return
		}
		s.update(differ)
		select {
		case <-time.After(period):
		case <-s.wake:
			if backoff.Sleep(ctx, confirm) != nil { // The members synchronise meanwhile.
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// Changed triggers a comparison.
func (s *divergence) Changed() {
	background.Wake(s.wake)
}

// compare returns the members whose rules differ in several readings, by tenant. Members read a store one after the
// other, so edits of a shared store make them differ, too. But then the rules of both members change between the
// readings. So a new difference counts only if the rules of one of them stay the same.
func (s *divergence) compare(ctx context.Context, of fingerprintSource, readings int) map[string][]string {
	found := s.read(ctx, of)
	for ; readings > 1 && len(found) > 0 && backoff.Sleep(ctx, confirm) == nil; readings-- {
		before := found
		found = slices.DeleteFunc(s.read(ctx, of), func(d difference) bool {
			// Only this goroutine writes s.differ.
			return !slices.Contains(s.differ[d.tenant], d.member) && !slices.ContainsFunc(before, d.continues)
		})
	}
	differ := map[string][]string{}
	for _, d := range found {
		differ[d.tenant] = append(differ[d.tenant], d.member)
	}
	return differ
}

// difference has the fingerprints of a tenant's rules on this member and on another one.
type difference struct{ tenant, member, own, other string }

func (d difference) continues(before difference) bool {
	return d.tenant == before.tenant && d.member == before.member && (d.own == before.own || d.other == before.other)
}

// read returns the differences of one reading. Members that do not answer, or cannot read all rules, are omitted.
func (s *divergence) read(ctx context.Context, of fingerprintSource) (found []difference) {
	own, err := of.own(ctx)
	if err != nil {
		return nil // sync reports the error
	}
	for _, other := range of.others(ctx) {
		if other.Err != nil {
			s.log.Debug("cannot compare rules with peer", "member", other.Member.ID, "err", other.Err)
			continue
		}
		tenants := maps.Clone(own)
		maps.Copy(tenants, other.Value)
		for id := range tenants {
			if own[id] != other.Value[id] {
				found = append(found, difference{id, other.Member.ID, own[id], other.Value[id]})
			}
		}
	}
	return found
}

func (s *divergence) update(differ map[string][]string) {
	s.mu.Lock()
	changed := !maps.EqualFunc(s.differ, differ, slices.Equal)
	s.differ = differ
	s.mu.Unlock()
	if changed && s.updated != nil {
		s.updated()
	}
	s.gauge.Set(float64(len(differ)))
	switch {
	case changed && len(differ) > 0:
		for _, id := range slices.Sorted(maps.Keys(differ)) {
			s.log.Warn("rules differ between members, some may not be evaluated: use a ruler.storage that all members share",
				"tenant", id, "members", strings.Join(differ[id], ","))
		}
	case changed:
		s.log.Info("rules in sync again")
	}
}

// Warnings returns a warning if members have different rules of a tenant.
func (s *divergence) Warnings(tenant string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if members := s.differ[tenant]; len(members) > 0 {
		return []string{fmt.Sprintf("some of these rules may not be evaluated, "+
			"because the rules on %s differ from those on this member. Use a ruler.storage that all members share",
			strings.Join(members, ", "))}
	}
	return nil
}
