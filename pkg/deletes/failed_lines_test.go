package deletes

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/objstore/objstoretest"
)

// customerLines are lines by name.
var customerLines = map[string]string{
	"42":    `{"customer":42,"took":"2s","size":"2KB","addr":"10.0.0.1"}`,
	"43":    `{"customer":43,"took":"1ms","size":"1B","addr":"192.168.0.1"}`,
	"guest": `{"customer":"guest","took":"long","size":"big","note":"__error__"}`,
	"cut":   `{"customer":42,"took":"2`,
	"text":  `a "line of text`,
}

// matchedLines returns the names of the customerLines that a part deletes.
func matchedLines(t *testing.T, p Part) string {
	t.Helper()
	f, err := NewFilter(p)
	require.NoError(t, err)
	m := NewMatcher([]*Filter{f}, labels.FromStrings("app", "a"))
	var names []string
	for name, line := range customerLines {
		if m.Match(f.First, []byte(line), nil) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestNewRequestSparesFailedLines(t *testing.T) {
	const added, asWritten = ` | __error__=""`, ""
	for _, c := range []struct{ stages, suffix, deleted string }{
		{`| json | customer=42`, added, "42"},
		{`| json | customer!=42`, added, "43"},
		{`| json | customer=42 or customer=43`, added, "42 43"},
		{`| json | customer>1 and customer<43`, added, "42"},
		{`| json | customer="guest" or customer=42`, added, "42 guest"},
		{`| json | took>1s`, added, "42"},
		{`| json | size>1KB`, added, "42"},
		{`| json | addr!=ip("10.0.0.0/8")`, added, "43"},
		{`| json | customer!="42"`, added, "43 guest"},
		{`| json | addr=""`, added, "guest"},
		{`| json c="customer" | c!~"4."`, added, "guest"},
		{`| unpack != "guest"`, added, "42 43"},
		{`| logfmt --strict | customer=""`, added, ""},
		{`| regexp "customer.:(?P<c>[^,]*)" | c=43`, added, "43"},
		{`| regexp "customer.:(?P<c>[^,]*)" | line_format "{{add .c 1}}" != "43" != "1"`, added, "43"},
		{`| regexp "customer.:(?P<c>[^,]+)" | c!="" | label_format n="{{add .c 1}}" | n!="43"`, added, "43"},
		{`| json | keep customer | customer=42`, added, "42"},
		{`| json | customer=42 | keep customer, __error__`, added, "42"},
		{`| json | customer=42 | drop __error_details__`, added, "42"},
		{`|= "__error__" | json | customer=42`, added, ""},
		{`| json | note="__error__" | customer=42`, added, ""},
		{`| json | customer=42 | line_format "__error__"`, added, "42"},
		{`| json | __error__="" | customer=42`, added, "42"},
		{`| json | __error__="" and customer=42`, added, "42"},
		{`| json | drop __error__ | customer=42`, added, "42 cut"},

		{`|= "customer"`, asWritten, "42 43 cut guest"},
		{`| logfmt | customer=""`, asWritten, "42 43 cut guest text"},
		{`| json | customer=42 | __error__=""`, asWritten, "42"},
		{`| json | customer=42 and __error__=""`, asWritten, "42"},
		{`| json | __error__!=""`, asWritten, "cut text"},
		{`| json | __error_details__!=""`, asWritten, "cut text"},
		{`| json | __error__="JSONParserErr" | customer=42`, asWritten, "cut"},
		{`| json | customer=43 or __error__="JSONParserErr"`, asWritten, "43 cut guest text"},
		{`| json | customer=42 | drop __error__`, asWritten, "42 cut guest"},
		{`| json | line_format "{{.__error__}}" |= "JSON"`, asWritten, "cut text"},
	} {
		t.Run(c.stages, func(t *testing.T) {
			m, query := newMember(t, objstoretest.NewMemory()), `{app="a"} `+c.stages
			m.add(t, query, -time.Hour, 0)
			stored := m.Requests("acme")[0]
			require.Equal(t, query+c.suffix, stored.Query)
			require.Equal(t, stored.Query, stored.Parts[0].Query)
			require.Equal(t, c.deleted, matchedLines(t, stored.Parts[0]))
			require.Equal(t, stored.Query, spareFailedLines(stored.Query), "a listed query can be sent again")
		})
	}
}

// A request of an earlier release keeps its meaning, also beside a new request with the same query.
func TestStoredRequestKeepsFailedLines(t *testing.T) {
	const query = `{app="a"} | json | customer=42`
	b := objstoretest.NewMemory()
	old := &event{Tenant: "acme", ID: "0000000a", Created: 1, Query: query, Parts: []timeRange{{1, 2}}}
	require.NoError(t, old.put(t.Context(), b))
	m := newMember(t, b)
	m.add(t, query, -time.Hour, -time.Nanosecond)
	require.NoError(t, m.MergeEvents(t.Context(), nil, noFence))

	restarted := newMember(t, b)
	require.NoError(t, restarted.Refresh(t.Context()))
	requests := restarted.Requests("acme")
	require.Equal(t, query, requests[0].Query)
	require.Equal(t, "42 cut guest", matchedLines(t, requests[0].Parts[0]))
	require.Equal(t, query+` | __error__=""`, requests[1].Query)
	require.Equal(t, "42", matchedLines(t, requests[1].Parts[0]))
	require.Equal(t, t0.UnixNano()-1, requests[1].Last)
}

func TestDraftIsTheStoredRequest(t *testing.T) {
	b := objstoretest.NewMemory()
	m := newMember(t, b)
	p := Params{Query: `({app="a"} | json) # why`, Start: t0.UnixNano() - 5e6 - 1, End: t0.UnixNano() - 1}
	draft, err := m.Draft("acme", p)
	require.NoError(t, err)
	require.Empty(t, keys(t, b))

	_, err = m.Add(t.Context(), "acme", p)
	require.NoError(t, err)
	stored := m.Requests("acme")[0]
	require.Equal(t, Request{Tenant: "acme", First: stored.First, Last: stored.Last, Query: stored.Query}, draft)

	p.End = t0.Add(time.Hour).UnixNano()
	_, err = m.Draft("acme", p)
	require.ErrorIs(t, err, ErrInvalid)
}

// For random queries that do not name the errors, a new request selects the lines that the reference evaluator
// returns without an error.
func TestSparedLinesAgainstPlain(t *testing.T) {
	r, spared := refeval.NewRandom(testseed.Of(t)), 0
	for range 500 {
		query := r.LogQuery()
		written, err := syntax.ParseLog(query)
		require.NoError(t, err)
		if strings.Contains(query, "__error") || syntax.SearchAddition(written) != "" {
			continue
		}
		withoutErrors, err := syntax.ParseLog(query + ` | __error__=""`)
		require.NoError(t, err)
		f, err := NewFilter(Part{Query: spareFailedLines(query), End: t0.UnixMilli()})
		require.NoError(t, err)

		entries := r.Entries(20, t0.Add(-time.Hour).UnixNano(), time.Minute)
		for i := range entries {
			e := &entries[i]
			_, found := refeval.Run(written.Stages, e)
			line, want := refeval.Run(withoutErrors.Stages, e)
			if line.Unsure {
				continue
			}
			got := NewMatcher([]*Filter{f}, e.Stream).Match(e.Timestamp, []byte(e.Line), e.Metadata)
			require.Equal(t, want, got, "%s on %s", query, e.Line)
			if found && !want {
				spared++
			}
		}
	}
	require.Positive(t, spared)
}
