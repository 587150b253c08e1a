package patterns

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/patterns/miner"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
)

// maxExclusionBytes limits the patterns that a selection excludes, so that it fits into a search.
const maxExclusionBytes = 4000

// Selection tells the lines of a pattern from the other lines of a request. Its stages follow those of the request.
type Selection struct {
	// Service is a value for the stream label service_name, if the request has other services, too.
	Service string `json:"service,omitempty"`
	// Stages keep the lines of the pattern among those of Service.
	Stages string `json:"stages"`
	// Exclusion has the stages that keep all other lines. Entries without a body have none.
	Exclusion string `json:"exclusion,omitempty"`
	// Rule is Stages for a drop rule. A rule also meets lines that the request has not seen, so it is narrower: it
	// names any known level, and excludes every pattern of that level that the filter covers. It is empty if it would
	// still match an example of another pattern.
	Rule string `json:"rule,omitempty"`

	// inStreams is set if each service of the request is the value of a stream label.
	inStreams bool
}

// narrowest returns the text for the filter |> that has the most literals.
func (p *Pattern) narrowest() string { return cmp.Or(p.Exact, p.Text) }

// lineFilter returns the line filter for the lines of the pattern without the first character of its operator, which is
// "|" to keep them, or "!" to exclude them.
func (p *Pattern) lineFilter() string {
	if expr := p.routeExpression(); expr != "" {
		return "~ " + quoteExpression(expr)
	}
	return "> " + strconv.Quote(p.narrowest())
}

// Query returns the query for the lines of the pattern. of is the query of a request that had Select set.
func (p *Pattern) Query(of *syntax.LogQuery) (*syntax.LogQuery, error) {
	stages, err := syntax.ParseStages(p.Selection.Stages)
	if err != nil {
		return nil, fmt.Errorf("cannot select the lines of a pattern: %w", err)
	}
	// An equality that replaces a wider matcher makes the query shorter and faster.
	replaces := len(p.Services) == 1 && slices.ContainsFunc(of.Matchers, func(m *labels.Matcher) bool {
		return m.Name == serviceName && syntax.IsSelective(m)
	})
	if p.Selection.Service != "" || p.Selection.inStreams && replaces {
		of = of.WithLabel(serviceName, p.Services[0])
	}
	return &syntax.LogQuery{Matchers: of.Matchers, Stages: slices.Concat(of.Stages, stages)}, nil
}

// selectAll sets the selection of each pattern. hiding has the services with errors whose stored level is info.
func selectAll(ctx context.Context, all []Pattern, inStreams bool, hiding []string) error {
	o, err := findOverlaps(ctx, all)
	if err != nil {
		return err
	}
	sameServices := true
	events := map[string][]int{}
	for i := range all {
		sameServices = sameServices && slices.Equal(all[i].Services, all[0].Services)
		events[all[i].Filter] = append(events[all[i].Filter], i)
	}
	for i := range all {
		p := &all[i]
		others := slices.Sorted(maps.Keys(o.found[i]))
		if p.Filter != "" {
			others = events[p.Filter]
		}
		s := selector{all: all, overlaps: o, index: i, others: others, hiding: hiding}
		if inStreams && len(p.Services) == 1 && !sameServices {
			s.service = p.Services[0]
		}
		p.Selection = s.selection()
		p.Selection.inStreams = inStreams
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

// selector writes the selection of the pattern at an index.
type selector struct {
	*overlaps
	all   []Pattern
	index int
	// others are the patterns of which the filter of this pattern finds lines.
	others  []int
	service string
	hiding  []string
}

// storesLevel reports whether a filter on the stored level finds all lines of a pattern.
func (s *selector) storesLevel(p *Pattern) bool {
	return p.Level != logline.Error.String() || !slices.ContainsFunc(s.hiding, func(service string) bool {
		return len(p.Services) == 0 || slices.Contains(p.Services, service)
	})
}

func (s *selector) selection() Selection {
	p := &s.all[s.index]
	var otherLevel, otherService bool
	var rivals []int
	for _, i := range s.others {
		other := &s.all[i]
		shared := 0
		for _, service := range other.Services {
			if slices.Contains(p.Services, service) {
				shared++
			}
		}
		otherService = otherService || len(p.Services) > 0 && shared < len(other.Services)
		switch {
		case shared == 0 && len(p.Services) > 0:
		case other.Level != p.Level && s.storesLevel(p) && s.storesLevel(other):
			otherLevel = true
		case p.Filter == "":
			rivals = append(rivals, i)
		}
	}

	var service, level *labels.Matcher
	if otherService {
		service = oneOf(serviceName, p.Services...)
	}
	if otherLevel {
		level = oneOf(levelLabel, p.Level)
	}
	byLabels := labelStages(service, level)
	if s.service != "" {
		byLabels = labelStages(level)
	}
	if p.Filter != "" {
		return Selection{Service: s.service, Stages: p.Filter + byLabels}
	}

	excluded := s.needed(rivals)
	// The line filters come last: a term such as status>=500 that is typed after a label filter would continue it.
	out := Selection{
		Service:   s.service,
		Stages:    strings.TrimSpace(byLabels + " " + s.lineFilters(excluded)),
		Exclusion: s.exclusion(excluded, service, level),
		Rule:      s.rule(rivals, excluded, service, level),
	}
	// The filter |> finds no empty line.
	if p.Text == miner.Wildcard && len(p.examples) > 0 && strings.TrimSpace(strings.Join(p.examples, "")) == "" {
		out.Stages = strings.TrimSpace(byLabels + " !~ `\\S`")
	}
	return out
}

// needed returns the fewest rivals whose exclusion leaves none of their lines. It excludes no rival that would take
// lines of the pattern itself along.
func (s *selector) needed(rivals []int) (excluded []int) {
	// A short pattern may cover longer ones, so it comes first.
	literalBytes := func(i int) int { return len(strings.ReplaceAll(s.all[i].narrowest(), miner.Wildcard, "")) }
	slices.SortStableFunc(rivals, func(a, b int) int { return literalBytes(a) - literalBytes(b) })
	room := maxExclusionBytes
	for _, i := range rivals {
		size := len(" !") + len(s.all[i].lineFilter())
		if size <= room && s.found[i][s.index] == nil && s.remains(i, excluded) {
			excluded = append(excluded, i)
			room -= size
		}
	}
	return excluded
}

// remains reports whether the filter of the pattern finds a line of a rival that no excluded pattern finds.
func (s *selector) remains(rival int, excluded []int) bool {
	return slices.ContainsFunc(s.found[s.index][rival].lines, func(line []byte) bool {
		return !slices.ContainsFunc(excluded, func(i int) bool { return s.filters[i].Keeps(nil, line) })
	})
}

func (s *selector) lineFilters(excluded []int) string {
	filters := []string{"|" + s.all[s.index].lineFilter()}
	for _, i := range excluded {
		filters = append(filters, "!"+s.all[i].lineFilter())
	}
	return strings.Join(filters, " ")
}

func (s *selector) rule(rivals, excluded []int, service, level *labels.Matcher) string {
	p := &s.all[s.index]
	// A store that discovers no levels still reports unknown ones, which no rule would match.
	namesLevel := level != nil || p.Level != "" && p.Level != "unknown" && s.storesLevel(p)
	spared := slices.Clone(excluded)
	for _, i := range s.others {
		other := &s.all[i]
		switch {
		case !s.covers(s.index, i):
		case other.Level != p.Level && s.storesLevel(p):
			namesLevel = true
		case len(p.Services) == 1 && !slices.Contains(other.Services, p.Services[0]):
		case !s.covers(i, s.index) && !slices.Contains(excluded, i):
			spared = append(spared, i)
		}
	}
	if slices.ContainsFunc(rivals, func(i int) bool { return s.remains(i, spared) }) {
		return ""
	}
	if namesLevel {
		level = oneOf(levelLabel, p.Level)
	}
	if s.service != "" {
		service = nil
	}
	return s.lineFilters(spared) + labelStages(service, level)
}

// exclusion negates the selection. Line filters cannot be joined by "or", so a label marks the lines of a pattern that
// needs more than one filter. A regular expression takes the first alternative that matches. The web page turns these
// stages into a line filter for a drop rule (ui/src/explore/droprule.ts).
func (s *selector) exclusion(excluded []int, matchers ...*labels.Matcher) string {
	own := &s.all[s.index]
	kept := []string{`in_pattern=""`}
	for _, m := range matchers {
		if m != nil {
			inverse, _ := m.Inverse() // The expression has been compiled before.
			kept = append(kept, inverse.String())
		}
	}
	if len(excluded) == 0 && len(kept) == 1 {
		return "!" + own.lineFilter()
	}
	var expr strings.Builder
	for _, i := range excluded {
		expr.WriteString(expressionOf(&s.all[i]) + "|")
	}
	whole := "(?s)^(?:" + expr.String() + "(?P<in_pattern>" + expressionOf(own) + "))$"
	// After "drop in_pattern", an appended filter != or !~ would be read as a condition of that stage.
	return regexpStage(whole) + " | " + strings.Join(kept, " or ") + ` | label_format in_pattern=""`
}

// expressionOf returns a regular expression for the whole lines that the filter of a pattern finds.
func expressionOf(p *Pattern) string {
	if expr := p.routeExpression(); expr != "" {
		return ".*" + expr + ".*"
	}
	pattern := p.narrowest()
	expr := strings.ReplaceAll(regexp.QuoteMeta(pattern), miner.Wildcard, ".+")
	if strings.HasPrefix(pattern, miner.Wildcard) {
		return expr
	}
	return ".*" + expr
}

func regexpStage(expr string) string { return "| regexp " + quoteExpression(expr) }

func quoteExpression(expr string) string {
	if strconv.CanBackquote(expr) {
		return "`" + expr + "`"
	}
	return strconv.Quote(expr)
}

// oneOf returns a matcher for some values of a label, or nil if no expression can hold them.
func oneOf(name string, values ...string) *labels.Matcher {
	if len(values) == 1 {
		return labels.MustNewMatcher(labels.MatchEqual, name, values[0])
	}
	quoted := make([]string, len(values))
	for i, value := range values {
		quoted[i] = regexp.QuoteMeta(value)
	}
	m, _ := labels.NewMatcher(labels.MatchRegexp, name, strings.Join(quoted, "|"))
	return m
}

// labelStages returns a label filter for each matcher that is not nil.
func labelStages(matchers ...*labels.Matcher) (stages string) {
	for _, m := range matchers {
		if m != nil {
			stages += " | " + m.String()
		}
	}
	return stages
}
