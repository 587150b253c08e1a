package logcli

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/refeval"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/tools/client"
)

// plainStore returns the address of a store that does not categorize labels. Its entries are the oldest first.
func plainStore(t *testing.T, entries []refeval.Entry) string {
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/labels") {
			_ = json.NewEncoder(w).Encode(map[string]any{"status": "success", "data": []string{"app", "pod"}})
			return
		}
		q, err := syntax.ParseLog(r.FormValue("query"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		store := &fakeStore{}
		selected := refeval.Select(entries, q.Matchers)
		for i := range selected {
			if line, kept := refeval.Run(q.Stages, &selected[i]); kept {
				e := client.Entry{Timestamp: selected[i].Timestamp, Labels: line.Labels, Line: line.Text}
				store.entries = append(store.entries, e)
			}
		}
		store.ServeHTTP(w, r)
	}))
	t.Cleanup(srv.Close)
	return "-addr=" + srv.URL
}

var contextStreams = []labels.Labels{labels.FromStrings("app", "a"), labels.FromStrings("app", "a", "pod", "p")}

func entryOf(stream int, at int64, line string) refeval.Entry {
	return refeval.Entry{Stream: contextStreams[stream], Entry: model.Entry{Timestamp: at, Line: line}}
}

// TestContextAgainstGrep draws streams with equal timestamps, and compares the lines of each with those of grep.
func TestContextAgainstGrep(t *testing.T) {
	for seed := range uint64(30) {
		r := rand.New(rand.NewPCG(seed, 0))
		var entries []refeval.Entry
		lines, at := make([][]string, len(contextStreams)), time.Now().Add(-time.Minute).UnixNano()
		for i := range 40 {
			s := r.IntN(len(contextStreams))
			line := fmt.Sprintf("stream=%d n=%d boom=%t", s, i, r.IntN(5) == 0)
			at += int64(r.IntN(2))
			entries = append(entries, entryOf(s, at, line))
			lines[s] = append(lines[s], line)
		}
		before, after, forward := r.IntN(4), 1+r.IntN(3), r.IntN(2) == 0
		code, out, errs := runQuery(t, nil, plainStore(t, entries), "-o=raw", "-limit=0", "-C=9",
			fmt.Sprint("-B=", before), fmt.Sprint("-A=", after), fmt.Sprint("-forward=", forward),
			fmt.Sprint("-batch=", 3+r.IntN(9)), `{app="a"} | logfmt | boom="true"`)
		require.Zero(t, code, errs)
		for s, all := range lines {
			want := []string{}
			for i, line := range all {
				near := all[max(0, i-after):min(len(all), i+before+1)]
				if strings.Contains(strings.Join(near, " "), "true") {
					want = append(want, line)
				}
			}
			if !forward {
				slices.Reverse(want)
			}
			got := slices.DeleteFunc(strings.Split(out, "\n"), func(line string) bool {
				return !strings.HasPrefix(line, fmt.Sprint("stream=", s))
			})
			require.Equal(t, want, got, "seed %d, stream %d", seed, s)
		}
	}
}

func TestContextInGroups(t *testing.T) {
	var entries []refeval.Entry
	at := time.Now().Add(-time.Minute).Truncate(time.Second)
	for i, line := range strings.Fields("a boom1 b boom2 c d boom3 e") {
		entries = append(entries, entryOf(0, at.UnixNano()+int64(i), line))
	}
	addr := plainStore(t, entries)
	code, out, errs := runQuery(t, nil, addr, "-forward", "-A=1", "-no-labels", "-z=UTC",
		`{app="a"} |= "boom" | line_format "{{ __line__ }}!"`)
	require.Zero(t, code, errs)
	require.Equal(t, "> boom1!\n  b\n> boom2!\n  c\n--\n> boom3!\n  e\n",
		strings.ReplaceAll(out, at.UTC().Format(time.RFC3339)+" ", ""))

	for want, args := range map[string][]string{
		"not for metric queries": {"-C=1", `rate({app="a"}[1m])`},
		"-tail":                  {"-C=1", "-tail", `{app="a"}`},
		"remove that stage":      {"-C=1", `{app="a"} | drop pod`},
		"non-negative":           {"-A=-1", `{app="a"}`},
	} {
		code, _, errs := runQuery(t, nil, append([]string{addr}, args...)...)
		require.NotZero(t, code)
		require.Contains(t, errs, want)
	}
}

func TestLargestContext(t *testing.T) {
	at := time.Now().Add(-time.Minute).UnixNano()
	store := plainStore(t, []refeval.Entry{entryOf(0, at, "one"), entryOf(0, at+1, "boom"), entryOf(0, at+2, "three")})
	largest := fmt.Sprint("-C=", math.MaxInt)
	code, out, errs := runQuery(t, nil, store, "-o=raw", "-forward", largest, `{app="a"} |= "boom"`)
	require.Zero(t, code, errs)
	require.Equal(t, "one\nboom\nthree\n", out)
}
