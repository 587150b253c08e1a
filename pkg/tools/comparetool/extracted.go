package comparetool

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
)

// If host is a stream label, then both the metadata host and the JSON field host become host_extracted. Loki keeps the
// field, and logstore keeps the metadata.

var extractedName = regexp.MustCompile(`\b[a-zA-Z_]\w*_extracted\b`)

// Templates that choose between the label of a field and the label of metadata, in this order of arguments.
const (
	fieldWins    = "{{or .%[1]s .%[2]s}}"
	metadataWins = "{{or .%[2]s .%[1]s}}"
)

// preferFields asks logstore again, with stages that let the field win.
func preferFields(ctx context.Context, in *inquiry) (loki, logstore answer) {
	names := in.extractedNames()
	likeLoki, changed := withPrecedence(in.forLogstore, names, fieldWins)
	if !changed {
		return in.loki, in.logstore
	}
	logstore = in.ask(ctx, in.judge.logstore, likeLoki)
	if !logstore.complete() || distance(in.loki, logstore) >= distance(in.loki, in.logstore) {
		return in.loki, in.logstore
	}

	// The new answer replaces the original one, which may have been wrong for another reason. So the same stages with
	// logstore's own precedence must reproduce the original answer.
	likeLogstore, _ := withPrecedence(in.forLogstore, names, metadataWins)
	control := in.ask(ctx, in.judge.logstore, likeLogstore)
	if !control.complete() || firstDifference(control, in.logstore) != nil {
		return in.loki, in.logstore
	}
	in.forLogstore = likeLoki.String()
	return in.loki, logstore
}

// extractedNames returns the labels with the suffix _extracted that the query or Loki's answer has.
func (in *inquiry) extractedNames() []string {
	found := map[string]bool{}
	for _, name := range extractedName.FindAllString(in.query.text, -1) {
		found[name] = true
	}
	for _, it := range in.loki.items {
		for name := range it.labels {
			if extractedName.MatchString(name) {
				found[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// withPrecedence returns a query that moves some labels aside while its JSON parser runs, and then sets each by a
// template. It leaves a parser alone if an earlier stage can have set these labels, since they are then no metadata.
func withPrecedence(text string, names []string, template string) (expr syntax.Expr, changed bool) {
	before, after, cleanup := &syntax.LabelFormat{}, &syntax.LabelFormat{}, &syntax.Drop{}
	for _, name := range names {
		aside := "logstore_compare_" + name
		before.Ops = append(before.Ops, syntax.LabelFormatOp{Name: aside, Value: name, Rename: true})
		after.Ops = append(after.Ops, syntax.LabelFormatOp{Name: name, Value: fmt.Sprintf(template, name, aside)})
		ifEmpty := syntax.LabelItem{Name: name, Matcher: labels.MustNewMatcher(labels.MatchEqual, name, "")}
		cleanup.Items = append(cleanup.Items, syntax.LabelItem{Name: aside}, ifEmpty)
	}

	expr, _ = syntax.Parse(text) // It has been parsed before.
	syntax.Walk(expr, func(part syntax.Expr) {
		i := slices.IndexFunc(stagesOf(part), setsLabels)
		if i < 0 || len(names) == 0 {
			return
		}
		q := part.(*syntax.LogQuery)
		if parser, ok := q.Stages[i].(*syntax.JSONParser); ok {
			q.Stages = slices.Concat(q.Stages[:i], []syntax.Stage{before, parser, after, cleanup}, q.Stages[i+1:])
			changed = true
		}
	})
	return expr, changed
}

func setsLabels(stage syntax.Stage) bool {
	_, formats := stage.(*syntax.LabelFormat)
	return formats || syntax.Parses(stage)
}
