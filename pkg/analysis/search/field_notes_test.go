package search

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// notes runs a search with its lookups.
func (s *store) notes(text string) []string {
	s.t.Helper()
	advice := s.parse(text).NewAdvice()
	q, err := s.parse(text).Resolve(s.ctx, s.querier, s.interval, advice)
	require.NoError(s.t, err, text)
	_, err = q.Run(s.ctx, s.querier, Request{Interval: s.interval}, advice)
	require.NoError(s.t, err, text)
	q.Advise(s.ctx, s.querier, s.interval, advice)
	return advice.Notes
}

func TestMissingFieldGetsANoteInEachPlace(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("api"), "user=7 n=7")
	for _, text := range []string{
		"* | top F", "* | sort F", "* | histogram F", "* | stats sum(F)", "* | stats count(F)",
		"* | stats count_uniq(F)", "F:in(* | fields n)", "-F:in(* | fields n)", "n:in(* | fields F)",
		"*:in(* | fields n, F)", "* | stats share(F:in(* | fields n))",
	} {
		notes := s.notes(strings.ReplaceAll(text, "F", "usr"))
		assert.Contains(t, notes, `None of these lines has the field "usr".`, text)
		assert.NotContains(t, strings.Join(s.notes(strings.ReplaceAll(text, "F", "user")), ""), "None", text)
	}
}

func TestNotesOnMisreadFields(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("docker"), `{"service":"cart"}`)
	s.add(serviceStream("ecs"), `{"service":{"name":"cart"}}`)
	s.add(serviceStream("otlp"), "paid", "service", "cart")
	s.add(serviceStream("same"), `service=same size=0 duration=0`)
	s.add(serviceStream("same"), `service=same size=2MB duration=2s`)
	s.add(serviceStream("text"), `INFO size=2 MB, files=3 in all`)
	s.add(serviceStream("unit", "duration_unit", "hours"), `duration=2`)
	s.add(serviceStream("field", "duration_field", "D"), `duration=2`)
	s.add(serviceStream("step"), `method=GET path=/ status=200 db_duration_ms=2`)
	s.add(serviceStream("zap"), `{"level":"info","ts":1.5,"responseTime":12.5}`)
	s.add(serviceStream("logfmt"), `level=info duration=2.5 s`)

	for text, want := range map[string]string{
		"docker | top service":   "Write service_extracted",
		"otlp | top service":     "Write service_extracted",
		"ecs | top service.name": "Write service.name_extracted",
		"text | stats sum(size)": `as in "2 MB"`,
		"text size>1B":           `as in "2 MB"`,
		"unit | sort duration":   "An invalid duration unit is ignored in unit (duration_unit=hours).",
		"field duration>1s":      "In field (duration_field=D), none of the newest lines",
		"zap duration>1s":        "zap (responseTime=12.5 as seconds)",
		"logfmt duration>1s":     `as in "2.5 s"`,

		"same | stats max(duration) as m | where m>500": "For milliseconds, write 500ms.",

		"step duration<1s": "In step (db_duration_ms=2), the duration may cover only one step",
	} {
		assert.Contains(t, strings.Join(s.notes("service_name:"+text), "\n"), want, text)
	}
	assert.Contains(t, s.cells("* | top service_extracted"), `["cart",2]`)
	assert.Contains(t, s.cells("* | top service.name_extracted"), `["cart",1]`)

	const unremarkable = "service:same | stats sum(size) as a, max(duration) as b by service"
	assert.Equal(t, `service,a/bytes,b/seconds [["same",2000000,2]]`, s.cells(unremarkable))
	assert.Empty(t, s.notes(unremarkable))
	assert.Empty(t, s.notes("service:text | stats sum(files)"))
}
