package audit

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"logstore/internal/testshort"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
)

// leveled has three days of services that write their levels as a field, and as a label in the streams of NAME-label.
// Each has the levels of its first list until five hours before the end, and then those of its second.
func leveled(t *testing.T) *store {
	s := newStore(t, inBucket)
	for service, levels := range map[string][2]string{
		"loud":    {"INFO ERROR", "INFO ERROR"},
		"changed": {"info error", "INFO ERROR"},
		"short":   {"INF ERROR", "INF ERR"},
		"pino":    {"info error", "30 50"},
		"numbers": {"30", "30"},
		"title":   {"info", "Information"},
		"calm":    {"info error", "info warn"},
		"mixed":   {"info error INFO ERROR", "info INFO ERROR"},
		"mended":  {"INFO ERROR", "info"},
		"zap":     {"info panic", "info panic"},
		"mysql":   {"Note Warning", "Note Warning"},
		"fleet":   {"info INFO ERROR", "info INFO ERROR"},
		"crashed": {"error", "-"},
		"lost":    {"info", "-"},
		"trouble": {"- error", "-"},
	} {
		for i := range 3 * 24 * 6 {
			age := time.Duration(i+1) * 10 * time.Minute
			words := strings.Fields(choose(age > 5*time.Hour, levels[0], levels[1]))
			level := strings.Trim(words[i%len(words)], "-")
			entry := model.Entry{Timestamp: s.interval.End - int64(age), Line: "sync done, error count 0"}
			if level == "" {
				s.source.Add(serviceStream(service+"-label"), entry)
			} else {
				s.source.Add(serviceStream(service+"-label", "level", level), entry)
			}
			line := fmt.Sprintf(`{"level":%q,"result":"SUCCESS","msg":"error count 0"}`, level)
			s.addAt(entry.Timestamp, service, line)
		}
	}
	return s
}

func TestAuditOfLevels(t *testing.T) {
	testshort.Skip(t)
	s := leveled(t)
	check := func(expr, want string) {
		got := s.audit(expr)
		assert.Empty(t, got.Unchecked, expr)
		if want == "" {
			assert.Empty(t, got.Warnings, expr)
		} else {
			assert.Regexp(t, want, got.Warnings, expr)
		}
	}
	for _, c := range []struct{ service, wanted, meant string }{
		{"loud", "error", "ERROR"},
		{"loud", "fatal", "FATAL"},
		{"changed", "error", "ERROR"},
		{"short", "ERROR", "ERR"},
		{"pino", "error", "50"},
		{"numbers", "error", "50"},
		{"title", "error", "Error"},
		{"calm", "50", "error"},
		{"calm", "error", ""},
		{"calm", "fatal", ""},
		{"loud", "FATAL", ""},
		{"numbers", "50", ""},
		{"mixed", "error", ""},
		{"mixed", "fatal", ""},
		{"mended", "fatal", ""},
		{"zap", "fatal", ""},
		{"mysql", "ERROR", ""},
		{"mysql", "WARNING", "Warning"},
	} {
		want := choose(c.meant == "", "", fmt.Sprintf(`Did you mean level=%q`, c.meant))
		check(fmt.Sprintf(`@%s | json | level=%q`, c.service, c.wanted), want)
		check(fmt.Sprintf(`@%s | json | level=~"%s|none"`, c.service, c.wanted), want)
		check(fmt.Sprintf(`{service_name="%s-label",level=%q}`, c.service, c.wanted), want)
	}
	for _, expr := range []string{
		`@loud | json | level!="info" | level="FATAL"`,
		`@loud | json | level!~"info|debug" | msg="x"`,
		`@loud | json | level=~"(?i)fatal"`,
		`@loud | json | level="fatal" or level="FATAL"`,
		`@loud | json | result="error"`,
		`@loud | json | label_format level="{{lower .level}}" | level="fatal"`,
		`@fleet | json | level="error"`,
		`@mended | json | level="error"`,
		`@loud |= "fatal"`,
		`@mended |= "ERROR"`,
		`@mixed |= "ERROR"`,
		`@loud != "INFO" != "error"`,
		`@loud |~ "(?i)error"`,
		`@loud |= "error connecting"`,
		`@changed |= "error"`,
		`@trouble-label |= "FATAL"`,
		`@lost |= "ERROR"`,
		`{service_name="trouble-label",level="error"}`,
		`{service_name="crashed-label",level="error"}`,
		`@numbers | json code="level" | code="info"`,
	} {
		check(expr, "")
	}
	check(`{service_name="lost-label",level="error"}`, "all lines had the label level until")
}

func TestAuditOfTwoRareSpellings(t *testing.T) {
	s := newStore(t, inBucket)
	for hours := range 160 {
		level := cmp.Or(map[int]string{72: "warn", 24: "warning"}[hours], "info")
		s.addAt(s.interval.End-int64(hours)*int64(time.Hour)-1, "app", fmt.Sprintf(`{"level":%q}`, level))
	}
	assert.Empty(t, s.audit(`@app | json | level="warn"`).Warnings)
	assert.Regexp(t, `Did you mean level="warn`, s.audit(`@app | json | level="WARN"`).Warnings)
}

func TestAuditOfARareLabel(t *testing.T) {
	testshort.Skip(t)
	s := newStore(t, inBucket)
	for service, end := range map[string]time.Duration{"dead": 48 * time.Hour, "calm": 0} {
		add := func(age time.Duration, kind string) {
			entry := model.Entry{Timestamp: s.interval.End - int64(age), Line: "x"}
			s.source.Add(serviceStream(service, "part", service, "kind", kind, "cause", kind), entry)
		}
		for age := 160 * time.Hour; age > end; age -= 20 * time.Minute {
			add(age, "view")
		}
		add(150*time.Hour, "crash")
		add(70*time.Hour, "crash")
	}
	for _, selector := range []string{
		`{service_name="%s",kind="crash"}`, `{part="%s",kind="crash"}`,
		`{service_name="%s",kind="crash",cause="crash"}`,
	} {
		assert.Regexp(t, `="dead"} has had no lines since`, s.audit(fmt.Sprintf(selector, "dead")).Warnings, selector)
		assert.Empty(t, s.audit(fmt.Sprintf(selector, "calm")).Warnings, selector)
	}
}

func TestSilenceThatBreaksAHabit(t *testing.T) {
	// days has a letter for each day with lines. They come at each step between two hours.
	for _, c := range []struct {
		days             string
		from, to, step   float64
		spared, reported time.Duration
	}{
		{"xxxxx", 8, 18, 0.2, 64, 72},
		{"xx", 8, 18, 0.2, 64, 72},
		{"xx", 2, 21, 0.2, 15, 16},
		{"xxxxx", 6, 23, 0.2, 57, 66},
		{"xxxxx", 2, 2.1, 1, 73, 96},
		{"xxxxxx", 6, 23, 0.2, 33, 40},
		{"xxxxxxxx", 6, 23, 0.2, 20, 24},
		{"x..xxxxx", 8, 18, 0.2, 88, 96},
		{"xxxxx", 0, 24, 6, 17, 19},
		{"xxxxx", 0, 24, 0.2, 0, 1},
	} {
		var counts []engine.Point
		for day, letter := range c.days {
			for hour := c.from; hour < c.to && letter == 'x'; hour += c.step {
				counts = append(counts, engine.Point{T: int64((24*float64(day) + hour) * 3600e3), V: 1})
			}
		}
		assert.False(t, habitOf(counts).isBrokenBy(int64(c.spared*time.Hour)), c)
		assert.True(t, habitOf(counts).isBrokenBy(int64(c.reported*time.Hour)), c)
	}
}
