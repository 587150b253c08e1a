package mcp

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/analysis/services"
)

func (s *store) text(tool string, a args) string {
	s.Helper()
	return strings.Join(s.call(tool, a), "\n")
}

// nameOf returns a word without digits for a number.
func nameOf(i int) string { return fmt.Sprintf("%cu%ca", 'a'+i%26, 'a'+i/26%26) }

func TestNewErrorsAreNotCrowdedOut(t *testing.T) {
	testshort.Skip(t)
	s := newStore(t)
	for at := -3600; at < 3600; at += 30 {
		took := 20 + (at+3600)%7
		if at >= 0 {
			took *= 50
		}
		for i := range 12 {
			s.add(service(nameOf(i)), float64(at), "info", fmt.Sprintf("msg=served took=%dms", took))
		}
		s.add(service("ledger"), float64(at), "info", "entry booked")
		if at > 3400 {
			s.add(service("ledger"), float64(at), "error", "cannot write journal")
		}
	}

	all := s.call("changed", args{"limit": 100})
	require.Contains(t, all[len(all)-2], "cannot write journal", "the order is that of the comparison")
	for _, a := range []args{nil, {"limit": 2}, {"max_bytes": 1200}} {
		text := s.text("changed", a)
		require.Contains(t, text, all[2])
		require.Contains(t, text, "cannot write journal")
	}
	for _, a := range []args{{"limit": 1}, {"max_bytes": minBudget}} {
		require.Regexp(t, `(?s)cut: 1 of 13 rows, omitting 1 row with new errors.*left out: "ledger"`,
			s.text("changed", a))
	}
	require.Contains(t, s.text("patterns", args{"limit": 2}), `6 error in "ledger"`)
}

func TestSmallServiceWithErrorsIsInTheOverview(t *testing.T) {
	s := newStore(t)
	for i := range 2 * (maxCounted + 5) {
		s.add(service(nameOf(i/2)), float64(i), "info", "served")
	}
	s.add(service("ledger"), 1, "error", "failed")
	require.Contains(t, s.call("overview", args{"max_bytes": 1000}), `"ledger" 1 1 08:00:01 08:00:01`)
	for i := range services.MaxServices {
		s.add(service(fmt.Sprint("large-", i)), 1, "info", strings.Repeat("served ", 10))
	}
	require.Contains(t, s.call("overview", args{"max_bytes": 1000}), `"ledger" 1 1 08:00:01 08:00:01`)
}

func TestFilterMakesNoOutage(t *testing.T) {
	s := newStore(t)
	for at := -3600.0; at < 3600; at += 20 {
		s.add(service("cart", "stream", "out"), at, "info", "served")
		s.add(service("web", "stream", "err"), at, "error", "cannot read cookie")
		if at < 600 {
			s.add(service("cart", "stream", "err"), at, "error", "cannot reach stock")
			s.add(service("mail", "stream", "err"), at, "error", "cannot send")
		}
	}
	for _, query := range []string{"level:error", "-served", `{stream="err"}`, `{service_name=~".+"} |= "cannot"`} {
		text := s.text("changed", args{"query": query})
		require.Contains(t, text,
			`"cart" stopped: the lines that match the query, but the service kept logging until 08:59`)
		require.Contains(t, text, `"mail" silent: all lines`)
	}
	require.NotContains(t, s.text("changed", args{"query": "stock OR send"}), "silent")
	require.Contains(t, s.text("changed", args{"query": "service:mail"}), `"mail" silent: all lines;`)
}

func TestMetricKeepsSpikesAndDrops(t *testing.T) {
	s := newStore(t)
	add := func(pod string, usual, once int) {
		for i := range 12 {
			took := usual
			if i == 7 {
				took = once
			}
			s.add(service("api", "pod", pod), float64(300*i+1), "info", fmt.Sprint("took=", took))
		}
	}
	for i := range 12 {
		add(nameOf(i), 200, 200)
	}
	add("highest", 20, 900)
	add("low spike", 2, 90)
	add("drop", 100, 1)

	const query = `max by (pod) (max_over_time({service_name="api"} | logfmt | unwrap took [$__auto]))`
	require.Regexp(t, `(?s):\n{pod="highest"} .*\n{pod="drop"} .*\n{pod="low spike"} `,
		s.text("metric", args{"query": query}))
	require.Contains(t, s.call("metric", args{"query": query, "limit": 1})[0], "omitting 2 rows with spikes or drops")
}

func TestSearchKeepsTheCluesOfALine(t *testing.T) {
	testshort.Skip(t)
	frames := strings.Repeat("\tat shop.Step.run(Step.java:1)\n", 40)
	s := newStore(t)
	for i := range 10 {
		id := fmt.Sprintf("feed%028d", i)
		stack := fmt.Sprintf("StateException: order %d\n%sCaused by: Refused\n%s", i, frames, frames)
		metadata := []string{"trace_id", id, "exception_stacktrace", stack}
		for k := range 40 {
			metadata = append(metadata, nameOf(k), fmt.Sprint("value ", i))
		}
		s.add(service("metadata"), float64(i), "error", "charge failed", metadata...)
		s.add(service("json"), float64(i), "error",
			fmt.Sprintf(`{"msg":"charge failed","a":%q,"traceId":%q,"stack":%q}`, frames, id, stack))
	}

	for _, name := range []string{"metadata", "json"} {
		query := "service:" + name
		for _, budget := range []int{1000, 3000, defaultBudget} {
			text := s.text("search", args{"query": query, "max_bytes": budget})
			require.Regexp(t, "cut: [1-9].*shortened; for more, ", text)
			require.Equal(t, strings.Count(text, "charge failed"), strings.Count(text, "feed0"), text)
			require.Equal(t, strings.Count(text, "charge failed"), strings.Count(text, "by: Refused"), text)
		}
		text := s.text("search", args{"query": query + ` "order 9"`})
		require.Contains(t, text, "complete: 1 line")
		require.Equal(t, 80, strings.Count(text, "Step.java")-40*strings.Count(text, `\"a\"`))
	}
}

func TestOneExampleDoesNotStandForDifferentErrors(t *testing.T) {
	for _, format := range []string{
		`{"msg":"request failed","error":"%s"}`,
		`{"msg":"request failed","error":{"type":"io","message":"%s"}}`,
		`msg="request failed" reason="%s"`,
		"request failed\nStateException: no\n\tat a.B(B.java:1)\nCaused by: IOException: %s\n\tat a.C(C.java:1)",
		"request failed\nTraceback (most recent call last):\n  File \"a.py\", line 1\nOSError: %s",
		"metadata",
	} {
		s := newStore(t)
		for i := range 60 {
			cause := fmt.Sprintf("10.0.0.%d /%s refused", i, nameOf(i%2))
			if i >= 50 {
				cause = fmt.Sprint("got status ", 502+i/57)
			}
			if format == "metadata" {
				s.add(service("web"), float64(i), "error", "request failed", "exception_message", cause)
			} else {
				s.add(service("web"), float64(i), "error", fmt.Sprintf(format, cause))
			}
		}
		require.Regexp(t, `60 error .* of 3 different kinds.*\n  kinds: 50 ".*refused", 7 ".*502", 3 ".*503"`,
			s.text("patterns", nil), format)
	}
}

func TestErrorsOfALargePatternAreEstimated(t *testing.T) {
	s := newStore(t)
	for i := range 12_000 {
		cause := "user " + nameOf(i%50) + " is not known"
		if i < 3000 {
			cause = "disk is full"
		}
		s.add(service("web"), float64(i)*0.3, "error", "request failed", "err", cause)
	}
	require.Regexp(t,
		`(?s)sampled: .*kinds: (8[89]|9[01])\d\d "user <_> is not known", (2[89]|3[01])\d\d "disk is full"`,
		s.text("patterns", nil))
}

func TestResultThatLacksAnythingIsNotComplete(t *testing.T) {
	status := func(note, row string) string {
		r := result{budget: minBudget, notes: []string{note}}
		r.list(1, "row", "")
		r.add(row)
		_, status := r.render()
		return status
	}
	long := strings.Repeat("a", minBudget)
	require.Equal(t, statusComplete, status("note", quote(`a"[+3 bytes] and 2 more`, 100)))
	require.Equal(t, statusCut, status(long, "row"))
	require.Equal(t, statusCut, status("note", quote(long, 100)))
	require.Equal(t, statusCut, status(valuesText([]string{"ann", "bob"}, 5), "row"))
}

func TestCodesOfAnyVendorAreKindsOfErrors(t *testing.T) {
	for _, format := range []string{"PG-106%d failed", "failed with code 0x8007000%d"} {
		s := newStore(t)
		for i := range 30 {
			s.add(service("web"), float64(i), "error", "request failed", "err", fmt.Sprintf(format, i/20))
		}
		require.Contains(t, s.text("patterns", nil), "of 2 different kinds")
	}
}
