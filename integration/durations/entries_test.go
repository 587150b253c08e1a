package durations

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"logstore/pkg/model"
)

// encoding is the way in which a logger writes its fields.
type encoding int

const (
	asJSON encoding = iota
	asPairs
	asMetadata
	// asValue is a value without a name, at the end of the line.
	asValue
)

// logger is the format of a line. The fields take the place of the % in it.
type logger struct {
	name     string
	encoding encoding
	format   string
}

const (
	jsonRequest = `"method":"GET","path":"/pay","status":200,`
	slogHead    = `{"time":"2026-03-14T08:00:00.123Z","level":"INFO","msg":"done",`
	zapHead     = `{"level":"info","ts":1773475200.123,`
	pinoHead    = `{"level":30,"time":1773475200123,"pid":7,"hostname":"web",`
	combined    = `192.0.2.7 - - [14/Mar/2026:08:00:00 +0000] "GET /pay HTTP/1.1" 200 5120`
)

var loggers = []logger{
	{"json", asJSON, `{"msg":"done",%}`},
	{"json-request", asJSON, `{` + jsonRequest + `%}`},
	{"slog", asJSON, slogHead + `%}`},
	{"slog-request", asJSON, slogHead + jsonRequest + `%}`},
	{"zap", asJSON, zapHead + `"msg":"done",%}`},
	{"zap-request", asJSON, zapHead + `"msg":"done",` + jsonRequest + `%}`},
	{"pino", asJSON, pinoHead + `%,"msg":"done"}`},
	{"pino-request", asJSON, pinoHead + `"req":{"method":"GET","url":"/pay"},"res":{"statusCode":200},%,"msg":"done"}`},
	{"caddy-request", asJSON, zapHead + `"logger":"http.log.access","msg":"handled request",` +
		`"request":{"method":"GET","host":"shop","uri":"/pay"},%,"size":5120,"status":200}`},
	{"nginx-json-request", asJSON, `{"remote_addr":"192.0.2.7","request":"GET /pay HTTP/1.1","status":"200",%}`},
	{"logfmt", asPairs, `level=info msg=done %`},
	{"logfmt-request", asPairs, `level=info method=GET path=/pay status=200 %`},
	{"text", asPairs, `2026-03-14 08:00:00 INFO the job is done %`},
	{"plain-access-request", asPairs, `"GET /pay HTTP/1.1" 200 5120 %`},
	{"nginx-access-request", asPairs, combined + ` "-" "probe" %`},
	{"metadata", asMetadata, `done`},
	{"metadata-request", asMetadata, `handled`},
}

// namelessLoggers write a value without the name of a field.
var namelessLoggers = []logger{
	{"apache-request", asValue, combined + ` "-" "probe" %`},
	{"tomcat-request", asValue, combined + ` %`},
	{"morgan-request", asValue, `GET /pay 200 %`},
	{"rails", asValue, `Completed 200 OK in %`},
	{"postgres", asValue, `LOG:  duration: %`},
	{"sentence", asValue, `rendered /cart in %`},
}

var (
	names = []string{
		"duration", "duration_ms", "response_time", "responseTime", "request_time", "rt", "elapsed", "took", "latency",
		"timeTaken", "db_duration", "request_processing_time",
	}
	secondNames = []string{
		"upstream_response_time", "upstream_connect_time", "upstream_duration_ms", "db_ms", "duration", "duration_ms",
		"elapsed", "request_time", "clientResponseTime", "response_processing_time", "total_time",
	}

	// A value in quotes is a string even where the format has numbers.
	commonValues = []string{"12", "185000", "2400000000", "2.400", "2.4s"}
	numbers      = []string{"0", "12", "2400", "185000", "2400000", "2400000000", "0.045", "2.400", "1850.5"}
	otherValues  = []string{
		`"2400"`, `"2.400"`, "12ms", "2.4s", "3m", "850µs", "2,401ms", "2 s", "-", "5KB",
		"0.45\n", "0.45\r\n", " 0.45", "0.45 ", "2400\n", "\t2400", "3m\r", "2.4s\n", " 12ms", "5KB\n",
		`"0.45` + "\n\"",
	}
	allValues = slices.Concat(numbers, otherValues)

	// relations have the factor between a second field and the first. The last two are one time in two units.
	relations = []struct {
		name   string
		factor float64
	}{
		{"equal", 1}, {"equal", 1}, {"larger", 3}, {"smaller", 0.25}, {"zero", 0},
		{"thousandfold", 1000}, {"thousandth", 0.001},
	}
)

// entry is a log entry, with the choices from which it was made.
type entry struct {
	logger logger
	// name is empty for a nameless logger.
	name  string
	value string

	// secondName is empty if the entry has one timing field. relation compares the second value with the first.
	secondName    string
	secondValue   string
	relation      string
	secondIsFirst bool

	// statedUnit and statedField are the stream labels duration_unit and duration_field.
	statedUnit  string
	statedField string
}

// hasWhiteSpace reports whether the first value begins or ends with white space.
func (e *entry) hasWhiteSpace() bool {
	value := strings.Trim(e.value, `"`)
	return value != strings.TrimSpace(value)
}

// stream returns the labels of the entry. The label "name" selects the entries for a probe of a field's own name.
func (e *entry) stream() map[string]string {
	stream := map[string]string{"service_name": "shop", "name": cmp.Or(e.name, "none")}
	if e.statedUnit != "" {
		stream["duration_unit"] = e.statedUnit
	}
	if e.statedField != "" {
		stream["duration_field"] = e.statedField
	}
	return stream
}

// written returns the line and the structured metadata.
func (e *entry) written() (line string, metadata []model.Pair) {
	fields := []model.Pair{{Name: e.name, Value: e.value}}
	if e.secondName != "" {
		fields = append(fields, model.Pair{Name: e.secondName, Value: e.secondValue})
	}
	if e.secondIsFirst {
		slices.Reverse(fields)
	}

	var texts []string
	separator := " "
	for _, f := range fields {
		bare := strings.Trim(f.Value, `"`)
		switch e.logger.encoding {
		case asJSON:
			if !isPlainNumber(f.Value) {
				f.Value = strconv.Quote(bare)
			}
			texts = append(texts, strconv.Quote(f.Name)+":"+f.Value)
			separator = ","
		case asPairs:
			if bare != f.Value {
				f.Value = strconv.Quote(bare)
			}
			texts = append(texts, f.Name+"="+f.Value)
		case asMetadata:
			metadata = append(metadata, model.Pair{Name: f.Name, Value: bare})
		case asValue:
			texts = append(texts, f.Value)
		}
	}
	if e.logger.name == "metadata-request" {
		metadata = append(metadata,
			model.Pair{Name: "http_request_method", Value: "GET"},
			model.Pair{Name: "http_response_status_code", Value: "200"},
			model.Pair{Name: "url_path", Value: "/pay"})
	}
	// A store sorts the metadata by name.
	slices.SortFunc(metadata, func(a, b model.Pair) int { return strings.Compare(a.Name, b.Name) })
	return strings.Replace(e.logger.format, "%", strings.Join(texts, separator), 1), metadata
}

// isPlainNumber reports whether a value is a number of JSON, and nothing else.
func isPlainNumber(value string) bool {
	return json.Valid([]byte(value)) && strings.Trim(value, "0123456789.") == ""
}

func (e *entry) String() string {
	line, metadata := e.written()
	text := fmt.Sprintf("%#q", line)
	for _, p := range metadata {
		text += fmt.Sprintf(" %s=%q", p.Name, p.Value)
	}
	if e.statedUnit+e.statedField != "" {
		text += fmt.Sprintf(" {duration_unit=%q, duration_field=%q}", e.statedUnit, e.statedField)
	}
	return text
}

// scaled returns a multiple of a value, written as that value is. A value with a unit or white space stays as it is.
func scaled(value string, factor float64) string {
	number, err := strconv.ParseFloat(strings.Trim(value, `"`), 64)
	if err != nil {
		return value
	}
	if strings.Contains(value, ".") || (factor < 1 && factor > 0) {
		return strconv.FormatFloat(number*factor, 'f', 3, 64)
	}
	return strconv.FormatFloat(number*factor, 'f', 0, 64)
}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }

// generate returns the entries: all combinations of the common choices, and a seeded sample of all others.
func generate() (entries []*entry) {
	seen := map[entry]bool{}
	add := func(e entry) {
		repeatsName := e.secondName != "" && e.secondName == e.name
		if !seen[e] && !repeatsName {
			seen[e] = true
			entries = append(entries, &e)
		}
	}

	for _, l := range namelessLoggers {
		for _, value := range allValues {
			for _, unit := range []string{"", "us"} {
				add(entry{logger: l, value: value, statedUnit: unit})
			}
		}
	}
	for _, l := range loggers {
		for _, value := range allValues {
			add(entry{logger: l, name: "duration", value: value})
		}
		for _, name := range names {
			for _, value := range commonValues {
				add(entry{logger: l, name: name, value: value})
			}
			// This is how nginx logs a request that its upstream has answered.
			add(entry{
				logger:      l,
				name:        name,
				value:       "2.400",
				secondName:  "upstream_response_time",
				secondValue: `"2.400"`,
				relation:    "equal",
			})
		}
	}

	random := rand.New(rand.NewPCG(1, 2))
	for i := range 3600 {
		e := entry{logger: pick(random, loggers), name: pick(random, names), value: pick(random, allValues)}
		if hasSecond := i%6 != 0; hasSecond {
			if random.IntN(5) > 0 {
				e.value = pick(random, numbers)
			}
			relation := pick(random, relations)
			e.secondName = pick(random, secondNames)
			e.secondValue = scaled(e.value, relation.factor)
			e.relation = relation.name
			e.secondIsFirst = random.IntN(2) == 0
			if random.IntN(4) == 0 && isPlainNumber(e.secondValue) {
				e.secondValue = `"` + e.secondValue + `"`
			}
		}
		if states := i%5 == 0; states {
			e.statedUnit = pick(random, []string{"", "", "ns", "us", "ms", "s"})
			if e.statedUnit == "" || random.IntN(3) == 0 {
				e.statedField = pick(random, []string{e.name, cmp.Or(e.secondName, "absent")})
			}
		}
		add(e)
	}
	return entries
}
