package ruler

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

const password = "Zqxv7Jkw"

// leak is a cluster in which the alert of member a has a password in a label and an annotation.
type leak struct {
	*testCluster
	t     *testing.T
	a     *member
	lists *listingBucket
}

// listingBucket counts the listings of the saved state.
type listingBucket struct {
	objstore.Bucket
	count atomic.Int64
}

func (b *listingBucket) List(
	ctx context.Context, prefix string, fn func(objstore.ObjectInfo) error, options ...objstore.ListOption,
) error {
	if prefix == StatePrefix {
		b.count.Add(1)
	}
	return b.Bucket.List(ctx, prefix, fn, options...)
}

func newLeak(t *testing.T) *leak {
	l := &leak{testCluster: newTestCluster(t), t: t}
	l.lists = &listingBucket{Bucket: l.bucket}
	l.bucket = l.lists
	rule := rules.Rule{Alert: "A", Expr: "vector(1)", Annotations: map[string]string{"quote": "{{ $labels.user }}"}}
	l.put(t, rules.Group{Name: "g", Rules: []rules.Rule{rule}})
	l.answer(nil, rules.Sample{Labels: labels.FromStrings("user", password)})
	l.a = l.run("a")
	time.Sleep(2 * time.Minute)
	require.Equal(t, []string{"a"}, l.holders())
	return l
}

func (l *leak) run(name string) *member {
	m := l.start(l.t, name)
	l.t.Cleanup(m.stop)
	return m
}

func (l *leak) answer(err error, samples ...rules.Sample) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.query = func(context.Context) ([]rules.Sample, error) { return slices.Clone(samples), err }
}

// holders returns the members whose saved state has the password.
func (l *leak) holders() (names []string) {
	for _, name := range []string{"a", "b"} {
		body, err := l.bucket.Get(l.t.Context(), stateKey(name))
		if errors.Is(err, objstore.ErrNotFound) {
			continue
		}
		require.NoError(l.t, err)
		state, err := decodeState(body)
		require.NoError(l.t, err)
		text, err := json.Marshal(state)
		require.NoError(l.t, err)
		if strings.Contains(string(text), password) {
			names = append(names, name)
		}
	}
	return names
}

// aCycle is the time for an evaluation, and for the saves and searches that follow it.
const aCycle = time.Minute + 20*time.Second

func TestResolvedAlertIsSavedUntilItIsDelivered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLeak(t)
		l.undelivering.Store(true)
		l.answer(nil)
		time.Sleep(aCycle)
		l.a.kill()

		l.answer(errors.New("a failing rule never removes its alerts"))
		again := l.run("a")
		time.Sleep(2 * aCycle)
		require.Equal(t, []string{"a"}, l.holders())

		l.undelivering.Store(false)
		time.Sleep(20 * time.Second)
		require.Empty(t, l.holders())

		l.undelivering.Store(true)
		again.stop()
		require.Empty(t, l.holders(), "a later outage does not bring the alert back")
		require.False(t, again.alerts[0].ResolvedAt.IsZero())
		require.Equal(t, password, again.alerts[0].Annotations.Get("quote"))
	})
}

func TestFormerOwnerKeepsNoAlert(t *testing.T) {
	for name, leave := range map[string]func(l *leak){
		"it stays":      func(l *leak) { l.a.Changed("ring-change") },
		"it stops":      func(l *leak) { l.a.stop() },
		"it is killed":  func(l *leak) { l.a.kill() },
		"it comes back": func(l *leak) { l.a.stop(); l.run("a") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLeak(t)
				l.own("nobody")
				leave(l)
				b := l.run("b")
				time.Sleep(10 * time.Minute)
				require.Equal(t, []string{"a"}, l.holders(), "the next owner needs the alert")

				l.own("b")
				b.Changed("ring-change")
				time.Sleep(aCycle)
				require.Equal(t, []string{"b"}, l.holders())

				l.answer(nil)
				time.Sleep(aCycle)
				require.Empty(t, l.holders())

				lists := l.lists.count.Load()
				time.Sleep(10 * time.Minute)
				require.Equal(t, lists, l.lists.count.Load(), "the search has ended")
				b.stop()
				require.Equal(t, l.a.alerts[0].FiredAt.UTC(), b.alerts[0].FiredAt.UTC())
			})
		})
	}
}

func TestRemovedRuleKeepsNoAlert(t *testing.T) {
	for name, remove := range map[string]func(l *leak){
		"the group": func(l *leak) { require.NoError(l.t, l.bucket.Delete(l.t.Context(), groupKey("t", "ns", "g"))) },
		"the rule": func(l *leak) {
			other := rules.Rule{Alert: "B", Expr: "vector(1)"}
			l.put(l.t, rules.Group{Name: "g", Interval: minutes(60), Rules: []rules.Rule{other}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLeak(t)
				remove(l)
				l.a.Changed("api-change")
				time.Sleep(2 * dirtyPeriod)
				require.Empty(t, l.holders())
			})
		})
	}
}

func TestAlertsThatNoMemberTakesOverExpire(t *testing.T) {
	testshort.Skip(t)
	for _, next := range []string{"a", "b"} {
		synctest.Test(t, func(t *testing.T) {
			l := newLeak(t)
			l.a.stop()
			l.own("nobody")
			time.Sleep(2 * DefaultConfig.ForOutageTolerance)
			l.run(next)
			time.Sleep(DefaultConfig.ForOutageTolerance - time.Minute)
			require.Equal(t, []string{"a"}, l.holders(), "the outage does not count")
			time.Sleep(2 * time.Minute)
			require.Empty(t, l.holders())
		})
	}
}
