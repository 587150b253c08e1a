package searchexpr

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"logstore/internal/didyoumean"
	"logstore/internal/truncate"
)

// pipeForms has a hint for each pipe.
var pipeForms = map[string]string{
	"stats":     "write something like | stats count(), p95(duration) as slow by route, method",
	"top":       "write something like | top 10 customer",
	"histogram": "write something like | histogram duration",
	"where":     "write something like | where n>=100",
	"sort":      "write something like | sort duration desc",
	"limit":     "write | limit 10",
	"head":      "write | head 10",
	"fields":    "write something like | fields _time, customer, _msg",
}

// byName turns pairs of some names and their hint into a map.
func byName(pairs ...string) map[string]string {
	hints := map[string]string{}
	for pair := range slices.Chunk(pairs, 2) {
		for name := range strings.FieldsSeq(pair[0]) {
			hints[name] = pair[1]
		}
	}
	return hints
}

// These names are those of Splunk, VictoriaLogs, LogQL and the shell. Each has the nearest form that a search has.
var (
	foreignPipes = byName(
		"first take tail last offset sample", "write | limit 10, or | sort duration desc | limit 10",
		"order reverse", pipeForms["sort"],
		"filter search regex grep", "to filter lines or the rows of a table, write something like | where n>=100",
		"uniq dedup distinct field_values facets",
		"to list distinct values, write something like | stats count() by customer, or | top 10 customer",
		"rare", "for the rarest values, write something like | stats count() as n by customer | sort n | limit 10",
		"by wc chart tstats eventstats streamstats running_stats total_stats summarize", pipeForms["stats"],
		"timechart timeslice", "write | stats count() by (_time:1h, service)",
		"bin bucket", "write | stats count() by (_time:1h) for times, or | histogram duration for numbers",
		"table display project select delete", "list the fields to keep, as in | fields id, customer",
		"count", "write | stats count()",
		"unwrap", "to aggregate a field, write something like | stats sum(bytes)",
		"rename copy", "name the column, as in | stats count() as n",
		"eval math format replace",
		"for a ratio write | stats share(level>=error), and use label_format for other calculations",
		"spath kv unpack_json unpack_logfmt", "remove it: a search finds fields without a parser",
		"rex extract extract_regexp parse dissect grok",
		`use pattern or regexp, as in service:a | pattern "<_> by <user>" | top user`,
		"join transaction lookup append union", "to combine two searches, use a subsearch: id:in(SEARCH | fields id)",
	)
	foreignFunctions = byName(
		"distinct_count estdc count_distinct count_uniq_hash uniq distinct",
		"use count_uniq, as in count_uniq(customer)",
		"values list uniq_values mode", pipeForms["top"],
		"mean average", "use avg, as in avg(duration)",
		"p perc exactperc upperperc percentile pct", "write p95(duration), or p99.9(duration)",
		"earliest earliest_time first", "first_seen() gives the time of the oldest line; "+
			"for its values, write | sort _time | limit 1",
		"latest latest_time last", "last_seen() gives the time of the newest line; "+
			"for its values, write | sort _time desc | limit 1",
		"c rate count_if countif count_empty", "write count(), or count() if (level>=error)",
		"row_max row_min row_any", "write something like | sort duration desc | limit 1",
		"histogram", pipeForms["histogram"],
	)
	foreignFields = byName(
		"_time", "write first_seen(), last_seen() or by (_time:1h); if your lines have a field with this name, "+
			"put it in double quotes",
		"_msg _raw _stream", "name a field such as msg, or write | fields _msg for the whole line; "+
			"if your lines have a field with this name, put it in double quotes",
	)
)

func unknown(what, name string) string {
	if name == "" {
		return "expected a " + what
	}
	return "unknown " + what + " " + Phrase(truncate.Short(name))
}

// foreignInterval matches what remains of span=1h, timestamp:1h or hour = BUCKET(@timestamp, 1 hour).
var foreignInterval = regexp.MustCompile(`(?i)^(?:span\s*=|:\d+[smhdw]\b|(?:=\s*\w+)?\([^)]*(?:time|\d))`)

// bucketHint returns the hint for what remains of another product's buckets, or "".
func bucketHint(text string) string {
	switch {
	case foreignInterval.MatchString(text):
		return intervalHint
	case strings.HasPrefix(text, "offset "):
		return "remove the offset: days begin at midnight in the time zone of the command (-timezone) or the page"
	case strings.HasPrefix(text, ":"):
		return "only _time can be divided into intervals; for numbers, write something like | histogram duration"
	}
	return ""
}

// PlaceOfTerms says where a term filters lines by any field. Before a stage, it would not see the labels of that stage.
const PlaceOfTerms = `in a "| where" after any stages, and before all other pipes`

// restHint is the hint for the text that follows a complete pipe.
func restHint(pipe, text string) string {
	const termsFirst = "terms that filter lines go " + PlaceOfTerms
	switch word := token.FindString(text); {
	case pipe == "stats" && bucketHint(text) != "":
		return bucketHint(text)
	case pipe == "stats" && strings.EqualFold(word, "where"):
		return "put a | before where, or write count() if (status:5xx)"
	case fieldAt(strings.TrimPrefix(text, "-")) != nil:
		return termsFirst + "; " + pipeForms[pipe]
	case pipeForms[word] != "":
		return "put a | before " + word
	case pipe == "stats":
		return `separate columns and fields with commas, and put "as" before a name: ` + pipeForms[pipe]
	}
	return pipeForms[pipe] + "; " + termsFirst
}

func pipeHint(name string) string {
	switch near := didyoumean.Nearest(name, slices.Sorted(maps.Keys(pipeForms))...); {
	case foreignPipes[name] != "":
		return foreignPipes[name]
	case slices.Contains(functions, name) || percentile.MatchString(name):
		return pipeForms["stats"]
	case near != "":
		return pipeForms[near]
	case didyoumean.Nearest(name, stageNames...) != "":
		return didyoumean.Hint(didyoumean.Nearest(name, stageNames...))
	}
	return "the pipes are stats, top, histogram, where, sort, limit, fields and the stages of LogQL; " +
		"for alternatives write OR, and put text with a | in double quotes"
}

// onlyArgument matches the parentheses of a function with one field.
var onlyArgument = regexp.MustCompile(`^\s*\(\s*([\w.]+)\s*\)`)

// functionHint is the hint for an unknown function. rest is the text behind its name.
func functionHint(name, rest string) string {
	if m := onlyArgument.FindStringSubmatch(rest); len(m) > 1 && m[1] != TimeName {
		const hint = "for the %s value, write | sort %s | limit 1 | fields %s; %s() gives its time"
		switch name {
		case "earliest", "first":
			return fmt.Sprintf(hint, "oldest", TimeName, m[1], FirstSeen)
		case "latest", "last":
			return fmt.Sprintf(hint, "newest", TimeName+" desc", m[1], LastSeen)
		}
	}
	if hint := foreignFunctions[strings.TrimRight(name, "0123456789.")]; hint != "" {
		return hint
	}
	if near := didyoumean.Nearest(name, functions...); near != "" {
		return didyoumean.Hint(near)
	}
	return "the functions are " + strings.Join(functions, ", ") + ", and percentiles such as p95"
}

func columnHint(name string, names []string) string {
	if near := didyoumean.Nearest(name, names...); near != "" && name != "" {
		return didyoumean.Hint(Quote(near))
	}
	quoted := make([]string, len(names))
	for i := range names {
		quoted[i] = Quote(names[i])
	}
	return "the columns are " + strings.Join(quoted, ", ")
}
