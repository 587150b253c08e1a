package comparetool

import (
	"context"
	"maps"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/client"
)

// dropLevelDuplicates drops Loki's further copies of an entry that differ only in the level in their metadata. For
// logstore they are one entry. Only lines can show that, so a count that differs for this reason stays different.
func dropLevelDuplicates(ctx context.Context, in *inquiry) (loki, logstore answer) {
	q, isLog := in.forLoki.(*syntax.LogQuery)
	if !isLog || slices.ContainsFunc(q.Stages, mayEqualizeEntries) {
		return in.loki, in.logstore
	}
	loki, logstore = in.loki, in.logstore
	loki.items = withoutLevelDuplicates(loki.items, logstore.items)
	if len(loki.items) == len(in.loki.items) {
		return in.loki, in.logstore
	}

	// Entries whose level is a stream label are in different streams, and logstore must return them all.
	hasLevel := labels.MustNewMatcher(labels.MatchRegexp, levelLabel, ".+")
	labelled := in.ask(ctx, in.judge.loki, &syntax.LogQuery{Matchers: append(slices.Clone(q.Matchers), hasLevel)})
	if !labelled.complete() || len(labelled.items) > 0 {
		return in.loki, in.logstore
	}

	if loki.limited {
		// The copies have counted against Loki's limit, so logstore's answer reaches further back.
		cut := in.loki.items[0].nanos
		loki.items, logstore.items = after(loki.items, cut), after(logstore.items, cut)
		loki.limited, logstore.limited = false, false
	}
	if len(loki.items) == 0 {
		return in.loki, in.logstore // Two empty answers would prove nothing.
	}
	return loki, logstore
}

// withoutLevelDuplicates removes the items that logstore lacks, if both stores have that entry with another level.
func withoutLevelDuplicates(loki, logstore []item) []item {
	type identity struct {
		nanos  int64
		line   string
		series string
	}
	identityOf := func(it item) identity {
		others := maps.Clone(it.labels)
		delete(others, levelLabel)
		return identity{it.nanos, it.line, client.FormatLabels(others)}
	}
	inLogstore := func(it item) bool {
		_, found := slices.BinarySearchFunc(logstore, it, compareItems)
		return found
	}

	shared := map[identity]bool{}
	for _, it := range loki {
		if inLogstore(it) {
			shared[identityOf(it)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(loki), func(it item) bool {
		return !inLogstore(it) && shared[identityOf(it)]
	})
}

// mayEqualizeEntries reports whether different entries may look the same after a stage.
func mayEqualizeEntries(stage syntax.Stage) bool {
	return !syntax.IsFilter(stage) && !syntax.OnlyParses(stage)
}
