package pipeline

import (
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// examplesOfStages shows for each kind of stage all that it can do to the lines of observe.
var examplesOfStages = []string{
	`|= "n"`,
	`| n="2"`, `| word>1`,
	`| json`,
	`| logfmt`, `| logfmt --strict`,
	`| regexp "(?P<n>n)(?P<rest>.*)"`,
	`| pattern "<n>=<rest>"`,
	`| unpack`,
	`| line_format "x"`, `| line_format "{{div 1 0}}"`,
	`| label_format n=word`, `| label_format a="{{div 1 0}}"`,
	`| decolorize`,
	`| drop n`,
	`| keep app`,
	`| __search__=~"? absent"`,
	`| __search__=~"+ absent"`,
	"| label_format n=`{{field \"other\"}}`",
}

// effects says what a kind of stage does, or is allowed to do.
type effects struct{ drops, writes, removes, changes, fails bool }

// observe adds what a stage does to some lines. It reports whether the stage has added a label.
func (e *effects) observe(t *testing.T, st syntax.Stage) (adds bool) {
	p, err := Build([]syntax.Stage{st})
	require.NoError(t, err, st)
	before := labels.FromStrings("app", "a", "n", "1", "word", "w")
	stream := p.ForStream(labels.FromStrings("app", "a"))
	metadata := []model.Pair{{Name: "n", Value: "1"}, {Name: "word", Value: "w"}}
	for _, line := range []string{`{"_entry":"x","n":"3","other":"4"}`, `n=3 other=4`, "\x1b[31mred", `{"a" ="`} {
		out, res, ok := stream.Process(1, []byte(line), metadata)
		if e.drops = e.drops || !ok; !ok {
			continue
		}
		fails := res.Labels.Has(errorLabel)
		require.True(t, !fails || syntax.CanFail(st), "%s has failed", st)
		e.fails = e.fails || fails
		e.writes = e.writes || string(out) != line
		before.Range(func(l labels.Label) {
			e.removes = e.removes || !res.Labels.Has(l.Name)
			e.changes = e.changes || res.Labels.Get(l.Name) != l.Value
		})
		res.Labels.Range(func(l labels.Label) { adds = adds || !before.Has(l.Name) && !isErrorLabel(l.Name) })
	}
	return adds
}

// A promise that a stage breaks gives wrong answers, and one that its row lacks costs shortcuts.
func TestStagesDoWhatTheirRowsSay(t *testing.T) {
	examples := map[string][]syntax.Stage{}
	for _, text := range examplesOfStages {
		query, err := syntax.ParseLog(`{app="a"} ` + text)
		require.NoError(t, err, text)
		kind := reflect.TypeOf(query.Stages[0]).Elem().Name()
		examples[kind] = append(examples[kind], query.Stages[0])
	}
	require.ElementsMatch(t, kindsOfStages(t), slices.Collect(maps.Keys(examples)), "each stage needs an example")

	for kind, stages := range examples {
		var seen effects
		for _, st := range stages {
			if adds := seen.observe(t, st); adds {
				require.True(t, syntax.Parses(st) || syntax.ChangesLabels(st), "%s has added a label", st)
				require.False(t, syntax.SelectsLabels(st), "%s has added a label", st)
			}
		}
		require.Equal(t, seen, effects{
			drops:   syntax.DropsEntries(stages[0]),
			writes:  syntax.WritesLine(stages[0]),
			removes: syntax.RemovesLabels(stages[0]),
			changes: syntax.ChangesLabels(stages[0]),
			fails:   slices.ContainsFunc(stages, syntax.CanFail),
		}, kind)
	}
}

// kindsOfStages returns the names of the types that implement syntax.Stage.
func kindsOfStages(t *testing.T) (kinds []string) {
	row := regexp.MustCompile(`(?m)^func \((?:\w+ )?\*?(\w+)\) promises\(\)`)
	files, err := filepath.Glob("../syntax/*.go")
	require.NoError(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		for _, m := range row.FindAllSubmatch(text, -1) {
			kinds = append(kinds, string(m[1]))
		}
	}
	return kinds
}
