package search

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/engine"
)

// TestSlowLinesOfEachFormat gives each format a service with one slow line among fast ones.
func TestSlowLinesOfEachFormat(t *testing.T) {
	const request = `"method":"GET","url":"/cart","status":200`
	formats := map[string]string{
		"pino":     `{` + request + `,"db_duration_ms":3,"responseTime":%d}`,
		"winston":  `{"message":"HTTP GET /cart","meta":{` + request + `,"responseTime":%d}}`,
		"traefik":  `{"DownstreamStatus":200,"Duration":%d000000,"RequestMethod":"GET","RequestPath":"/cart"}`,
		"ecs":      `{"ecs.version":"1.2.0","event.duration":%d000000}`,
		"echo":     `{` + request + `,"latency":%[1]d000000,"latency_human":"%[1]dms"}`,
		"job":      `{"msg":"done","elapsed_ms":%d}`,
		"logfmt":   `msg=done took=%dms`,
		"text":     `INFO GET /cart 200 responseTime=%d`,
		"rails":    `I, [2026-03-14T08:00:00.3 #7]  INFO -- : Completed 200 OK in %dms (Views: 0.5ms)`,
		"postgres": `2026-03-14 08:00:00.243 UTC [7] LOG:  duration: %d.7 ms  statement: UPDATE t SET duration=9500`,
		"csvlog":   `2026-03-14 08:00:00.243 UTC,"shop",7,LOG,00000,"duration: %d.7 ms  statement: SELECT 1",,,"psql"`,
		"jsonlog":  `{"error_severity":"LOG","message":"duration: %d.7 ms  statement: SELECT 1"}`,
		"fastify":  `{"res":{"statusCode":200},"responseTime":%d.25,"msg":"request completed"}`,
		"nginx":    `{` + request + `,"response_time":1.75,"upstream_ms_duration":"%dms"}`,
		"nanos":    `{` + request + `,"latency":90000,"handler_duration_ms":%d}`,
		"metadata": "",
	}
	for storage, options := range storages {
		s := newStore(t, options)
		var want []int
		for name, format := range formats {
			for i, ms := range []int{20, 21, 1801, 22} {
				if i == 2 {
					want = append(want, int(s.entries))
				}
				if format == "" {
					s.add(serviceStream(name), "done", "responseTime", fmt.Sprint(ms))
				} else {
					s.add(serviceStream(name), fmt.Sprintf(format, ms))
				}
			}
		}
		// The column of the field must not hide the other names in its block.
		s.add(serviceStream("job"), `{"duration":"3ms"}`)
		for _, line := range []string{
			`{"video_duration":5400}`, `{"max_duration":"5s"}`, `{"request_time":1773756310}`, `{"latency":13000000}`,
			`{"steps":[{"took":"5s"}]}`, `INFO lease duration: 15 s`, `INFO Sent 200 letters in 3s`,
			`{"msg":"done","took":10043}`, `{"msg":"done","request_time":50}`,
			`{"time":"2026-03-14T08:00:00Z","level":"INFO",` + request + `,"latency":90000}`,
		} {
			s.add(serviceStream("other"), line)
		}

		// Later rounds may be answered from the cache of columns.
		for range 3 {
			require.Equal(t, want, s.find(s.translate("duration>1s").LogQL), storage)
		}
		require.Equal(t, 3*len(formats)+1, s.count(s.translate("duration<1s").LogQL), storage)
	}
}

func TestNotesNameOmittedServices(t *testing.T) {
	s := newStore(t, inBucket)
	for name, line := range map[string]string{
		"caddy":   `{"request":{"method":"GET","uri":"/"},"status":200,"duration":2.023}`,
		"slog":    `{"msg":"served","latency":2023000000}`,
		"store":   `msg=saved db_duration=2s`,
		"uvicorn": `INFO:     10.0.0.7:5123 - "GET /cart HTTP/1.1" 200 OK`,
		"batch":   `finished the import in 2.5 seconds`,
		"pino":    `{"responseTime":2023}`,
		"mail":    `sent`,
		"echo":    `{"method":"GET","uri":"/","status":200,"latency":45000}`,
		"lograge": `method=GET path=/cart status=200 duration=90.72`,
		"redis":   `7:M 14 Mar 2026 08:00:00.243 * 100 changes in 300 seconds. Saving...`,
	} {
		s.add(serviceStream(name), line)
	}
	// The newest lines of all are those of a service that needs no note.
	for range 2 * sampleLines {
		s.add(serviceStream("proxy"), `GET /cart 200 2.023`)
	}

	require.Equal(t, []string{
		"The guessed unit of durations looks wrong in caddy (duration=2.023 as milliseconds), " +
			"echo (latency=45000 as milliseconds). " +
			"Durations of an unknown unit are skipped in slog (latency=2023000000). " +
			"The unit of durations is guessed in lograge (duration=90.72 as milliseconds), " +
			"pino (responseTime=2023 as milliseconds). " +
			"In store (db_duration=2s), a field is not used as the duration, because it may measure something else. " +
			"No duration is recognised in the newest lines of batch, uvicorn. " +
			"To state both, search one service and add " +
			`| label_format duration_field="NAME", duration_unit="UNIT" (ns, us, ms or s).`,
	}, s.advise("* | where duration>1s").Notes)
	require.Empty(t, s.advise("service:proxy duration>1s").Notes)
	require.Equal(t, []string{
		"The unit of durations is guessed in pino (responseTime=2023 as milliseconds). To state the unit, add " +
			`| label_format duration_unit="UNIT" (ns, us, ms or s), and compare after it, as in | where duration>1s.`,
	}, s.advise("service:pino duration>1s").Notes)
	for _, pipe := range []string{"sort duration", "histogram duration", "stats p95(duration), max(duration)"} {
		require.Contains(t, s.notes("* | "+pipe), s.advise("* | where duration>1s").Notes[0], pipe)
	}
}

func TestNotesCheckTheServicesOfTheSearch(t *testing.T) {
	s := newStore(t, inBucket)
	for i := range maxServices + 10 {
		s.add(serviceStream(fmt.Sprint("app", 100+i)), `{"method":"GET","uri":"/","status":200,"duration":2.023}`)
	}
	require.Contains(t, strings.Join(s.advise("duration>1s").Notes, "\n"), "only 50 of the 60 services")
	notes := strings.Join(s.advise("service:app159 duration>1s").Notes, "\n")
	require.Contains(t, notes, "app159 (duration=2.023 as milliseconds)")
	require.NotContains(t, notes, "of the 60 services")
}

func TestRequestInMetadataComesBeforeAnInferredDuration(t *testing.T) {
	request := []string{"http_request_method", "GET", "http_response_status_code", "200", logline.ServedDuration, "2.5"}
	for storage, options := range storages {
		s := newStore(t, options)
		s.add(serviceStream("api"), "cache lookup took=1ms", request...)
		s.add(serviceStream("api"), "msg=lookup duration=1ms", request...)
		s.add(serviceStream("nginx"), `{"method":"GET","uri":"/","status":200,"request_time":2.001,"rt":0.021}`)
		for range 3 {
			require.Equal(t, []int{0, 2}, s.find(s.translate("duration>1s").LogQL), storage)
			require.Equal(t, 2, s.count(s.translate("duration>1s").LogQL), storage)
		}
	}
}

// TestUnitsBesideColumns has equal lines in several streams, and bare numbers in the stored column of the field.
func TestUnitsBesideColumns(t *testing.T) {
	for storage, options := range storages {
		s := newStore(t, options)
		for i := range 80 {
			line := fmt.Sprintf(`{"duration":%d,"D":%d}`, []int{0, 2, 2500, 3}[i%4], i%2*3000)
			s.add(serviceStream("assumed"), line)
			s.add(serviceStream("field", "duration_field", "D"), line)
			s.add(serviceStream("label", "duration_unit", "s"), line)
			s.add(serviceStream("metadata"), line, "duration_unit", []string{"s", "us"}[i/4%2])
			s.add(serviceStream("slog"), fmt.Sprintf(`{"time":"t","level":"INFO","duration":%d}`, i%4*6e8))
			s.add(serviceStream("twin"), fmt.Sprintf(`duration=%d.5 request_time=%[1]d.500`, i%2))
			s.add(serviceStream("zap"), fmt.Sprintf(`{"level":"info","ts":1.5,"duration":%d.5}`, i%2))
		}
		for range 4 {
			require.Equal(t, `service,n,m/seconds [["assumed",20,2.5],["field",40,3],["label",60,2500],`+
				`["metadata",30,2500],["slog",40,1.8],["twin",40,1.5],["zap",40,1.5]]`,
				s.cells("* | stats count() if (duration>1s) as n, max(duration) as m by service"), storage)
			require.Equal(t, 270, s.count(s.translate("duration>1s").LogQL), storage)
		}
	}
}

func TestStoredQueriesKeepTheirNumbers(t *testing.T) {
	s := newStore(t, inBucket)
	s.add(serviceStream("pino"), `{"responseTime":900}`)
	s.add(serviceStream("slog"), `{"time":"t","level":"INFO","duration":5000000}`)
	s.add(serviceStream("slog"), `{"time":"t","level":"INFO","duration":0}`)
	s.add(serviceStream("slog"), `{"time":"t","level":"INFO","latency":7000000}`)
	s.add(serviceStream("stated", "duration_unit", "us"), `duration=2500`)
	s.add(serviceStream("text"), `INFO done duration=2ms`)
	s.add(serviceStream("text"), `INFO running elapsed=40m`)
	s.add(serviceStream("zap"), `{"level":"info","ts":1.5,"duration":2.5}`)

	highest := func(function, unwrap string) (values []float64) {
		query := fmt.Sprintf("sort(max_over_time({service_name=~`.+`} | label_format n=`{{%s \"duration\"}}` | "+
			"unwrap %s | __error__=`` [1h]) by (service_name) > 0)", function, unwrap)
		for _, series := range s.instant(query).Value.(engine.Vector) {
			values = append(values, series.Points[0].V)
		}
		return values
	}
	require.Equal(t, []float64{2.5, 900, 2400, 2500, 5000000}, highest("number", "n"))
	require.Equal(t, []float64{0.002}, highest("field", "duration(n)"))
	require.Equal(t, 0, s.count(s.translate("service:zap duration>3").LogQL))
	require.Equal(t, 1, s.count(s.translate("service:stated duration>2000").LogQL))

	require.Equal(t, "m/milliseconds [[900]]", s.cells("service:pino | stats max(duration) as m | where m>0.5s"))
	require.Equal(t, "m/nanoseconds [[7000000]]", s.cells("service:slog | stats max(duration) as m | where m<1s"))
	require.Equal(t, `duration,count [["900",1]]`, s.cells("service:pino | top duration"))
}

// TestRequestsKeepTheirFormerNumber has requests whose duration would be mistaken for milliseconds.
func TestRequestsKeepTheirFormerNumber(t *testing.T) {
	const request = `"method":"GET","url":"/","status":200`
	for fields, want := range map[string]float64{
		request + `,"response_time":2.150,"upstream_response_time":"2.150"`:              2.15,
		`"time":"t","level":"INFO",` + request + `,"latency":5000000,"db_duration_ms":3`: 0.003,
		request + `,"request_processing_time":0.5,"target_processing_time":2.5`:          0.5,
	} {
		s := newStore(t, inBucket)
		s.add(serviceStream("web"), "{"+fields+"}")
		for range 3 {
			got := s.instant("max_over_time({service_name=`web`} | label_format n=`{{number \"duration\"}}` | " +
				"unwrap n [1h]) by ()").Value.(engine.Vector)
			require.Len(t, got, 1, fields)
			require.InDelta(t, want, got[0].Points[0].V, 0, fields)
		}
	}
}
