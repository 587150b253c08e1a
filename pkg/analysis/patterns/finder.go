package patterns

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/logql/sample"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

const (
	// maxTemplates limits the templates and the patterns of one service in a request, and maxAllTemplates those of all
	// services. The templates of errors may reach twice these numbers.
	maxTemplates    = 2000
	maxAllTemplates = 15_000
	// maxLabelNames limits the names of labels that a request collects.
	maxLabelNames = 10_000
	// maxTime bounds the times of a request, so that no sum of two times overflows. It is in the year 2116.
	maxTime = math.MaxInt64 / 2
)

// Request selects the lines whose patterns are found.
type Request struct {
	Query *syntax.LogQuery
	// Range is the time range, and Step the time of one sample, in nanoseconds.
	Range model.Interval
	Step  int64
	// Compare also counts the lines of each pattern in the time range of the same length before Range.
	Compare bool
	// Select asks for the Selection of each pattern, and Wildcards for its Wildcards.
	Select    bool
	Wildcards bool
	// LeastLength is a length that Range may have even if max_query_length is shorter.
	LeastLength time.Duration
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
	Config Config
	// Querier runs queries, so that limits, label policies and delete requests apply. The caller of Find marks its
	// context with querier.WithInternalQueries.
	Querier sample.Querier
	// Messages returns the keys of a tenant's messages, in place of Config.Messages; nil: they are the same for all.
	Messages func(tenant string) []string
}

// Find mines the lines of a request.
func (f *Finder) Find(ctx context.Context, req Request) (Result, error) {
	req.Range = model.Interval{Start: max(req.Range.Start, -maxTime/2), End: min(req.Range.End, maxTime)}
	if req.Range.Start >= req.Range.End {
		return Result{}, nil
	}
	req.Step = min(max(req.Step, int64(f.Config.Resolution)), maxTime/2)

	m := &mining{cfg: f.Config, source: sample.Source{Querier: f.Querier}, services: map[string]*Miner{}}
	m.cfg.Resolution = time.Duration(req.Step)
	m.source.LeastLength = req.LeastLength
	if ids, err := tenant.IDs(ctx); err == nil && f.Messages != nil {
		m.cfg.Messages = f.Messages(ids[0])
	}
	found, err := m.find(ctx, req)
	if err != nil {
		return Result{}, err
	}

	if err := m.describe(ctx, req, found); err != nil {
		return Result{}, err
	}

	incomplete := m.source.Warnings()
	if m.full {
		incomplete = append(incomplete, "there are too many patterns: further lines are counted with a shortened "+
			"path or as "+miner.Wildcard+"; select fewer lines to see their patterns")
	}
	return Result{
		Patterns:   found,
		Sampled:    len(m.samples) > 0,
		Warnings:   slices.Concat(m.samples, incomplete),
		Incomplete: incomplete,
	}, nil
}

// mining has the miners of one request.
type mining struct {
	cfg      Config
	source   sample.Source
	services map[string]*Miner
	// samples has a warning for each sample.
	samples []string
	// templates counts the templates of all services. full is set once a line lost its pattern for lack of room.
	templates int
	full      bool
	// labelNames has the names of the labels and the metadata of the lines, if the request asks for wildcards.
	labelNames map[string]bool
	// movedService is set if the service of a line is not the label of its stream.
	movedService bool
	// hiding has the services with errors whose stored level is info.
	hiding []string
}

// describe adds to the patterns what the request asks for beside their counts.
func (m *mining) describe(ctx context.Context, req Request, found []Pattern) error {
	if req.Wildcards {
		templates := NewMiner(m.cfg).templates
		for i := 0; i < len(found) && ctx.Err() == nil; i++ {
			found[i].Wildcards = wildcardsOf(&found[i], templates, m.labelNames)
		}
	}
	if req.Select {
		return selectAll(ctx, found, !m.movedService, m.hiding)
	}
	return ctx.Err()
}

// observeLabels notes what selections and wildcards must know about the labels of a line.
func (m *mining) observeLabels(l *sample.Line) {
	m.movedService = m.movedService || l.Service != l.Stream.Get(serviceName)
	if l.IsHiddenError && !slices.Contains(m.hiding, l.Service) {
		m.hiding = append(m.hiding, strings.Clone(l.Service))
	}
	if m.labelNames == nil || len(m.labelNames) >= maxLabelNames {
		return
	}
	for _, set := range []labels.Labels{l.Stream, l.Metadata, l.Parsed} {
		set.Range(func(one labels.Label) {
			if !m.labelNames[one.Name] {
				m.labelNames[strings.Clone(one.Name)] = true
			}
		})
	}
}

// find reads the lines of a request, or a sample of them, and mines them by service.
func (m *mining) find(ctx context.Context, req Request) ([]Pattern, error) {
	exampleRoom := 0
	if req.Select || req.Wildcards {
		exampleRoom = maxExampleBytes
	}
	if req.Wildcards {
		m.labelNames = map[string]bool{}
	}
	err := m.read(ctx, req.Query, req.Range, "lines", func(service string, l Line) {
		l.exampleRoom = &exampleRoom
		m.add(service, l)
	})
	if err != nil {
		return nil, err
	}
	// The lines of the previous range are counted in one step of their own, before all others.
	previous := floor(req.Range.Start, req.Step) - req.Step
	if req.Compare {
		length := min(req.Range.End-req.Range.Start, maxTime)
		before := model.Interval{Start: req.Range.Start - length, End: req.Range.Start}
		// A day that has not ended is compared with the same hours of the day before.
		if now := time.Now().UnixNano(); req.Range.Start < now && now < req.Range.End {
			before.End = before.Start + min(length, now-req.Range.Start)
		}
		err := m.read(ctx, req.Query, before, "lines of the previous time range", func(service string, l Line) {
			l.Timestamp = previous
			m.add(service, l)
		})
		if err != nil {
			return nil, err
		}
	}

	found := m.patterns(previous)
	for i := range found {
		if p := &found[i]; p.Samples[0].T == previous {
			p.Previous, p.Samples = p.Samples[0].Count, p.Samples[1:]
		}
	}
	found = slices.DeleteFunc(found, func(p Pattern) bool { return len(p.Samples) == 0 })
	sortByLines(found)
	return found, nil
}

// read calls add for the lines of a query, or for a sample, in the order of time. what names the lines in a warning.
func (m *mining) read(
	ctx context.Context, query *syntax.LogQuery, within model.Interval, what string, add func(service string, l Line),
) error {
	plan, err := m.source.Plan(ctx, sample.Request{
		Query:     query,
		Ranges:    []model.Interval{within},
		Size:      sample.MaxLines,
		Direction: model.Forward,
	})
	if err != nil {
		return err
	}

	read := 0
	err = plan.Read(ctx, 0, func(batch []sample.Line) error {
		slices.SortStableFunc(batch, func(a, b sample.Line) int { return cmp.Compare(a.Timestamp, b.Timestamp) })
		for _, l := range batch {
			m.observeLabels(&l)
			add(l.Service, Line{
				Timestamp: l.Timestamp,
				Text:      []byte(l.Line),
				Level:     l.Level,
				Metadata:  l.Metadata,
				Weight:    l.Weight,
			})
		}
		read += len(batch)
		return ctx.Err()
	})
	if plan.Sampled {
		m.samples = append(m.samples, fmt.Sprintf("the patterns are from a sample of %d of %d %s: counts are "+
			"estimates, and rare patterns may be missing; select fewer lines for exact counts", read, plan.Lines, what))
	}
	return err
}

// patterns returns the patterns of all services within the limits. previous is the step of the previous time range.
func (m *mining) patterns(previous int64) []Pattern {
	var all []Pattern
	var sizes []int
	for name, one := range m.services {
		own := one.patterns()
		for _, p := range own {
			if name != "" && p.Samples[len(p.Samples)-1].T != previous {
				p.Services = []string{name}
			}
			all = append(all, p)
		}
		sizes = append(sizes, len(own))
	}
	foldNames(all)

	var found []Pattern
	for _, n := range sizes {
		own, cut := limit(all[:n], maxTemplates)
		found = append(found, own...)
		m.full = m.full || cut
		all = all[n:]
	}
	found, cut := limit(found, maxAllTemplates)
	m.full = m.full || cut
	return found
}

func (m *mining) add(service string, l Line) {
	one := m.services[service]
	if one == nil {
		one = NewMiner(m.cfg)
		one.templates.Config.MaxAliases = sample.MaxLines // Equal lines must get the same template.
		m.services[strings.Clone(service)] = one
	}
	known := one.size()
	room := 1 + urgency(l.Level) // Errors get templates after harmless lines have used up theirs.
	if !one.train(l, known < room*maxTemplates && m.templates < room*maxAllTemplates) {
		m.full = true
	}
	m.templates += one.size() - known
}
