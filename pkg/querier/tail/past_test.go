package tail_test

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier/tail"
)

// tailLines runs a tail in a synctest bubble until it has sent the wanted number of lines, and ten seconds longer.
func tailLines(t *testing.T, server *tail.Server, r tail.Request, want int, live func(shown []string)) []string {
	t.Helper()
	ctx, cancel := context.WithTimeout(tenant.Inject(t.Context(), "x"), time.Minute)
	defer cancel()
	var err error
	r.Expr, err = syntax.Parse(r.Text)
	require.NoError(t, err)
	var got []string
	err = server.Tail(ctx, r, func(f *tail.Frame) error {
		for _, s := range f.Streams {
			for _, e := range s.Entries {
				got = append(got, e.Line)
			}
		}
		require.Empty(t, f.Dropped)
		if live != nil {
			live(got)
		}
		if len(got) == want {
			time.AfterFunc(10*time.Second, cancel)
		}
		return nil
	})
	require.ErrorIs(t, err, context.Canceled, "%v", got)
	return got
}

// TestTailDelayKeepsYoungLines begins a tail when some lines are younger than its delay, one is from a clock that is
// ahead, and one is pushed again by another replica: each is sent once, in order.
func TestTailDelayKeepsYoungLines(t *testing.T) {
	lbs := labels.FromStrings("app", "a")
	for _, delay := range []time.Duration{0, 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			src, hub := enginetest.New(enginetest.Options{}), &pushes{}
			server := newServer(t, hub, nil, src)
			now := time.Now()
			for i, age := range []time.Duration{time.Minute, 1900 * time.Millisecond, 500 * time.Millisecond, 0, -time.Minute} {
				src.Add(lbs, model.Entry{Timestamp: now.Add(-age).UnixNano(), Line: strconv.Itoa(i)})
			}
			pushed := false
			got := tailLines(t, server, tail.Request{Text: `{app="a"}`, Start: now.Add(-time.Hour).UnixNano(), Limit: 10, Delay: delay}, 6, func([]string) {
				if !pushed {
					pushed = true
					hub.push("x", lbs, now.UnixNano(), "3")
					hub.push("x", lbs, now.Add(-time.Second).UnixNano(), "late")
				}
			})
			if delay == 0 {
				require.Equal(t, []string{"0", "1", "2", "3", "4", "late"}, got)
				return
			}
			require.ElementsMatch(t, []string{"0", "1", "2", "3", "4", "late"}, got)
			require.Equal(t, []string{"0", "1"}, got[:2])
		})
	}
}

// TestTailCatchesUp stores lines while the other members do not report pushes yet: a second query finds them, and sends
// no line twice and none that the limit of past lines excluded.
func TestTailCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		src, hub := enginetest.New(enginetest.Options{}), &pushes{}
		server := newServer(t, hub, nil, src, "member-0", "member-1")
		lbs := labels.FromStrings("app", "a")
		now := time.Now().UnixNano()
		for i := range 5 {
			src.Add(lbs, model.Entry{Timestamp: now - int64(10-i)*int64(time.Second), Line: "past " + strconv.Itoa(i)})
		}
		got := tailLines(t, server, tail.Request{Text: `{app="a"}`, Start: now - int64(time.Hour), Limit: 3}, 5, func(shown []string) {
			if len(shown) == 3 {
				src.Add(lbs, model.Entry{Timestamp: now, Line: "unreported"})
				src.Add(lbs, model.Entry{Timestamp: now + 1, Line: "reported"})
				hub.push("x", lbs, now+1, "reported")
			}
		})
		require.Equal(t, []string{"past 2", "past 3", "past 4", "reported", "unreported"}, got)
	})
}
