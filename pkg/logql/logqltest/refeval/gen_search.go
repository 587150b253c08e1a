package refeval

import (
	"fmt"
	"slices"
	"strings"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model"
)

// WithSearches returns a Random that puts a search behind half of its selectors.
func (r Random) WithSearches() Random {
	r.searches = true
	return r
}

// Search returns a stage with a search.
func (r Random) Search() string {
	if r.isTimed() && r.IntN(3) == 0 {
		// Among other terms, a duration would rarely decide about a line.
		return "| __search__=~`? " + r.durationTerm() + "`"
	}
	return "| __search__=~`? " + r.search(r.IntN(3)) + "`"
}

func (r Random) durationTerm() string {
	return "duration" + r.of(">1s", ">1s", "<=250ms", ">100", ":*", ":250", ":1.5s")
}

// search returns the text of a search with at most so many levels of operators.
func (r Random) search(depth int) string {
	if depth == 0 {
		return r.some(4, "-") + r.searchTerm()
	}
	left, right := r.search(r.IntN(depth)), r.search(r.IntN(depth))
	return r.of(left+" "+right, left+" "+right, r.some(3, "-")+"("+left+" OR "+right+")")
}

func (r Random) searchTerm() string {
	switch name := r.name(); r.IntN(8) {
	case 0, 1, 2:
		if r.IntN(4) == 0 {
			return r.addressWord()
		}
		return r.of("error", "TIMEOUT", "three", `"disk full"`, "10.0.0.1", "GRÜN", "t1", "zzz", "acc*ted", "7")
	case 3, 4:
		return "level" + r.of(":error", ":error", ":warn", ":info", ":(error OR warn)",
			">=error", ">=error", ">warn", ">error", "<=warn", "<error", ":[info TO error}")
	case 5:
		if r.isTimed() && r.IntN(3) > 0 {
			return r.durationTerm()
		}
		return r.of("n>5", "n<=1", "status:5xx", "took>1s", "user:*", "user:t*", "service:a", "route:/",
			"user_extracted:t*", "n_extracted<5",
			`trace:[found "t1" "t2"]`, "user:[found]", `*:[found "t1" "0" "thre" "rror"]`)
	default:
		if value := r.value(name); value != "" && name != "level" {
			return name + ":" + searchexpr.Quote(value)
		}
	}
	return "trace:t1"
}

// isTimed reports whether the lines have durations.
func (r Random) isTimed() bool { return slices.Contains(r.names, "took") }

// addDuration gives an entry a duration under another name than took, in a phrase, or in its metadata. A line of JSON
// or logfmt keeps its format, so that its block may still have columns.
func (r Random) addDuration(e *Entry, withoutMetadata bool) {
	name := r.of("duration", "duration", "responseTime", "elapsed_ms", "db_duration", "max_duration")
	value := r.of("12ms", "1.5s", "250", "2023", "2.5", "13000000")
	switch kind := r.IntN(4); {
	case kind == 0 && !withoutMetadata:
		e.Metadata = append(e.Metadata, model.Pair{Name: name, Value: value})
		if value == "250" {
			e.Metadata = append(e.Metadata, model.Pair{Name: "duration_unit", Value: "s"})
		}
		slices.SortFunc(e.Metadata, func(a, b model.Pair) int { return strings.Compare(a.Name, b.Name) })
	case strings.HasPrefix(e.Line, "{"):
		e.Line = r.of(fmt.Sprintf(`{%q:%q}`, name, value), fmt.Sprintf(`{"meta":{%q:%q}}`, name, value),
			fmt.Sprintf(`{"method":"GET","url":"/","status":200,%q:%q}`, name, value),
			fmt.Sprintf(`{"level":"info","ts":1.5,%q:%q}`, name, value),
			fmt.Sprintf(`{"time":"t","level":"INFO",%q:%q}`, name, value),
			fmt.Sprintf(`{%q:%q,"request_time":2.5}`, name, value),
			fmt.Sprintf(`{"a":[{%q:%q}]}`, name, value),
			`{"error_severity":"LOG","message":"duration: 1801.7 ms"}`, `{"message":"duration: 1801.7 ms"}`)
	case kind == 1 && !r.pure:
		e.Line = r.of("LOG:  duration: 1801.7 ms  statement: SET duration=9", "Completed 200 OK in 12ms")
	default:
		e.Line = r.some(2, "method=GET path=/ status=200 ") + name + "=" + value
	}
}

// copiedLevels has, for each usual value of the label level, one that a shipper has copied from a line.
var copiedLevels = map[string]string{"error": "50", "warn": "40", "info": "30", "WARN": "4", "err": "E"}

// asArrays turns sorted metadata into arrays. The user also becomes a value of the name a_b.
func asArrays(metadata []model.Pair) []model.Pair {
	var parents []model.Pair
	for i, p := range metadata {
		if p.Name == "user" {
			parents = append(parents, model.Pair{Name: "a", Value: fmt.Sprintf(`[{"c":1},{"b":%q}]`, p.Value)})
		}
		if p.Name != "level" {
			metadata[i].Value = fmt.Sprintf(`[7,%q]`, p.Value)
		}
	}
	return slices.Concat(parents, metadata)
}
