package services

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// The command push -kubernetes-events reports the death of a container in a line with the metadata DeathName, whose
// value is the reason. No text of a line counts, so no program can report one by chance.
const (
	DeathName = "k8s_death"
	Evicted   = "Evicted"
)

// ExitReason returns the reason of a death of which only the exit code is known.
func ExitReason(code int) string { return fmt.Sprint("exit code ", code) }

// A container that the kubelet kills may have two lines: one for the kill, and one for its exit by SIGKILL or SIGTERM.
var (
	killReasons   = Evicted + "|.* probe"
	signalReasons = regexp.QuoteMeta(ExitReason(137)) + "|" + regexp.QuoteMeta(ExitReason(143))
)

// backOffTime is more than the longest pause of the kubelet between two runs of a container that keeps dying.
const backOffTime = 10 * time.Minute

// Death is the end of a container. Container is empty if its whole pod was evicted.
type Death struct {
	Time      time.Time `json:"time"`
	Reason    string    `json:"reason"`
	Namespace string    `json:"namespace"`
	Pod       string    `json:"pod"`
	Container string    `json:"container,omitempty"`
}

// deaths has the lines of a service that report a death, for each step.
type deaths struct {
	all     []int64
	kills   []int64
	signals []int64
	last    Death
}

// repeated returns how many of the lines in the range report a death for the second time.
func (d *deaths) repeated() int64 { return min(Total(d.kills), Total(d.signals)) }

// withReason selects the lines whose reason of death matches an expression, or does not. Only Kubernetes has any.
func withReason(match labels.MatchType, expr string) refinement {
	return func(query *syntax.LogQuery) *syntax.LogQuery {
		matchers := append(slices.Clip(query.Matchers), labels.MustNewMatcher(labels.MatchNotEqual, "namespace", ""))
		filter := &syntax.StringFilter{Matcher: labels.MustNewMatcher(match, DeathName, expr)}
		return syntax.QueryOf(matchers, &syntax.LabelFilterStage{Filter: filter})
	}
}

// findDied returns those of some services that have a death in the range. Most often there is none, and one instant
// query costs a quarter of the queries for all steps.
func (r *reader) findDied(ctx context.Context, names []string) (died []string, err error) {
	lines := withReason(labels.MatchNotEqual, "")(r.selector(names))
	res, err := r.querier.Query(ctx, engine.CountRequest(lines, r.lookupRange(0), r.label))
	if errors.Is(err, querier.ErrLimit) { // The limits may allow a step, but not the range as one window.
		return names, nil
	}
	querier.PassOn(ctx, res.Warnings)
	found, _ := res.Value.(engine.Vector)
	for _, series := range found {
		if name := series.Labels.Get(r.label); r.byName[name] != nil {
			died = append(died, name)
		}
	}
	return slices.Sorted(slices.Values(died)), err
}

// countDeaths counts the deaths of some services, and reads the last one of each.
func (r *reader) countDeaths(ctx context.Context, names []string) error {
	died, err := r.findDied(ctx, names)
	if err != nil || len(died) == 0 {
		return err
	}
	for expr, list := range map[string]func(*Service) *[]int64{
		".+":          func(s *Service) *[]int64 { return &s.deaths.all },
		killReasons:   func(s *Service) *[]int64 { return &s.deaths.kills },
		signalReasons: func(s *Service) *[]int64 { return &s.deaths.signals },
	} {
		if err := r.countInto(ctx, died, withReason(labels.MatchRegexp, expr), list); err != nil {
			return err
		}
	}

	var lookups errgroup.Group
	lookups.SetLimit(concurrentLookups)
	for _, name := range died {
		if s := r.byName[name]; Total(s.deaths.all) > 0 {
			lookups.Go(func() error { return r.readLastDeath(ctx, s) })
		}
	}
	return lookups.Wait()
}

func (r *reader) readLastDeath(ctx context.Context, s *Service) error {
	skipped := ""
	if d := &s.deaths; d.repeated() == Total(d.signals) { // The kills say more than the signals by which they ended.
		skipped = "|" + signalReasons
	}
	query := withReason(labels.MatchNotRegexp, skipped)(r.selector([]string{s.Name}))
	value, err := r.lookUp(ctx, query, engine.LogRequest{Direction: model.Backward, Limit: 1})
	streams, _ := value.(engine.Streams)
	for _, stream := range streams {
		s.deaths.last = Death{
			Time:      time.Unix(0, stream.Entries[0].Timestamp).UTC(),
			Reason:    stream.Labels.Get(DeathName),
			Namespace: stream.Labels.Get("namespace"),
			Pod:       stream.Labels.Get("pod"),
			Container: stream.Labels.Get("container"),
		}
	}
	return err
}

// deathsRun returns one run from the first to the last death in the range, or nil.
func (t *timeline) deathsRun(d *deaths) *Run {
	if d.last.Time.IsZero() {
		return nil
	}
	run := &Run{Kind: Died, From: t.begun, Deaths: Total(d.all) - d.repeated(), LastDeath: &d.last}
	for i := t.count; i < len(d.all); i++ {
		if d.all[i] > 0 {
			run.From, run.To = min(run.From, i), i+1
		}
	}
	if run.Deaths > 1 && time.Unix(0, t.end).Sub(d.last.Time) < backOffTime {
		run.To = max(run.To, t.begun)
	}
	return run
}
