package search

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

const (
	apacheLine = `192.0.2.7 - - [14/Mar/2026:08:00:00 +0000] "GET /a HTTP/1.1" 200 5000000`
	slogLine   = `{"time":"t","level":"INFO","method":"GET","path":"%s","status":200,"duration":%d}`
)

func timedLine(r *rand.Rand, format int) string {
	of := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	value := func() string { return of("0", "2", "2.5", "900", "2500", "61000", "2500000000") }
	name, other := of("duration", "duration", "latency", "D"), of("took_ms", "db_duration_ms", "request_time", "n")
	switch format {
	case 0:
		head := of(``, `"time":"t","level":"INFO",`, `"level":"info","ts":1.5,`) +
			of(``, `"method":"GET","path":"/","status":200,`)
		return fmt.Sprintf(`{%s%q:%s,%q:%s}`, head, name, of(value(), value(), `"3s"`), other, value())
	case 1:
		return fmt.Sprintf(`%s=%s %s=%s`, name, value(), other, value())
	}
	return apacheLine + of("", ` "-" "curl"`) + of("", " "+value(), " "+value()+"\n", " took_ms="+value())
}

// TestStagesStateAsLabelsDo checks that a statement by a stage has the effect of the same labels on the stream, whether
// or not a parser copies the fields of the lines.
func TestStagesStateAsLabelsDo(t *testing.T) {
	r := rand.New(rand.NewPCG(seed(), 140))
	of := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	for _, storage := range []string{"columns", "chunks", "memory"} {
		options := storages[storage]
		for range testshort.Rounds(4) {
			unit, field := of("", "ns", "us", "s"), of("", "", "took_ms", "D", "duration")
			if field == "" {
				unit = cmp.Or(unit, "ms")
			}
			var stated, ops []string
			for _, label := range [][2]string{{"duration_unit", unit}, {"duration_field", field}} {
				if name, value := label[0], label[1]; value != "" {
					stated = append(stated, name, value)
					ops = append(ops, fmt.Sprintf("%s=%q", name, of(value, "{{print `"+value+"`}}")))
				}
			}
			stage := " | label_format " + strings.Join(ops, ", ")

			s := newStore(t, options)
			for i := range 120 {
				line := timedLine(r, i/40)
				s.add(serviceStream("plain"), line)
				s.add(serviceStream("stated", stated...), line)
				s.add(serviceStream("wrong", "duration_unit", "ms", "duration_field", "n"), line)
			}
			sources := []string{"service:plain" + stage, "service:plain | json" + stage, "service:stated | json"}
			if len(ops) == 2 {
				sources = append(sources, "service:wrong"+stage)
			}
			for _, pipes := range []string{
				"stats count() if (duration>1s) as n, count(duration) as timed, max(duration) as m, min(duration) as l",
				"where duration<=2.5s | stats count() as n", "histogram duration", "where duration>0.9s | top n",
			} {
				want := s.cells("service:stated | " + pipes)
				for range 3 { // Later rounds may be answered from the cache of columns.
					for _, source := range sources {
						require.Equal(t, want, s.cells(source+" | "+pipes), "%s: %s | %s", storage, source, pipes)
					}
				}
			}
			for _, logQL := range []string{
				"sum(count_over_time(%s | __search__=~`? duration>1s -absent` [1h]))",
				"max_over_time(%s | label_format v=`{{number \"duration\" \"s\"}}` | unwrap v [1h]) by ()",
			} {
				assert.Equal(t, s.instant(fmt.Sprintf(logQL, `{service_name="stated"}`)).Value,
					s.instant(fmt.Sprintf(logQL, `{service_name="plain"}`+stage)).Value, "%s: %s", storage, stage)
			}
		}
	}
}

func TestStagesThatNameTheDuration(t *testing.T) {
	for storage, options := range storages {
		s := newStore(t, options)
		s.add(serviceStream("video", "duration_field", "took_ms"), `{"duration":5400,"took_ms":12,"x":"7s"}`)
		s.add(serviceStream("text"), `rendered in 1500 us`)
		s.add(serviceStream("own"), `{"duration":3,"duration_unit":"s"}`)
		for source, seconds := range map[string]float64{
			`service:video | json`:                                                            0.012,
			`service:video | json duration`:                                                   0.012,
			`service:video | json duration="x"`:                                               7,
			`service:video | json | label_format duration="9s"`:                               9,
			`service:video | json | label_format duration_field="duration"`:                   5.4,
			`service:text | pattern "<_> in <duration> <duration_unit>"`:                      0.0015,
			`service:text | pattern "<_> in <t_ms> <_>" | label_format duration_field="t_ms"`: 1.5,
			`service:own | label_format duration_unit="s" | json | keep duration`:             3,
			`service:own | json`:                                                              0.003,
			`service:own | json duration_unit`:                                                3,
		} {
			pipes := fmt.Sprintf(" | stats max(duration) as m, count() if (duration:%vs) as n", seconds) +
				fmt.Sprintf(" | where m=%vs n=1", seconds)
			assert.Len(t, s.table(source+pipes).Rows, 1, "%s: %s", storage, source)
		}
		assert.Equal(t, `duration,count [["0.012s",1]]`, s.cells("service:video | json | top duration"), storage)
	}
}

func TestIntegerAtTheEndOfAnAccessLog(t *testing.T) {
	for end, want := range map[string]string{
		` "-" "curl" 1612372`: "1.612372", ` 20623` + "\r\n": "0.020623", ` "-" "curl 8" 1 1612372`: "1.612372",
		` "-" "curl" 7 rt=0.5`: "5e-7", ``: "null", ` "-" "curl"`: "null", ` "-" "curl 8"`: "null",
		` "-" "curl" 412 5000290`: "null", ` 7 "-"`: "null",
	} {
		s := newStore(t, inBucket)
		s.add(serviceStream("stated", "duration_unit", "us"), apacheLine+end)
		assert.Equal(t, "m/seconds [["+want+"]]", s.cells("* | stats max(duration) as m"), end)
	}
	s := newStore(t, inBucket)
	s.add(serviceStream("plain"), apacheLine+" 1612372")
	assert.Zero(t, s.count(s.translate("duration:*").LogQL))
}

func TestEachGuessIsNamed(t *testing.T) {
	const request = `"method":"GET","path":"/","status":200`
	const caddy = `{"level":"info","ts":1.5,"duration":2.5}`
	s := newStore(t, inBucket)
	s.add(serviceStream("slog"), fmt.Sprintf(slogLine, "/", 185000))
	s.add(serviceStream("gunicorn"), `{`+request+`,"request_time":"24000"}`)
	s.add(serviceStream("gateway"), `{`+request+`,"data":{"clientResponseTime":0,"timeTaken":2.4}}`)
	s.add(serviceStream("docker"), fmt.Sprintf(`{"log":%q}`, caddy))
	s.add(serviceStream("caddy"), caddy)
	s.add(serviceStream("nginx"), `{`+request+`,"request_time":0.024,"upstream_response_time":"0.020"}`)
	s.add(serviceStream("written"), `{"duration":"2ms","video_duration":5400,"db_duration_ms":1}`)
	s.add(serviceStream("stated", "duration_unit", "s"), caddy)

	for source, want := range map[string]string{
		"service:slog":     "slog (duration=185000 as nanoseconds)",
		"service:gunicorn": "gunicorn (request_time=24000 as seconds)",
		"service:gateway":  "gateway (data_clientResponseTime=0 beside data_timeTaken=2.4)",

		`service:docker | json | line_format "{{.log}}" | json`:   "docker (duration=2.5 as seconds)",
		`service:caddy | json | line_format "x" | keep duration`:  "caddy (duration=2.5 as seconds)",
		`service:caddy | label_format duration_unit="minutes"`:    "caddy (duration_unit=minutes)",
		`service:caddy | label_format duration_unit="s"`:          "",
		`service:stated | json | line_format "x" | keep duration`: "",

		`service:gateway | label_format duration_field="data.timeTaken", duration_unit="s"`: "",

		"service:(nginx OR written OR stated)": "",
	} {
		for _, pipes := range []string{" | stats max(duration)", " | where duration>=0s"} {
			if notes := s.notes(source + pipes); want == "" {
				assert.Empty(t, notes, source+pipes)
			} else if assert.Len(t, notes, 1, source+pipes) {
				assert.Contains(t, notes[0], want, source+pipes)
			}
		}
	}
}

func TestFieldInTwoUnitsGetsASuggestion(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("api"), fmt.Sprintf(slogLine, "/healthz", 61000))
	s.add(serviceStream("api"), fmt.Sprintf(slogLine, "/pay", 2500000000))
	for range sampleLines { // The newest durations have only one unit.
		s.add(serviceStream("api"), fmt.Sprintf(slogLine, "/cart", 11000000))
	}
	for range linesPerService {
		s.add(serviceStream("api"), "idle")
	}
	s.add(serviceStream("web"), `{"method":"GET","path":"/web","status":200,"responseTime":1200}`)

	for text, want := range map[string]string{
		"service:api duration>1s | top path":                                   `[["/pay",1]]`,
		" duration>1s | top path":                                              `[["/pay",1],["/web",1]]`,
		"duration>1s service:api duration<1h | top path":                       `[["/pay",1]]`,
		`{service_name="api"} | stats max(duration) as m by path | where m>1s`: `[["/pay",2.5]]`,
	} {
		advice := s.parse(text).NewAdvice()
		s.parse(text).Advise(s.ctx, s.querier, s.interval, advice)
		require.Len(t, advice.Notes, 1, text)
		assert.Contains(t, advice.Notes[0], "probably wrong", text)
		require.Len(t, advice.Suggestions, 2, text)
		assert.Contains(t, s.cells(advice.Suggestions[0]), " "+want, advice.Suggestions[0])
	}
}

func TestConvertedColumnRefusesABareBound(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("api"), `{"responseTime":900}`)
	s.add(serviceStream("job"), `{"duration_ms":40}`)

	for _, pipes := range []string{"stats max(duration) as m | where m>500", "histogram duration | where from>=0.5"} {
		_, _, err := s.piped(s.querier, "* | "+pipes)
		assert.ErrorContains(t, err, "needs a unit", pipes)
	}
	out, said, err := s.piped(s.querier, "* | stats max(duration) as m | where m>500ms | where m>0")
	require.NoError(t, err)
	assert.Len(t, out.Rows, 1)
	assert.Contains(t, said, "converted to seconds")

	out, said, err = s.piped(s.querier, "service:api | stats max(duration) as m | where m>500")
	require.NoError(t, err)
	assert.Len(t, out.Rows, 1)
	assert.Empty(t, said)
}

func TestWhiteSpaceAroundNumbers(t *testing.T) {
	for storage, options := range storages {
		s := newStore(t, options)
		s.add(serviceStream("text"), "rendered in 0.45\n")
		s.add(serviceStream("json"), `{"n":" 0.45\n","wait":"3m\r","responseTime":" 1200\n"}`)
		s.add(serviceStream("own"), `{"duration":"3m\r"}`)
		for range 3 {
			assert.Equal(t, "m [[0.45]]", s.cells(`service:text | pattern "<_> in <n>" | stats max(n) as m`), storage)
			assert.Equal(t, "m,w/seconds [[0.45,180]]", s.cells(`* | stats max(n) as m, max(wait) as w`), storage)
			assert.Equal(t, `n,count [[" 0.45\n",1]]`, s.cells(`service:json | top n`), storage)
			assert.Equal(t, []int{1}, s.find(s.translate("n:0.45 n>0.4 wait>2m").LogQL), storage)
			assert.Equal(t, 2, s.count(s.translate("duration>1s").LogQL), storage)
		}
	}
}

// TestWrittenUnitsAmongBareNumbersReadNoLines has the keys of slog, but no bare number that it would make nanoseconds.
func TestWrittenUnitsAmongBareNumbersReadNoLines(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range 120 {
		s.add(serviceStream("api"), `{"time":"t","level":"INFO","duration":`+choose(i%2 == 0, "12", `"3s"`)+"}")
	}
	query := s.translate("duration>1s").LogQL
	assert.Zero(t, s.instant("sum(count_over_time("+query+" [1h]))").Stats.BytesProcessed)
	assert.Equal(t, 60, s.count(query))
}

// TestSecondTimingFieldReadsNoLines requires that lines are read only where the second field shows another unit.
func TestSecondTimingFieldReadsNoLines(t *testing.T) {
	const request = `{"method":"GET","path":"/","status":200,"duration":%d,%s}`
	for other, equal := range map[string]string{
		`"db_duration_ms":7`:              "",
		`"upstream_response_time":"0.25"`: `"upstream_response_time":"3.000"`,
		`"elapsed_ms":7`:                  `"elapsed_ms":3000`,
		`"latency":"7ms"`:                 `"latency":"3s"`,
	} {
		s := newStore(t, inBucket)
		for i := range 120 {
			s.add(serviceStream("other"), fmt.Sprintf(request, 3+i%2*2000, other))
			if equal != "" {
				s.add(serviceStream("equal"), fmt.Sprintf(request, 3, choose(i%30 == 0, equal, other)))
			}
		}
		query := s.translate("service_name:other duration>1s").LogQL
		assert.Zero(t, s.instant("sum(count_over_time("+query+" [1h]))").Stats.BytesProcessed, other)
		assert.Equal(t, 60, s.count(query), other)
		if equal != "" {
			assert.Equal(t, "n [[4]]", s.cells("service_name:equal duration>1s | stats count() as n"), equal)
		}
	}
}
