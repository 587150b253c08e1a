package search

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/logql/searchexpr"
)

// record is what the test knows about an entry, without parsing its line.
type record struct {
	// texts are the line and the values of its attributes, in small letters.
	texts []string
	// values has the values of each name that a search may use, and numbers those that are numbers. Durations are in
	// milliseconds.
	values  map[string][]string
	numbers map[string][]int
}

// shop draws lines and searches.
type shop struct {
	*rand.Rand
	records []*record
}

func (s *shop) pick(of ...string) string { return of[s.IntN(len(of))] }

func (r *record) set(name string, value any) {
	r.values[name] = append(r.values[name], fmt.Sprint(value))
	if n, ok := value.(int); ok {
		r.numbers[name] = append(r.numbers[name], n)
	}
}

var (
	users = []string{"ann", "anna", "Bob", "o'neil", "x.y", "zoë"}
	words = []string{"timeout", "KeyError", "refused", "pg-replica-2", "ready", "a+b"}
)

// write stores an entry in one of five formats.
func (s *shop) write(st *store) {
	r := &record{values: map[string][]string{}, numbers: map[string][]int{}}
	name, level := s.pick("orders", "payments", "nginx", "python", "otlp"), s.pick("info", "info", "warn", "error")
	status, millis := []int{200, 200, 404, 500, 502}[s.IntN(5)], s.IntN(2000)
	user, word, env := s.pick(users...), s.pick(words...), s.pick("prod", "dev")
	stream, stored := serviceStream(name, "env", env), level
	var line string
	var metadata []string
	switch name {
	case "orders":
		line = s.jsonLine(r, word, user, status, millis)
	case "payments":
		// The label of other streams is a field here.
		stream = serviceStream(name)
		line = fmt.Sprintf(`env=%s msg="saw %s, user=nobody" user=%s duration=%dms status=%s`,
			env, word, user, millis, s.pick("paid", "open"))
		r.set("status", line[strings.LastIndex(line, "=")+1:])
		r.numbers["duration"] = []int{millis}
		r.set("user", user)
	case "nginx":
		client, path := s.pick("10.0.0.1", "10.0.0.12"), s.pick("/cart", "/healthz")
		line = fmt.Sprintf(`%s - - [14/Mar/2026:08:15:01 +0000] "GET %s?user=ann HTTP/1.1" %d 612 "-" "curl/8" %.3f`,
			client, path, status, float64(millis)/1000)
		r.set("status", status)
		r.set("client", client)
		r.set("path", path)
		r.numbers["duration"] = []int{millis}
		level, stored = choose(status >= 500, "error", "unknown"), "unknown"
	case "python":
		trace := s.pick("ab12", "cd34")
		line = fmt.Sprintf("08:15:01,123 %s [trace_id=%s] %s for user=%s, took=%dms", level, trace, word, user, millis)
		r.set("trace_id", trace)
		r.set("user", user)
		r.numbers["took"] = []int{millis}
		r.numbers["duration"] = []int{millis}
	default:
		line, metadata = "handled", []string{"db_host", word + ".internal", "http_status", fmt.Sprint(status)}
		r.texts = []string{strings.ToLower(metadata[1]), metadata[3]}
		r.set("http.status", status)
	}
	r.set("service", name)
	r.set("env", env)
	r.set("level", level)
	r.texts = append(r.texts, strings.ToLower(line))
	st.add(stream, line, append(metadata, detectedLevel, stored)...)
	s.records = append(s.records, r)
}

func (s *shop) jsonLine(r *record, word, user string, status, millis int) string {
	doc := map[string]any{"msg": word, "user": user, "http": map[string]any{"status": status}, "took_ms": millis}
	r.set("user", user)
	r.set("http.status", status)
	r.set("took_ms", millis)
	r.numbers["duration"] = []int{millis}
	if len(s.records) < 40 { // Only old lines have this field.
		doc["err"] = map[string]any{"type": "UpstreamError"}
		r.set("err.type", "UpstreamError")
	}
	items, tags := []any{}, []string{}
	for range s.IntN(4) {
		sku, quantity := s.pick("TEA-1", "TEA-12", `5" cup`), s.IntN(10)
		items = append(items, map[string]any{"sku": sku, "stock": map[string]any{"qty": quantity}})
		r.set("items.sku", sku)
		r.set("items.stock.qty", quantity)
	}
	for range s.IntN(3) {
		tags = append(tags, s.pick("gift", "gifted", "rush"))
		r.set("tags", tags[len(tags)-1])
	}
	if doc["items"], doc["tags"] = items, tags; len(tags) == 1 {
		doc["tags"] = tags[0] // Some programs write a single element without its array.
	}
	line, _ := json.Marshal(doc)
	return string(line)
}

type predicate func(*record) bool

func hasValue(name string, ok func(string) bool) predicate {
	return func(r *record) bool { return slices.ContainsFunc(r.values[name], ok) }
}

func hasNumber(name string, low, high int) predicate {
	return func(r *record) bool {
		return slices.ContainsFunc(r.numbers[name], func(v int) bool { return v >= low && v <= high })
	}
}

// known draws a name and a value of some record.
func (s *shop) known() (name, value string) {
	r := s.records[s.IntN(len(s.records))]
	name = s.pick(slices.Sorted(maps.Keys(r.values))...)
	return name, s.pick(r.values[name]...)
}

// term draws a term, and returns it with the test for the records that it matches.
func (s *shop) term() (string, predicate) {
	name, value := s.known()
	typed := choose(strings.Contains(name, ".") && s.IntN(3) == 0, "@"+name, name)
	switch s.IntN(9) {
	case 0, 1:
		word := s.pick(append(words, "healthz", "ANN", "tea-1", "absent")...)
		return s.pick(word, `"`+word+`"`, word+"*"), func(r *record) bool {
			return strings.Contains(strings.Join(r.texts, "\n"), strings.ToLower(word))
		}
	case 2, 3:
		return typed + s.pick(":", "=", " = ") + searchexpr.Quote(value),
			hasValue(name, func(v string) bool { return v == value })
	case 4:
		other, second := s.known()
		for other != name {
			other, second = s.known()
		}
		return fmt.Sprintf("%s:(%s OR %s)", typed, searchexpr.Quote(value), searchexpr.Quote(second)),
			hasValue(name, func(v string) bool { return v == value || v == second })
	case 5:
		prefix := choose(name == "level" || s.IntN(3) == 0, "", value[:1])
		name = choose(name == "level", "user", name)
		return name + ":" + prefix + "*", hasValue(name, func(v string) bool { return strings.HasPrefix(v, prefix) })
	case 6:
		name = s.pick("status", "http.status")
		return s.pick(name+":5xx", name+":[500 TO 599]", name+":{499 TO *]", name+">=500"), hasNumber(name, 500, 599)
	case 7:
		low := s.IntN(10)
		return fmt.Sprintf("items.stock.qty:[%d TO %d]", low, low+2), hasNumber("items.stock.qty", low, low+2)
	}
	name, limit := s.pick("duration", "took", "took_ms"), s.IntN(2000)
	seconds := strconv.FormatFloat(float64(limit)/1000, 'f', -1, 64) + "s"
	return name + s.pick(">", ":>", " > ") + s.pick(fmt.Sprint(limit), fmt.Sprint(limit, "ms"), seconds),
		hasNumber(name, limit+1, 1<<30)
}

// search draws a search with at most so many levels of operators.
func (s *shop) search(depth int) (string, predicate) {
	if depth == 0 {
		return s.term()
	}
	left, l := s.search(s.IntN(depth))
	right, r := s.search(s.IntN(depth))
	switch s.IntN(4) {
	case 0:
		return s.pick("-", "NOT ") + left, func(e *record) bool { return !l(e) }
	case 1:
		return "(" + left + " OR " + right + ")", func(e *record) bool { return l(e) || r(e) }
	}
	return "(" + left + s.pick(" ", " AND ") + right + ")", func(e *record) bool { return l(e) && r(e) }
}

// TestRandomSearches compares the lines of random searches with what the test has written. Halfway through, other
// streams arrive that have the same names in other places.
func TestRandomSearches(t *testing.T) {
	testshort.Skip(t)
	const rounds = 300
	for name, opts := range storages {
		t.Run(name, func(t *testing.T) {
			st, s := newStore(t, opts), &shop{Rand: rand.New(rand.NewPCG(seed(), uint64(len(name)+opts.BlockEntries)))}
			for range 600 {
				s.write(st)
			}
			partial := 0
			for round := range rounds {
				if round == rounds/2 {
					for _, e := range (mess{s.Rand}).entries()[:300] {
						st.add(e.stream, e.line, e.metadata...)
					}
				}
				text, matches := s.search(s.IntN(4))
				if strings.Contains(text, "--") {
					continue // Two dashes begin a word, such as --force.
				}
				want := []int{}
				for i, r := range s.records {
					if matches(r) {
						want = append(want, i)
					}
				}
				got := st.find(st.translate(text).LogQL)
				got = slices.DeleteFunc(got, func(i int) bool { return i >= len(s.records) })
				require.Equal(t, want, append([]int{}, got...), text)
				if len(want) > 0 && len(want) < len(s.records) {
					partial++
				}
			}
			require.Greater(t, partial, rounds/3, "too few searches tell lines apart")
		})
	}
}
