package patterns

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/patterns/miner"
)

const (
	// maxTemplates limits the templates of one service in a request, and maxAllTemplates those of all services. Further
	// lines have the pattern <_>.
	maxTemplates    = 2000
	maxAllTemplates = 15_000
	// maxTime bounds the times of a request, so that no sum of two times overflows. It is in the year 2116.
	maxTime = math.MaxInt64 / 2
)

// Querier runs queries, so that limits, label policies and delete requests apply. The caller of Find marks its context
// with querier.WithInternalQueries.
type Querier interface {
	Query(ctx context.Context, p engine.Params) (engine.Result, error)
	// OldestVisible returns the timestamp of the oldest line that the tenants of the context may see.
	OldestVisible(ctx context.Context) (int64, error)
}

// Request selects the lines whose patterns are found.
type Request struct {
	Query *syntax.LogQuery
	// Range is the time range, and Step the time of one sample, in nanoseconds.
	Range model.Interval
	Step  int64
	// Compare also counts the lines of each pattern in the time range of the same length before Range.
	Compare bool
}

// Result has the patterns of a request, those with the most lines first.
type Result struct {
	Patterns []Pattern
	// Sampled is set if the counts are estimates. A warning says so, too.
	Sampled  bool
	Warnings []string
	// Incomplete are the warnings that have another reason than a sample.
	Incomplete []string
}

// Finder finds the patterns of any time range.
type Finder struct {
	Config  Config
	Querier Querier
	// Ingest has the patterns that were mined at ingest; nil: there are none.
	Ingest Ingested
	// Messages returns the keys of a tenant's messages, in place of Config.Messages; nil: they are the same for all.
	Messages func(tenant string) []string
}

// Ingested returns the patterns that were counted at ingest. Their counts may lack any line.
type Ingested func(ctx context.Context, matchers []*labels.Matcher, from, to, step int64) ([]Pattern, error)

// Find mines the lines of a request, unless the patterns from ingest account for all of them.
func (f *Finder) Find(ctx context.Context, req Request) (Result, error) {
	req.Range = model.Interval{Start: max(req.Range.Start, -maxTime/2), End: min(req.Range.End, maxTime)}
	if req.Range.Start >= req.Range.End {
		return Result{}, nil
	}
	req.Step = min(max(req.Step, int64(f.Config.Resolution)), maxTime/2)
	r := &reader{querier: f.Querier}
	found, covered, err := f.fromIngest(ctx, r, req)
	if err == nil && !covered {
		found, err = f.fromLines(ctx, r, req)
	}
	if err != nil {
		return Result{}, err
	}
	distinct := func(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }
	return Result{
		Patterns:   found,
		Sampled:    len(r.samples) > 0,
		Warnings:   distinct(slices.Concat(r.warnings, r.samples)),
		Incomplete: distinct(r.warnings),
	}, nil
}

// fromIngest returns the patterns from ingest, and reports whether they have as many lines as the store has. This one
// test notices every reason for which they may lack lines: age, eviction, a crash, a missing member, a delete request,
// or lines that another program stored.
func (f *Finder) fromIngest(ctx context.Context, r *reader, req Request) ([]Pattern, bool, error) {
	if f.Ingest == nil || len(req.Query.Stages) > 0 || req.Compare {
		return nil, false, nil
	}
	oldest, err := f.Querier.OldestVisible(ctx)
	if err != nil {
		return nil, false, err
	}
	// Counts from ingest are of whole steps. The step with the oldest visible line has hidden lines, too.
	step := int64(f.Config.Resolution)
	steps := model.Interval{Start: floor(req.Range.Start, step), End: floor(req.Range.End+step-1, step)}
	stored, err := r.total(ctx, countLines, req.Query.String(), steps)
	if err != nil {
		return nil, false, err
	}
	found, err := f.Ingest(ctx, req.Query.Matchers, max(steps.Start, oldest+step-1), steps.End, req.Step)
	if err != nil {
		return nil, false, err
	}
	var counted int64
	for i := range found {
		for _, s := range found[i].Samples {
			// Earlier releases count no bytes. Their patterns answer only if there are no lines to mine.
			if s.Bytes == 0 && found[i].Text != miner.Wildcard {
				return Merge(found), stored == 0, nil
			}
			counted += s.Count
		}
	}
	covered := counted == stored
	if counted > stored { // Lines have arrived meanwhile, or were pushed twice.
		if stored, err = r.total(ctx, countLines, req.Query.String(), steps); err != nil {
			return nil, false, err
		}
		covered = counted <= stored
	}
	foldNames(found)
	return Merge(found), covered, nil
}

// fromLines reads the lines of a request, or a sample of them, and mines them by service.
func (f *Finder) fromLines(ctx context.Context, r *reader, req Request) ([]Pattern, error) {
	m := &mining{cfg: f.Config, services: map[string]*Miner{}}
	m.cfg.MaxTemplates, m.cfg.Resolution, m.cfg.Keep = math.MaxInt, time.Duration(req.Step), maxTime/2
	if ids, err := tenant.IDs(ctx); err == nil && f.Messages != nil {
		m.cfg.Messages = f.Messages(ids[0])
	}
	if err := r.read(ctx, req.Query, req.Range, "lines", m.add); err != nil {
		return nil, err
	}
	// The lines of the previous range are counted in one step of their own, before all others.
	previous := floor(req.Range.Start, req.Step) - req.Step
	if req.Compare {
		length := min(req.Range.End-req.Range.Start, maxTime)
		before := model.Interval{Start: req.Range.Start - length, End: req.Range.Start}
		err := r.read(ctx, req.Query, before, "lines of the previous time range", func(service string, l Line) {
			l.Timestamp = previous
			m.add(service, l)
		})
		if err != nil {
			return nil, err
		}
	}
	if m.full {
		r.warnings = append(r.warnings, fmt.Sprintf("there are too many patterns: further lines are counted as %s; "+
			"select fewer lines to see their patterns", miner.Wildcard))
	}
	var found []Pattern
	for name, one := range m.services {
		for _, p := range one.patterns(previous, req.Range.End, req.Step, true) {
			if name != "" && p.Samples[len(p.Samples)-1].T != previous {
				p.Services = []string{name}
			}
			found = append(found, p)
		}
	}
	foldNames(found)
	found = Merge(found)
	for i := range found {
		if p := &found[i]; p.Samples[0].T == previous {
			p.Previous, p.Samples = p.Samples[0].Count, p.Samples[1:]
		}
	}
	found = slices.DeleteFunc(found, func(p Pattern) bool { return len(p.Samples) == 0 })
	sortByLines(found)
	return found, nil
}

// mining has the miners of one request.
type mining struct {
	cfg      Config
	services map[string]*Miner
	// templates counts the templates of all services. full is set once a line got no template for lack of room.
	templates int
	full      bool
}

func (m *mining) add(service string, l Line) {
	one := m.services[service]
	if one == nil {
		one = NewMiner(m.cfg)
		one.templates.Config.MaxAliases = maxLines // Equal lines must get the same template.
		m.services[strings.Clone(service)] = one
	}
	known := one.templates.Len()
	if !one.train(l, known < maxTemplates && m.templates < maxAllTemplates) {
		m.full = true
	}
	m.templates += one.templates.Len() - known
}
