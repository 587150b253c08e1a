package search

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/internal/didyoumean"
	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const (
	// adviceTime bounds all lookups for the notes of a search.
	adviceTime = 10 * time.Second
	// sampleLines is the number of the newest lines whose values a note may name, and shownValues how many it does.
	sampleLines = 200
	shownValues = 5
)

// NoLines is the note on a time range without any line.
const NoLines = "There are no lines in this time range."

var errSlowAdvice = errors.New("the check timed out")

// adviser adds the notes of one search.
type adviser struct {
	lookups
	parsed *Query
	advice *Advice
	// part is the search or subsearch that is being checked.
	part *part
	// search has the nodes that are being checked.
	search *searchexpr.Search
	first  firstLines
	// checkedDurations is set once the durations of each service are checked.
	checkedDurations bool
	// samples has the results of sampleServices, by their queries.
	samples map[string][]serviceSample
	// triedHidden has the terms about hidden fields that explainTerm has looked up.
	triedHidden map[string]bool
	// unitDoubt is the first note which says that a unit of durations looks wrong.
	unitDoubt string
}

// newAdviser returns an adviser for a time range, and the function that ends its lookups.
func (q *Query) newAdviser(
	ctx context.Context, store Querier, interval model.Interval, advice *Advice,
) (*adviser, context.CancelFunc) {
	ctx, cancel := context.WithTimeoutCause(querier.WithInternalQueries(ctx, ""), adviceTime, errSlowAdvice)
	return &adviser{
		lookups:     lookups{ctx: ctx, querier: store, interval: interval},
		parsed:      q,
		advice:      advice,
		samples:     map[string][]serviceSample{},
		triedHidden: map[string]bool{},
	}, cancel
}

// Advise adds the notes and suggestions that depend on the lines of a time range. If the search finds nothing, a note
// names the term that is the cause. Whatever it finds, each term that was likely meant otherwise gets a note. A lookup
// that fails leaves a note, too.
func (q *Query) Advise(ctx context.Context, store Querier, interval model.Interval, advice *Advice) {
	if q.search == nil {
		return
	}
	a, cancel := q.newAdviser(ctx, store, interval, advice)
	defer cancel()

	for _, sub := range q.search.Subsearches {
		a.advisePart(q.inner(sub), sub.Fields...)
	}
	a.advisePart(q.outer())

	if a.err != nil && a.ctx.Err() != nil {
		a.err = context.Cause(a.ctx)
	}
	if a.err != nil {
		advice.note(fmt.Sprintf("The store could not check the search for likely mistakes: %v", a.err))
	}
}

// advisePart checks the terms of a part, and if they find lines, its fields and the conditions of its columns.
// taken are the fields whose values a subsearch takes.
func (a *adviser) advisePart(p part, taken ...string) {
	a.part = &p
	a.checkedDurations = false
	a.selector = p.selector
	findsLines := a.adviseNodes(p.nodes) && a.adviseFilters(p.filters)
	a.checkPercentages(&p)
	if !findsLines {
		return
	}
	a.checkFields(&p, taken)
	a.checkBareNames(&p)
	nodes := a.search.Nodes
	lines := a.query(a.search.Texts(nodes)...)
	for i := range p.pipes.Columns {
		if condition := p.pipes.Columns[i].If; condition != nil {
			a.adviseNodes(slices.Concat(nodes, condition))
		}
	}
	// This check comes last, because it reads all lines unless a comparison has failed.
	whole := a.interval
	if listsNewestLines(&p.pipes) && taken == nil { // A page must not cost a scan of the whole range.
		a.interval.Start = a.startOfPage(lines)
	}
	if a.interval.Start < a.interval.End {
		for _, note := range a.failedComparisons(lines, p.hasPipes()) {
			a.note("%s", note)
		}
	}
	a.interval = whole
}

func hasSubsearch(n *searchexpr.Node) bool { return searchexpr.SubsearchesIn(n) != nil }

// adviseNodes checks the nodes without a subsearch. It reports false if they are known to find no line.
func (a *adviser) adviseNodes(nodes []*searchexpr.Node) bool {
	nodes = slices.DeleteFunc(slices.Clone(nodes), hasSubsearch)
	a.search = &searchexpr.Search{Text: a.parsed.search.Text, Nodes: nodes}
	if len(a.search.Nodes) == 0 && a.selector == "" {
		return true
	}
	a.first = a.firstLines(a.search)
	if len(a.first.lines) == 0 {
		a.explainNothing()
	}
	a.checkTerms()
	return len(a.first.lines) > 0
}

// note adds a note, unless it may rest on a lookup that has failed.
func (a *adviser) note(format string, args ...any) {
	if a.err == nil {
		a.advice.note(fmt.Sprintf(format, args...))
	}
}

func (a *adviser) text(at searchexpr.Span) string { return a.parsed.text(at) }

func (a *adviser) suggest(at searchexpr.Span, instead string) {
	a.advice.suggest(a.search.Text, at, instead)
}

// explainNothing finds the first term that leaves no line.
func (a *adviser) explainNothing() {
	if len(a.search.Nodes) == 0 || !a.finds() {
		switch {
		case a.selector == "":
			a.note(NoLines)
		case isStaged(a.selector):
			a.note("The LogQL query before the pipes matches no lines in this time range.")
		default:
			a.note("Nothing in this time range matches %s. It is read as a selector of stream labels.",
				strings.TrimSpace(a.selector))
		}
		return
	}

	nodes := a.search.Nodes
	terms := a.search.Texts(nodes)
	i := 0
	for i+1 < len(nodes) && a.finds(terms[:i+1]...) {
		i++
	}

	n := nodes[i]
	before := terms[:i:i]
	lead := "Nothing in this time range matches " + terms[i]
	if i > 0 && a.finds(terms[i]) {
		lead += " together with " + strings.Join(before, " ")
	}

	var readings []string
	for _, leaf := range distinctLeaves(n) {
		switch {
		case n.Not || leaf.Not:
			readings = append(readings, "It is read as a negation.")
		case leaf.Term == nil:
			readings = append(readings, "It was searched for as plain text.")
		default:
			readings = append(readings, a.explainTerm(leaf.Term, &leaf.Term.Tests[0], before))
		}
	}
	a.note("%s. %s", lead, strings.Join(slices.Compact(readings), " "))
}

// distinctLeaves returns the leaves of a node, but only one of the two that a name with an @ has.
func distinctLeaves(nodes ...*searchexpr.Node) []*searchexpr.Node {
	return slices.CompactFunc(slices.Collect(searchexpr.Leaves(nodes...)), func(x, y *searchexpr.Node) bool {
		return x.Term != nil && y.Term != nil && x.Term.NameSpan == y.Term.NameSpan
	})
}

func isText(test *searchexpr.Test) bool {
	return !test.Any && test.Pattern == "" && test.Bounds == nil && test.Number == nil
}

// explainTerm says how a term is read that matches none of the lines of some other terms, and suggests searches that
// do.
func (a *adviser) explainTerm(t *searchexpr.Term, test *searchexpr.Test, others []string) (reading string) {
	name := a.text(t.NameSpan)
	works := func(term string) bool { return a.finds(append(others, term)...) }

	switch {
	case t.Kind == searchexpr.Service || t.Kind == searchexpr.StreamLabel:
		return "It is read as the name of a service." + a.nameValues(test, a.labelValues(searchexpr.ServiceName))
	case t.Kind == searchexpr.Level || test.ComparesLevels():
		values := a.nameValues(test, a.sample(t.Typed, sampleLines, others...))
		return "It is read as a level. HTTP 5xx responses count as errors if their format is recognized." + values
	case t.Typed == "status" && isText(test) && spellsLevel(test.Text):
		level := "level:" + a.text(test.Span)
		if works(level) {
			a.suggest(t.NameSpan, "level")
		}
		return "It is read as the field status. For the level of a line, write " + level + "." +
			SomeValues(a.sample(t.Typed, sampleLines, append(others, name+":*")...))
	case !works(name + ":*"):
		return a.explainName(t, works)
	case test.Bounds != nil:
		reading = "It is read as a comparison of the numbers in " + name + "."
	default:
		reading = "The whole value of " + name + " must match, and case matters."
	}

	values := a.labelValues(t.Label)
	if isText(test) && len(values) == 0 && !strings.ContainsAny(test.Text, `"()`) {
		part := "*" + strings.Join(strings.Fields(strings.ReplaceAll(test.Text, "*", " ")), "*") + "*"
		if works(name + ":" + part) {
			a.suggest(test.Span, part)
			return reading + SomeValues(a.sample(t.Typed, sampleLines, append(others, name+":*")...))
		}
	}
	hidden := (&check{adviser: a, term: t, test: test}).hiddenTerm()
	a.triedHidden[hidden] = true
	if mayBeHidden := isText(test) || len(values) > 0; mayBeHidden && works(hidden) {
		a.suggest(t.NameSpan, t.Label+hiddenSuffix)
		return hiddenNote(t.Label)
	}

	if len(values) == 0 {
		values = a.sample(t.Typed, sampleLines, append(others, name+":*")...)
	}
	return reading + a.nameValues(test, values)
}

// spellsLevel reports whether a word is a usual name of a level, which Datadog calls the status. The rarer names,
// such as success, are more likely values of a real status.
func spellsLevel(word string) bool {
	level := logline.LevelOfName([]byte(word))
	return level != logline.NoLevel && strings.HasPrefix(strings.ToLower(word), level.String()[:3])
}

// explainName is explainTerm for a name that no line has.
func (a *adviser) explainName(t *searchexpr.Term, works func(string) bool) string {
	reading := fmt.Sprintf("%s is read as the name of a field, and no line has that field.", a.text(t.NameSpan))
	// The label of a job that runs once a day or a week is no mistake. Without the answer, the reading above stays.
	earlier := model.Interval{Start: a.interval.Start - int64(7*24*time.Hour), End: a.interval.Start}
	names, _ := a.querier.LabelNames(a.ctx, querier.LabelRequest{Matchers: a.query().Matchers, Interval: earlier})
	if slices.Contains(names, t.Label) {
		reading = fmt.Sprintf("%s is a stream label of earlier lines.", a.text(t.NameSpan))
	} else if logline.PartNamed(t.Key) != logline.NoPart {
		reading += " It was not found in any recognized HTTP request, either."
	}

	whole := searchexpr.Span{From: t.NameSpan.From, To: t.Tests[0].To}
	if phrase := searchexpr.Phrase(a.text(whole)); whole != t.NameSpan && works(phrase) {
		a.suggest(whole, phrase)
	} else if near := Closest(t.Typed, a.names()); near != "" {
		a.suggest(t.NameSpan, searchexpr.Quote(near))
	}
	return reading
}

// nameValues suggests the value that a test may have meant, or else returns a sentence with some values.
func (a *adviser) nameValues(test *searchexpr.Test, values []string) string {
	if near := Closest(test.Text, values); near != "" && isText(test) {
		a.suggest(test.Span, searchexpr.Quote(near))
		return ""
	}
	return SomeValues(values)
}

// SomeValues returns a sentence with a few values, preferably those that need not be cut.
func SomeValues(values []string) string {
	const width = 40
	if len(values) == 0 {
		return ""
	}
	values = slices.Clone(values)
	slices.SortStableFunc(values, func(x, y string) int { return max(len(x), width) - max(len(y), width) })

	var shown []string
	for _, value := range values[:min(len(values), shownValues)] {
		shown = append(shown, searchexpr.Quote(truncate.Prefix(value, width)))
	}
	return " Values include " + strings.Join(shown, ", ") + "."
}

// Closest returns a candidate that a text misspells, or else the shortest one that contains the text.
func Closest(text string, candidates []string) string {
	const shortest = 3
	best := didyoumean.Nearest(text, candidates...)
	if best != "" || len(text) < shortest {
		return best
	}

	for _, c := range candidates {
		if strings.Contains(strings.ToLower(c), strings.ToLower(text)) && (best == "" || len(c) < len(best)) {
			best = c
		}
	}
	return best
}
