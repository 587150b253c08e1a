package comparetool

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

const (
	differencesPage = "docs/loki-differences.md"
	levelLabel      = "detected_level"
	emptyRegexp     = "empty-regexp"
)

// inquiry is the search for the causes of a difference.
type inquiry struct {
	judge *judge
	query query
	// forLoki and forLogstore are the query with the rewrites so far.
	forLoki     syntax.Expr
	forLogstore string
	// loki and logstore are the answers without the differences that were found so far.
	loki     answer
	logstore answer
}

// remover returns the answers of an inquiry as they would be without one known difference.
type remover func(ctx context.Context, in *inquiry) (loki, logstore answer)

// knownDifferences are entries of the page of differences. Those that ask a store again come first, since a new answer
// undoes the removal of labels.
var knownDifferences = []struct {
	anchor string
	remove remover
}{
	{emptyRegexp, ignoreEmptyFilters},
	{"label-regexp", rewrite(anchorLabelFilters)},
	{"line-regexp", rewrite(spellOutLineFilters)},
	{"average", rewrite(requireUnwrappedLabel)},
	{"extracted-metadata", preferFields},
	{"levels", mergeLevels},
	{"level-duplicates", dropLevelDuplicates},
	{"levels", dropFromLines(levelLabel)},
	{"error-details", dropFromLines("__error_details__")},
	{"empty-labels", dropEmptyLabels},
	{"logfmt-values", dropBareLogfmtValues},
}

// explain takes known differences away, one after the other, until the answers are equal. If a difference remains, the
// result shows that one.
func (j *judge) explain(ctx context.Context, q query, loki, logstore answer, r *Result) {
	r.Verdict = Different
	expr, err := syntax.Parse(q.text)
	if err != nil {
		return
	}

	in := &inquiry{judge: j, query: q, forLoki: expr, forLogstore: q.text, loki: loki, logstore: logstore}
	for _, known := range knownDifferences {
		a, b := known.remove(ctx, in)
		if !a.complete() || !b.complete() || distance(a, b) == distance(in.loki, in.logstore) {
			continue
		}
		in.loki, in.logstore = a, b
		r.Known = append(r.Known, differencesPage+"#"+known.anchor)
		if known.anchor == emptyRegexp {
			r.addNote(`set limits_config.ignore_empty_regexp_filters to let a filter =~"" keep every line, as in Loki`)
		}
		if firstDifference(a, b) == nil {
			r.Verdict = Known
			return
		}
	}

	r.Difference = firstDifference(in.loki, in.logstore)
	for _, suspect := range suspects {
		if suspect.construct.MatchString(q.text) {
			r.Suspected = append(r.Suspected, differencesPage+"#"+suspect.anchor)
		}
	}
}

// suspects are the known differences that cannot be taken away, with the constructs that can cause them. They never
// change a verdict.
var suspects = []struct {
	anchor    string
	construct *regexp.Regexp
}{
	{"filters", regexp.MustCompile(`\bip\(|\bor\s*""|[<>=]\s*[\d.]+[kKMGT]i?B\b|\|[^|]*__error_details__`)},
	{"the-order-of-stages", regexp.MustCompile(`(?s)\|\s*(label_format|drop|keep|decolorize)\b.*\|`)},
	{"parsers-and-labels", regexp.MustCompile(`\|\s*(json|logfmt|unpack)\b`)},
	{"templates", regexp.MustCompile(`\{\{-?\s*[\w(]|\{\{[^}]*\|`)},
	{"several-tenants", regexp.MustCompile(`__tenant_id__`)},
	{"rate-counter", regexp.MustCompile(`\brate_counter\b`)},
	{"approx-topk", regexp.MustCompile(`\bapprox_topk\b`)},
	{"ties", regexp.MustCompile(`\b(topk|bottomk)\b`)},
}

func (in *inquiry) ask(ctx context.Context, store *client.Client, expr syntax.Expr) answer {
	q := in.query
	q.text = expr.String()
	return in.judge.ask(ctx, store, q)
}

// rewrite changes parts of the query into forms that mean the same, and that Loki evaluates as documented. Only Loki is
// asked again, so logstore's answer to the original query is still the one that is checked.
func rewrite(change func(part syntax.Expr)) remover {
	return func(ctx context.Context, in *inquiry) (loki, logstore answer) {
		before := in.forLoki.String()
		syntax.Walk(in.forLoki, change)
		if in.forLoki.String() == before {
			return in.loki, in.logstore
		}
		return in.ask(ctx, in.judge.loki, in.forLoki), in.logstore
	}
}

// ignoreEmptyFilters asks logstore what it would answer with ignore_empty_regexp_filters.
func ignoreEmptyFilters(ctx context.Context, in *inquiry) (loki, logstore answer) {
	expr, err := syntax.IgnoreEmptyFilters(in.forLoki)
	if err != nil || expr == in.forLoki {
		return in.loki, in.logstore
	}
	in.forLoki, in.forLogstore = expr, expr.String()
	return in.loki, in.ask(ctx, in.judge.logstore, expr)
}

// mergeLevels asks both stores a metric query again, without the levels that split its series.
func mergeLevels(ctx context.Context, in *inquiry) (loki, logstore answer) {
	if in.loki.resultType == client.Streams || strings.Contains(in.query.text, levelLabel) {
		return in.loki, in.logstore
	}

	// If Loki detects no levels, series that logstore splits by level are no known difference.
	var selector *syntax.LogQuery
	dropLevel := func(part syntax.Expr) {
		if q, ok := part.(*syntax.LogQuery); ok {
			selector = &syntax.LogQuery{Matchers: q.Matchers}
			q.Stages = append(q.Stages, &syntax.Drop{Items: []syntax.LabelItem{{Name: levelLabel}}})
		}
	}
	forLogstore, _ := syntax.Parse(in.forLogstore) // It has been parsed before.
	syntax.Walk(forLogstore, dropLevel)
	if selector == nil || !in.ask(ctx, in.judge.loki, selector).hasLabel(levelLabel) {
		return in.loki, in.logstore
	}

	syntax.Walk(in.forLoki, dropLevel)
	loki, logstore = in.ask(ctx, in.judge.loki, in.forLoki), in.ask(ctx, in.judge.logstore, forLogstore)
	if len(loki.items) == 0 {
		return in.loki, in.logstore // Two empty answers would prove nothing.
	}
	return loki, logstore
}

func named(label string) func(item, string, string) bool {
	return func(_ item, name, _ string) bool { return name == label }
}

func dropFromLines(label string) remover {
	return func(_ context.Context, in *inquiry) (loki, logstore answer) {
		if in.loki.resultType != client.Streams {
			return in.loki, in.logstore
		}
		return in.loki.withoutLabels(named(label)), in.logstore.withoutLabels(named(label))
	}
}

func dropEmptyLabels(_ context.Context, in *inquiry) (loki, logstore answer) {
	isEmpty := func(_ item, _, value string) bool { return value == "" }
	return in.loki.withoutLabels(isEmpty), in.logstore.withoutLabels(isEmpty)
}

// dropBareLogfmtValues drops the labels that only logstore's lines have, if their values are words with = or ".
func dropBareLogfmtValues(_ context.Context, in *inquiry) (loki, logstore answer) {
	isLogfmt := func(stage syntax.Stage) bool {
		_, ok := stage.(*syntax.LogfmtParser)
		return ok
	}
	if !slices.ContainsFunc(stagesOf(in.forLoki), isLogfmt) {
		return in.loki, in.logstore
	}

	return in.loki, in.logstore.withoutLabels(func(it item, name, value string) bool {
		if !strings.ContainsAny(value, `="`) || strings.Contains(value, " ") {
			return false
		}
		// An item without labels sorts before the other items of its time and line.
		i, _ := slices.BinarySearchFunc(in.loki.items, item{nanos: it.nanos, line: it.line}, compareItems)
		return i < len(in.loki.items) && in.loki.items[i].labels[name] == ""
	})
}
