package home

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Each case leaves an item in the store old that a settlement without a choice would give up, or put over another.
func TestSettleGivesUpOnlyWhatIsNamed(t *testing.T) {
	for name, prepare := range map[string]func(t *testing.T, m *member, old, next *server) (used []*server){
		"another label": func(_ *testing.T, m *member, old, next *server) []*server {
			m.restart(old)
			m.label = "renamed"
			return []*server{next, old}
		},
		"no record": func(_ *testing.T, _ *member, old, next *server) []*server { return []*server{next, old} },
		"two homes": func(_ *testing.T, m *member, old, next *server) []*server {
			m.restart(old)
			m.restart(next)
			return []*server{next, old}
		},
		"a second home that is only defined": func(_ *testing.T, m *member, old, next *server) []*server {
			m.restart(next)
			m.index, m.defined = newServer("index"), []*server{old}
			m.restart(old, m.index)
			return []*server{next, m.index}
		},
		"two versions": func(t *testing.T, m *member, old, next *server) []*server {
			require.NoError(t, next.Put(t.Context(), kind.Prefix+"a", []byte("earlier")))
			m.restart(old)
			return []*server{next, old}
		},
	} {
		for _, choice := range []Choice{{From: []string{"old"}}, {Discard: []string{"old"}}} {
			scenario(t, name, func(t *testing.T, m *member, old, next *server) {
				used := prepare(t, m, old, next)
				put(t, old, "a")
				m.restart(used...)
				before := contents(t, old, next)
				_, err := m.open(used...).Settle(t.Context(), Choice{}, true)
				require.ErrorContains(t, err, "-from='old'")
				require.Equal(t, before, contents(t, old, next))

				s, err := m.open(used...).Settle(t.Context(), choice, true)
				require.NoError(t, err)
				require.Equal(t, choice.Discard, s.Discarded)
				time.Sleep(time.Minute)
				require.NoError(t, m.Unsettled())
				require.Equal(t, choice.From != nil, contents(t, next)["next/rules/a"] == "a")
			})
		}
	}
}

func TestSettleFromSeveralStores(t *testing.T) {
	scenario(t, "", func(t *testing.T, m *member, old, next *server) {
		third := newServer("third")
		put(t, old, "a")
		put(t, third, "b")
		m.restart(next, old, third)
		_, err := m.open(next, old, third).Settle(t.Context(), Choice{From: []string{"old"}}, true)
		require.ErrorContains(t, err, "-from='third'")
		m.settle("old third", next, old, third)
		m.requireSettled("a", "b")
	})
}
