package services

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"golang.org/x/sync/errgroup"

	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/warn"
	"logstore/pkg/querier"
)

// MaxServices is the number of services that are listed, the largest first.
const MaxServices = 500

// Request asks for the steps of a time range, and for those of the range that lies Shift before it.
type Request struct {
	Range model.Interval
	// Step is StepFor the range, unless the client has named one.
	Step  time.Duration
	Shift time.Duration
	// Now is the present. Later steps show no trouble.
	Now time.Time
	// Scope selects the streams. Without matchers, all streams count.
	Scope []*labels.Matcher
	// Counts and Latency select the parts of the answer.
	Counts  bool
	Latency bool
}

// Overview is the answer to a Request.
type Overview struct {
	// Label names the services. It is empty if there are no lines.
	Label      string `json:"label"`
	StepMillis int64  `json:"step_ms"`
	// Services are in the order of their names.
	Services []*Service `json:"services"`
}

// Service is a row of an overview. Its lists have a value for each step of the earlier range, and then for each step of
// the range itself.
type Service struct {
	Name  string  `json:"name"`
	Bytes int64   `json:"bytes"`
	Lines []int64 `json:"lines,omitempty"`
	// Requests is nil if no request is recognised. Errors is nil if no line has a level, either: the service may
	// write its failures in a way that is not read.
	Requests []int64  `json:"requests"`
	Errors   []int64  `json:"errors"`
	Latency  *Latency `json:"latency,omitempty"`
	// Stopped is when a service without lines in the range wrote its last one, rounded up.
	Stopped time.Time `json:"stopped,omitzero"`
	// Runs has the most urgent run first. Rank is the rank of that run, or else about the share of errors.
	Runs []*Run  `json:"runs"`
	Rank float64 `json:"rank"`

	// belowError counts the lines with a lower level, if the service has no errors.
	belowError []int64
	deaths     deaths
	// busy is set if the service has more than quietBytes a step in one of the ranges (edges.go).
	busy bool
}

// reader runs the queries of one overview.
type reader struct {
	Request
	querier search.Querier
	label   string
	byName  map[string]*Service
	stopped map[string]time.Time
}

// Read returns the overview. If only the latencies fail, the context gets a warning.
func Read(ctx context.Context, q search.Querier, req Request) (Overview, error) {
	ctx = querier.WithInternalQueries(ctx, "")
	r := &reader{Request: req, querier: q, byName: map[string]*Service{}}
	out := Overview{StepMillis: req.Step.Milliseconds(), Services: []*Service{}}
	if err := r.list(ctx); err != nil || len(r.byName) == 0 {
		return out, err
	}

	names := slices.Sorted(maps.Keys(r.byName))
	if req.Counts {
		if err := r.count(ctx, names); err != nil {
			return out, err
		}
	}
	if req.Latency {
		if err := r.addLatencies(ctx, names); err != nil {
			querier.Warn(ctx, warn.Remark, "Failed to load latencies: %s", err)
		}
	}

	for name, at := range r.stopped {
		if s := r.byName[name]; s == nil || s.Lines == nil {
			r.byName[name] = &Service{Name: name, Lines: make([]int64, 2*r.steps()), Errors: make([]int64, 2*r.steps())}
		}
		r.byName[name].Stopped = at
	}

	out.Label = r.label
	for _, name := range slices.Sorted(maps.Keys(r.byName)) {
		if s := r.byName[name]; s.Lines != nil || !req.Counts {
			out.Services = append(out.Services, s)
		}
	}
	timeline := r.timeline(out.Services)
	for _, s := range out.Services {
		timeline.judge(s)
	}
	return out, ctx.Err()
}

// lookupRange returns the range for lookups, shifted into the past. Whole steps make a month longer than the store
// allows by default, so a longer range goes without its first step.
func (r *reader) lookupRange(back time.Duration) model.Interval {
	const month = int64(30 * 24 * time.Hour)
	start := max(r.Range.Start, min(r.Range.End-month, r.Range.Start+int64(r.Step)))
	return model.Interval{Start: start - int64(back), End: r.Range.End - int64(back)}
}

// list finds the label and the services in the index.
func (r *reader) list(ctx context.Context) error {
	// Both ranges are looked up together, so that they wait for the bucket together.
	shifts := []time.Duration{0, r.Shift}
	found := make([]string, len(shifts))
	var lookups errgroup.Group
	for i, back := range shifts {
		lookups.Go(func() (err error) {
			found[i], err = search.ServiceLabel(ctx, r.querier, r.lookupRange(back), r.Scope...)
			return err
		})
	}
	if err := lookups.Wait(); err != nil {
		return err
	}

	for i, back := range shifts {
		r.label = cmp.Or(r.label, found[i])
		if r.label == "" {
			continue
		}

		volumes, err := r.querier.Volume(ctx, querier.VolumeRequest{
			Matchers:     r.matchers(".+"),
			Interval:     r.lookupRange(back),
			Limit:        MaxServices,
			TargetLabels: []string{r.label},
		})
		if err != nil {
			return err
		}
		for _, v := range volumes {
			s := &Service{Name: v.Labels.Get(r.label)}
			if back == 0 {
				s.Bytes = v.Total()
			}
			if r.byName[s.Name] == nil && len(r.byName) < MaxServices {
				r.byName[s.Name] = s
			}
			if listed := r.byName[s.Name]; listed != nil && v.Total() > quietBytes*int64(r.steps()) {
				listed.busy = true
			}
		}
	}
	return nil
}

// selector returns the query for the lines of some services. The one for all services stays the same when a service
// appears, so that its cached results stay in use.
func (r *reader) selector(names []string) *syntax.LogQuery {
	expr := ".+"
	if len(names) < len(r.byName) || len(names) == MaxServices {
		expr = anyOf(names)
	}
	return &syntax.LogQuery{Matchers: r.matchers(expr)}
}

// anyOf returns the regular expression that matches some names.
func anyOf(names []string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = regexp.QuoteMeta(strings.ToValidUTF8(name, "\uFFFD"))
	}
	return strings.Join(quoted, "|")
}

// matchers selects the streams in the scope whose service matches a regular expression.
func (r *reader) matchers(expr string) []*labels.Matcher {
	return append([]*labels.Matcher{labels.MustNewMatcher(labels.MatchRegexp, r.label, expr)}, r.Scope...)
}

func (r *reader) count(ctx context.Context, names []string) error {
	lines := func(query *syntax.LogQuery) *syntax.LogQuery { return query }
	edges, err := r.countExactly(ctx, names, lines, r.edges(), func(s *Service) *[]int64 { return &s.Lines })
	if err != nil {
		return err
	}
	// This lookup needs only the lines, so it waits for the bucket together with the other counts.
	var lookup sync.WaitGroup
	lookup.Go(func() { r.stopped = r.findStopped(ctx, names) })
	defer lookup.Wait()

	_, err = r.countExactly(ctx, names, search.Errors, edges, func(s *Service) *[]int64 { return &s.Errors })
	if err != nil {
		return err
	}

	// These queries wait for the bucket together. Only the services without errors need the last one.
	group, both := errgroup.WithContext(ctx)
	group.Go(func() error { return r.countDeaths(both, names) })
	group.Go(func() error {
		_, err := r.countExactly(both, names, search.Requests, edges, func(s *Service) *[]int64 { return &s.Requests })
		return err
	})
	calm := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return r.byName[name].Errors != nil })
	if len(calm) > 0 {
		group.Go(func() error {
			return r.countInto(both, calm, search.BelowError, func(s *Service) *[]int64 { return &s.belowError })
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}

	for _, name := range calm {
		if s := r.byName[name]; s.Requests != nil || s.belowError != nil {
			s.Errors = make([]int64, 2*r.steps())
		}
	}
	return nil
}

// countExactly is countInto for some of the lines of some services, with the lines at the edges of the ranges moved.
// It takes the edges of all lines, and returns those of the counted ones.
func (r *reader) countExactly(
	ctx context.Context, names []string, refine refinement, edges []edge, list func(*Service) *[]int64,
) (counted []edge, err error) {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return r.countInto(ctx, names, refine, list) })
	group.Go(func() (err error) {
		counted, err = r.countAt(ctx, edges, refine)
		return err
	})
	if err := group.Wait(); err != nil {
		return nil, err
	}
	r.moveEdges(counted, list)
	return counted, nil
}

// countInto counts some of the lines of some services into a list of each. Without such lines the list stays nil.
func (r *reader) countInto(
	ctx context.Context, names []string, refine refinement, list func(*Service) *[]int64,
) error {
	group, ctx := errgroup.WithContext(ctx)
	count := func(selected []string, busy bool) {
		lines := refine(r.selector(selected))
		query := func(length time.Duration) string {
			return fmt.Sprintf("sum by (%s) (count_over_time(%s %s))", r.label, lines, window(length, busy))
		}
		group.Go(func() error {
			return r.eachPoint(ctx, query, func(s *Service, step int, v float64) {
				if s.busy == busy {
					r.allocate(list(s))[step] = int64(v)
				}
			})
		})
	}
	quiet := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return r.byName[name].busy })
	if len(quiet) > 0 {
		count(quiet, false)
	}
	if len(quiet) < len(names) {
		count(names, true) // The selector, and with it the cached results, stay the same when a service gets busy.
	}
	return group.Wait()
}

// allocate returns a list of counts, which it makes if it is nil.
func (r *reader) allocate(counts *[]int64) []int64 {
	if *counts == nil {
		*counts = make([]int64, 2*r.steps())
	}
	return *counts
}
