package ingestrules

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

const secret = "ann@example.com"

// outcome returns what a drop rule and a mask with one search do to an entry that has the secret.
func outcome(t *testing.T, search string, stream map[string]string, e wire.PushEntry) (dropped, masked bool) {
	t.Helper()
	stream["app"] = "a"
	apply := func(r Rule) (line string, kept bool) {
		var s Stream
		s.Bind(searching(t, r, search), "fake", labels.FromMap(stream), 1, pushedMetadata{})
		defer s.Release()
		entries := []wire.PushEntry{e}
		_, kept = s.Apply(entries, 0)
		return string(entries[0].Line), kept
	}
	_, kept := apply(Rule{Action: Drop})
	line, _ := apply(Rule{Action: Mask, Detect: []string{"email"}})
	return !kept, !strings.Contains(line, secret)
}

// drawnSearch is a search whose terms all have different names, so that each name can be read by itself.
type drawnSearch struct {
	text  string
	holds func(reading map[string]string) bool
}

func drawSearch(r *rand.Rand, names []string) (s drawnSearch) {
	if name := names[0]; len(names) == 1 {
		tests := []struct{ text, values string }{
			{":10", "10"}, {":2*", "20"}, {">15", "20 30"}, {":(10 OR 30)", "10 30"}, {":*", "10 20 30"},
		}
		test := tests[r.IntN(len(tests))]
		s.text = name + test.text
		s.holds = func(m map[string]string) bool { return slices.Contains(strings.Fields(test.values), m[name]) }
	} else {
		cut, or := 1+r.IntN(len(names)-1), r.IntN(2) == 0
		a, b := drawSearch(r, names[:cut]), drawSearch(r, names[cut:])
		s.text = "(" + a.text + map[bool]string{true: " OR ", false: " "}[or] + b.text + ")"
		s.holds = func(m map[string]string) bool { return a.holds(m) && b.holds(m) || or && (a.holds(m) || b.holds(m)) }
	}
	if r.IntN(3) > 0 {
		return s
	}
	positive := s.holds
	return drawnSearch{"-" + s.text, func(m map[string]string) bool { return !positive(m) }}
}

// verdictsOf returns the verdict of a search for each way to take one value of each name.
func verdictsOf(s drawnSearch, names []string, values map[string][]string, reading map[string]string) (out []bool) {
	if len(names) == 0 {
		return []bool{s.holds(reading)}
	}
	name := names[0]
	if values[name] == nil {
		return verdictsOf(s, names[1:], values, reading)
	}
	for _, reading[name] = range values[name] {
		out = append(out, verdictsOf(s, names[1:], values, reading)...)
	}
	return out
}

func TestMasksNeedOneReadingAndDropsAll(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	undecided := 0
	for range testshort.Rounds(5000) {
		names := []string{"host", "namespace", "stream", "pid", "service_name"}
		r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
		names = names[:1+r.IntN(3)]

		stream, fields, values := map[string]string{}, map[string]string{"user": secret}, map[string][]string{}
		wrapper := map[string]string{}
		var e wire.PushEntry
		logfmt := "user=" + secret
		for _, name := range names {
			for place := range 4 {
				// Each stream has service_name.
				if r.IntN(2) == 0 && (place > 0 || name != "service_name") {
					continue
				}
				value := fmt.Sprint(10 + 10*r.IntN(3))
				values[name] = append(values[name], value)
				switch place {
				case 0:
					stream[name] = value
				case 1:
					e.Metadata = append(e.Metadata, model.Pair{Name: name, Value: value})
				case 2:
					wrapper[name] = value
				default:
					fields[name] = value
					logfmt += " " + name + "=" + value
				}
			}
		}
		object, err := json.Marshal(fields)
		require.NoError(t, err)
		e.Line = [][]byte{object, []byte(logfmt), []byte("signed in: " + logfmt)}[r.IntN(3)]
		if len(wrapper) > 0 {
			wrapper["log"] = string(e.Line)
			e.Line, err = json.Marshal(wrapper)
			require.NoError(t, err)
		}

		search := drawSearch(r, names)
		verdicts := verdictsOf(search, names, values, map[string]string{})
		dropped, masked := outcome(t, search.text, stream, e)
		about := fmt.Sprintf("%s in %v %v %s", search.text, stream, e.Metadata, e.Line)
		require.Equal(t, !slices.Contains(verdicts, false), dropped, about)
		require.Equal(t, slices.Contains(verdicts, true), masked, about)
		if masked && !dropped {
			undecided++
		}
	}
	require.Positive(t, undecided)
}

func TestLevelAndServiceAreNeverUndecided(t *testing.T) {
	e := wire.PushEntry{Line: []byte("level=info service=cart user=" + secret)}
	for search, want := range map[string]bool{
		"level:debug": true, "-level:debug": false, "service:shop": true, "service:cart": true, "-service:cart": false,
	} {
		dropped, masked := outcome(t, search, map[string]string{"level": "debug", "service_name": "shop"}, e)
		assert.Equal(t, [2]bool{want, want}, [2]bool{dropped, masked}, search)
	}
}

func TestLabelCalledServiceCostsNoSecretAndNoLine(t *testing.T) {
	e := wire.PushEntry{Line: []byte("service=cart user=" + secret)}
	for search, want := range map[string][2]bool{
		"service:shop":  {true, true},
		"service:cart":  {false, true},
		"-service:cart": {false, true},
		"service:mail":  {false, false},
	} {
		dropped, masked := outcome(t, search, map[string]string{"service": "shop", "service_name": "shop"}, e)
		assert.Equal(t, want, [2]bool{dropped, masked}, search)
	}
}

func TestWordsOfRulesSkipTheStream(t *testing.T) {
	set := searching(t, Rule{Action: Drop}, "err")
	assert.NotEmpty(t, stored(set, "served", model.Pair{Name: "log.iostream", Value: "stderr"}))
	assert.Empty(t, stored(set, "served", model.Pair{Name: "log.iostream", Value: "errands"}))
}

func TestWordOfACarrierIsUndecided(t *testing.T) {
	e := wire.PushEntry{Line: []byte("panic for " + secret), Metadata: []model.Pair{{Name: "stream", Value: "stderr"}}}
	for search, want := range map[string][2]bool{
		"stderr":                {false, true},
		"-stderr":               {false, true},
		"-(err OR timeout)":     {false, true},
		"-(-err -timeout)":      {false, true},
		"panic OR stderr":       {true, true},
		"timeout stderr":        {false, false},
		"stream:stderr":         {true, true},
		"-stream:stderr":        {false, false},
		"-stdout -stream:other": {true, true},
	} {
		dropped, masked := outcome(t, search, map[string]string{}, e)
		assert.Equal(t, want, [2]bool{dropped, masked}, search)
	}
}

func TestHostOfAPushedFileIsUndecided(t *testing.T) {
	for selector, want := range map[string][2]bool{
		`host="web-1"`:        {false, true},
		`host!="web-1"`:       {false, true},
		`host="web-2"`:        {false, false},
		`host!="web-2"`:       {true, true},
		`pushed_from="web-1"`: {true, true},
	} {
		var got [2]bool
		for i, r := range []Rule{{Action: Drop}, {Action: Mask, Detect: []string{"email"}}} {
			r.Name, r.Match = "hosts", `{app="a", `+selector+`}`
			set, mistakes := Compile([]Rule{r})
			require.Empty(t, mistakes)
			got[i] = set.rules[0].selects("fake", labels.FromStrings("app", "a", "pushed_from", "web-1"))
		}
		assert.Equal(t, want, got, selector)
	}
}

func TestMaskAppliesUnderTheApparentLevel(t *testing.T) {
	for _, test := range []struct {
		line, level string
		masked      bool
	}{
		{"01-09 20:47 shop.cart  DEBUG    sent to ", "unknown", true},
		{"01-09 20:47 shop.cart  sent to ", "unknown", false},
		{"shop.cart : DEBUG    sent to ", "info", true},
		{"ERROR cannot send the debug dump to ", "error", false},
	} {
		level := []model.Pair{{Name: "detected_level", Value: test.level}}
		e := wire.PushEntry{Line: []byte(test.line + secret), Metadata: level}
		dropped, masked := outcome(t, "level:debug", map[string]string{}, e)
		assert.Equal(t, [2]bool{false, test.masked}, [2]bool{dropped, masked}, test.line)
	}
}
