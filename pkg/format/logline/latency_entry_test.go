package logline

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"

	"logstore/pkg/model"
)

var abbreviations = strings.NewReplacer(
	"REQ", `"method":"GET","path":"/a","status":200`,
	"ZAP", `"level":"info","ts":1773756310.2`,
	"SLOG", `"time":"2026-03-14T08:00:00Z","level":"INFO"`,
)

func describeLatency(stream labels.Labels, metadata []model.Pair, line string) string {
	l := new(Reader).Latency(stream, metadata, []byte(abbreviations.Replace(line)))
	if !l.HasLength() {
		return ""
	}
	return fmt.Sprint(l.length(), " ", []string{"", "assumed", "known", "written", "stated"}[l.Source])
}

func TestDefaultUnits(t *testing.T) {
	for pair := range slices.Chunk([]string{
		`{ZAP,"duration":2.5}`, "2.5s known",
		`{ZAP,"took":0.25}`, "250ms known",
		`{ZAP,"duration":25}`, "25ms assumed",
		`{ZAP,"took_ms":2.5}`, "2.5ms written",
		`{ZAP,"duration":2.5,"duration_ms":2.5}`, "2.5ms known",
		`{ZAP,"video_duration":2.5}`, "",
		`{"level":"info","duration":2.5,"ts":1}`, "2.5ms assumed",
		`2026-03-14T08:00:00Z stdout F {ZAP,"duration":2.5}`, "2.5s known",

		`{SLOG,"duration":99999}`, "1m39.999s assumed",
		`{SLOG,"duration":100000}`, "100µs known",
		`{SLOG,REQ,"latency":99999}`, "",
		`{SLOG,"latency":100000}`, "100µs known",
		`{SLOG,REQ,"request_time":5000000}`, "5ms known",
		`{SLOG,"duration_ms":100000}`, "1m40s written",

		`{"responseTime":999999}`, "16m39.999s assumed",
		`{"responseTime":1000000}`, "",
		`{"took_s":999999999}`, "277777h46m39s written",
		`{"took_s":1000000000}`, "",
		`{"http.server.request.duration":3600}`, "1h0m0s written",
		`{"http.server.request.duration":3601}`, "3.601s assumed",

		`{"request_time":"2.400","duration":2.4}`, "2.4s known",
		`{"request_time":"2.500","duration":2.4}`, "2.4ms assumed",
		`{"duration":5999999,"duration_ms":5}`, "5.999999ms known",
		`{"duration":6000000,"duration_ms":5}`, "1h40m0s assumed",

		`{REQ,"request_processing_time":0.001,"target_processing_time":2.4}`, "",
		`{REQ,"request_processing_time_ms":1,"target_processing_time_ms":2400}`, "2.4s written",
		`{REQ,"request_duration":0,"response_duration":2400}`, "2.4s assumed",
		`{REQ,"db_duration_ms":3,"view_duration_ms":40}`, "40ms written",
		`{REQ,"responseTime":40,"video_duration":5400}`, "40ms assumed",
		`{REQ,"request_duration":40,"session_duration":5400}`, "40ms assumed",
		`{REQ,"processing_time_ms":40,"session_duration_ms":5400}`, "40ms written",

		`--> GET /a 200 2,401ms 15b`, "2.401s written",
		`GET /a 200 2,401.5 ms`, "2.4015s written",
		`Completed 200 OK in 2,401ms`, "2.401s written",
		`{"took":"1,002,401ms"}`, "16m42.401s written",
		`{"took":"2,401s"}`, "",
		`{"took":"0,401ms"}`, "",
		`{"took":"2,40ms"}`, "",
		`INFO done duration=2 s, user=ann`, "2s written",
		`INFO done duration=2 s=1`, "2ms assumed",
		`{"duration":{"ms":12}}`, "12ms written",
	}, 2) {
		assert.Equal(t, pair[1], describeLatency(labels.EmptyLabels(), nil, pair[0]), pair[0])
	}
}

func TestStatedDurations(t *testing.T) {
	for c := range slices.Chunk([]string{
		"us", "", `{"duration":2500}`, "2.5ms stated",
		"ms", "", `{ZAP,"duration":2.5}`, "2.5ms stated",
		"s", "", `took_ms=2`, "2s stated",
		"s", "", `took=2`, "2s stated",
		"s", "", `took=2ms`, "2ms written",
		"s", "", `video_duration=2`, "",
		"ms", "", `"GET /a HTTP/1.1" 200 15 rt=2.5`, "2.5ms stated",
		"s", "", `GET /a 200 2.5 ms`, "2.5ms written",
		"s", "", `{REQ,"response_time":1.75,"db_duration_ms":3}`, "1.75s stated",
		"hours", "", `duration=2`, "2ms assumed",
		"us", "D", `D=900 duration=1s`, "900µs stated",
		"", "db.wait_s", `{"db":{"wait_s":2}}`, "2s written",
		"", "D", `GET /a 200 2ms`, "",
		"", "-", `duration=1s`, "1s written",
	}, 4) {
		stream := labels.FromStrings(DurationUnitLabel, c[0], DurationFieldLabel, c[1])
		metadata := []model.Pair{{Name: DurationUnitLabel, Value: c[0]}, {Name: DurationFieldLabel, Value: c[1]}}
		assert.Equal(t, c[3], describeLatency(stream, nil, c[2]), c)
		assert.Equal(t, c[3], describeLatency(labels.EmptyLabels(), metadata, c[2]), c)
	}

	stream := labels.FromStrings(DurationUnitLabel, "s", DurationFieldLabel, "job.cost")
	metadata := []model.Pair{{Name: DurationUnitLabel, Value: "ns"}, {Name: "job_cost", Value: "2"}}
	assert.Equal(t, "2s stated", describeLatency(stream, metadata, "duration=1ms"))
}

func TestUnitInDoubt(t *testing.T) {
	for numbers, want := range map[string]bool{
		"4.9": true, "5.1": false, "4": false, "4.9 5": false, "0 0 7.5": false,
		"10000": false, "10001": true, "1 10001": false, "1 1 999999": false, "1 1 1000000": true,
	} {
		var tally UnitTally
		for number := range strings.FieldsSeq(numbers) {
			tally.Add(new(OwnLatency([]byte(number))))
		}
		assert.Equal(t, want, tally.InDoubt(), numbers)
		tally.Add(&Latency{Source: Known, Unit: time.Nanosecond})
		assert.True(t, tally.InDoubt(), numbers)
	}
}

func TestRouteHasNoHost(t *testing.T) {
	for target, want := range map[string]string{
		"https://shop.example:443/cart/7?a=b": "/cart/<_>",
		"http://shop.example":                 "/",
		"/to/http://a/b":                      "/to/http://a/b",
	} {
		request, _ := new(Reader).Request([]byte(`"GET `+target+` HTTP/2.0" 200 1`), Route)
		assert.Equal(t, want, string(request.Append(nil, Route)))
	}
}
