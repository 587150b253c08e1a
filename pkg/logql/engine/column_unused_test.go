package engine_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/logqltest/difftest"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/model"
)

// TestUnusedColumnsAgainstPlain has lines of JSON in which the logfmt parser finds fields, too. Stored columns answer
// the first query if each line has the label before that parser runs, and otherwise the lines are read.
func TestUnusedColumnsAgainstPlain(t *testing.T) {
	described := *sharply
	described.FieldBytes = 1 << 20
	src := enginetest.New(enginetest.Options{BlockEntries: 20, Described: &described})
	var entries []refeval.Entry
	for i := range 40 {
		e := refeval.Entry{Stream: labels.FromStrings("app", "a")}
		e.Timestamp = sceneBegin + int64(i)*1e9
		e.Line = fmt.Sprintf(`{"all":"%d","most":"%s","text":" all=x most=x tag=x rare=x "}`, i%3, "m"[:min(i%20, 1)])
		e.Metadata = []model.Pair{{Name: "rare", Value: "r"}, {Name: "tag", Value: "t"}}[1-min(i%20, 1):]
		entries = append(entries, e)
		src.Add(e.Stream, e.Entry)
	}

	for by, readsLines := range map[string]bool{
		"all":                false,
		"tag":                false,
		"most":               true,
		"rare":               true,
		"tag, tag_extracted": true,
	} {
		text := "sum by (" + by + ") (count_over_time({app=`a`} | json | logfmt | drop __error__ [1m]))"
		asker := newColumnAsker()
		p := rangeParams(t, text, sceneBegin, time.Minute)
		for asked := range 3 { // The third query finds the other columns in the cache.
			diff := difftest.Diff(entries, p, func(p difftest.Params) (engine.Value, error) {
				return asker.ask(t.Context(), src, p)
			})
			require.Empty(t, diff, text)
			require.Equal(t, readsLines && asked < 2, asker.last.BlocksDecompressed > 0, text)
		}
	}
}
