package durations

import (
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/ingestrules"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// probe is a question that each entry answers: a template function, a search, or the search of a drop rule.
type probe struct {
	// parser has the stages before the function or the search, if any.
	parser string
	// function is a template function. ownName in it stands for the name of the entry's first timing field.
	function string
	search   string
	drops    bool
}

const (
	ownName    = "NAME"
	bareNumber = `{{number "duration"}}`

	jsonParser    = `| json | drop __error__, __error_details__`
	logfmtParser  = `| logfmt`
	patternParser = `| pattern "<_> in <rt>"`
	// accessParser cuts the end of Apache's line into the label duration.
	accessParser = "| pattern `<_>\"probe\" <duration>`"
)

// The answers other than the value of a function, which is in quotes unless it is a number.
const (
	none    = ""
	matched = "yes"
	// refused is the answer of a release that does not have the probe's syntax.
	refused = "refused"
)

var probes = []probe{
	// 0.12.0 stored these.
	{function: bareNumber},
	{function: `{{field "duration"}}`},
	{function: `{{request "duration"}}`},
	{function: `{{unit "duration"}}`},
	{function: `{{bucket "duration" 0 0.1 1 100 1000}}`},
	{function: `{{number "NAME"}}`},
	{search: "? duration:*"},
	{search: "? duration>1s"},
	{search: "? duration>2m"},
	{search: "? duration<100ms"},
	{search: "? -duration>1s"},
	{search: "? duration>500"},
	{search: "? duration>0.4"},
	{search: "? NAME>0.4"},
	{parser: jsonParser, function: bareNumber},
	{parser: jsonParser, search: "? duration>1s"},
	{parser: logfmtParser, function: bareNumber},
	{drops: true, search: "? duration<100ms"},
	{drops: true, search: "? -duration>=100ms"},
	{drops: true, search: "? duration>1s"},
	{drops: true, search: "? duration<500"},
	{drops: true, search: "? NAME<500"},

	// 0.13.0 added these.
	{function: `{{number "duration" "s"}}`},
	{function: `{{value "duration"}}`},
	{function: `{{timeunit "duration"}}`},
	{parser: jsonParser, function: `{{number "duration" "s" .}}`},
	{parser: jsonParser, function: `{{number "duration" .}}`},
	{parser: jsonParser, function: `{{number "NAME" .}}`},
	{parser: jsonParser, search: "+ duration>1s"},
	{parser: jsonParser, search: "+ duration>500"},
	{parser: logfmtParser, function: `{{number "duration" "s" .}}`},
	{parser: logfmtParser, function: `{{field "duration" .}}`},
	{parser: logfmtParser, search: "+ duration>1s"},
	{parser: logfmtParser + ` | line_format "{{.msg}}"`, function: `{{number "duration" "s" .}}`},
	{parser: patternParser, function: `{{number "rt" .}}`},
	{parser: patternParser, search: "+ rt>0.4"},
	{parser: accessParser, function: `{{number "duration" "s" .}}`},
}

func (p probe) String() string {
	text := p.function + p.search
	if p.drops {
		text = "drop " + text
	}
	return strings.TrimSpace(p.parser + " " + text)
}

// stages returns the LogQL of the probe for the entries whose first timing field has a name.
func (p probe) stages(name string) string {
	stage := "| __search__=~" + strconv.Quote(p.search)
	if p.function != "" {
		stage = "| label_format answer=" + strconv.Quote(p.function)
	}
	return p.parser + " " + strings.ReplaceAll(stage, ownName, name)
}

// answerOf returns the answer for an entry that a query has returned with some labels.
func (p probe) answerOf(label func(name string) string) string {
	value := label("answer")
	_, err := strconv.ParseFloat(value, 64)
	switch {
	case p.function == "":
		return matched
	case value == "" || err == nil:
		return value
	}
	return strconv.Quote(value)
}

// answers has a row for each entry, and in it an answer for each probe.
type answers [][]string

func newAnswers(entries []*entry) answers {
	rows := make(answers, len(entries))
	for i := range rows {
		rows[i] = make([]string, len(probes))
	}
	return rows
}

// presentAnswers runs the probes on today's code, without a store.
func presentAnswers(t *testing.T, entries []*entry) answers {
	rows := newAnswers(entries)
	byStream := map[string][]int{}
	pushed := make([]wire.PushEntry, len(entries))
	for i, e := range entries {
		line, metadata := e.written()
		pushed[i] = wire.PushEntry{Line: []byte(line), Metadata: metadata}
		key := labels.FromMap(e.stream()).String()
		byStream[key] = append(byStream[key], i)
	}
	for column, p := range probes {
		byQuery := map[string]compiled{}
		for _, indexes := range byStream {
			stream := labels.FromMap(entries[indexes[0]].stream())
			query := `{service_name="shop"}` + p.stages(stream.Get("name"))
			if byQuery[query] == nil {
				byQuery[query] = p.compile(t, query)
			}
			answer := byQuery[query](stream)
			for _, i := range indexes {
				rows[i][column] = answer(pushed[i])
			}
		}
	}
	return rows
}

// compiled is a probe that is ready to run. It returns the function that answers for the entries of a stream.
type compiled func(stream labels.Labels) func(wire.PushEntry) string

func (p probe) compile(t *testing.T, query string) compiled {
	if p.drops {
		return compileDrop(t, query)
	}
	parsed, err := syntax.ParseLog(query)
	require.NoError(t, err, query)
	built, err := pipeline.Build(parsed.Stages)
	require.NoError(t, err, query)
	return func(stream labels.Labels) func(wire.PushEntry) string {
		stages := built.ForStream(stream)
		return func(e wire.PushEntry) string {
			_, result, kept := stages.Process(0, e.Line, e.Metadata)
			if !kept {
				return none
			}
			return p.answerOf(result.Labels.Get)
		}
	}
}

func compileDrop(t *testing.T, match string) compiled {
	set, mistakes := ingestrules.Compile([]ingestrules.Rule{{Name: "probe", Match: match, Action: ingestrules.Drop}})
	require.Empty(t, mistakes, match)
	return func(stream labels.Labels) func(wire.PushEntry) string {
		rules := new(ingestrules.Stream)
		rules.Bind(set, "fake", stream, 1, pushedMetadata{})
		t.Cleanup(rules.Release)
		return func(e wire.PushEntry) string {
			if _, kept := rules.Apply([]wire.PushEntry{e}, 0); kept {
				return none
			}
			return matched
		}
	}
}

// pushedMetadata adds nothing to the metadata of an entry, because no probe reads the level.
type pushedMetadata struct{}

func (pushedMetadata) Complete(e *wire.PushEntry) []model.Pair { return e.Metadata }
