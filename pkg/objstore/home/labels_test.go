package home

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestClusterLabels(t *testing.T) {
	for _, label := range []string{"renamed", ""} {
		scenario(t, "a rolling restart with the label "+label, func(t *testing.T, _ *member, old, next *server) {
			cluster := newInstallation(t, "prod", true)
			one, two := cluster.member("one"), cluster.member("two")
			one.restart(old)
			two.restart(old)
			cluster.label = label
			one.restart(old)
			two.put("a")
			two.restart(old)
			one.restart(next, old)
			two.restart(next, old)
			one.requireSettled("a")
			requireItems(t, next, "a")
		})
	}
	scenario(t, "a visitor leaves the state to its owner", func(t *testing.T, prod *member, old, next *server) {
		prod.restart(old)
		prod.put("a")
		prod.shutDown()
		newInstallation(t, "staging", false).member("one").restart(old)
		prod.restart(next, old)
		prod.requireSettled("a")
	})
	scenario(t, "a running owner disproves a rename", func(t *testing.T, prod *member, old, next *server) {
		prod.restart(old)
		prod.put("a")
		staging := newInstallation(t, "staging", false).member("one")
		staging.restart(old)
		time.Sleep(checkInterval)
		staging.restart(next, old)
		staging.requireDoubt("may belong to another cluster")
		prod.restart(old)
		prod.requireSettled("a")
	})
	scenario(t, "label and store change at once", func(_ *testing.T, m *member, old, next *server) {
		m.restart(old, next)
		m.put("a")
		m.label, m.defined = "renamed", []*server{old}
		m.restart(next)
		m.requireDoubt("may belong to another cluster")
		m.settle("old", next)
		m.requireSettled("a")
	})
}

func TestStateStaysWithALabelInUse(t *testing.T) {
	for from, items := range map[string][]string{"old": {"a"}, "next": nil} {
		scenario(t, "settled from "+from, func(t *testing.T, prod *member, old, next *server) {
			prod.restart(old)
			prod.put("a")
			staging := newInstallation(t, "staging", false).member("one")
			staging.labelsInUse = []string{"prod", "staging"}
			staging.restart(old)
			staging.restart(next, old)
			staging.requireDoubt(`its label is "prod"`)
			staging.requireItems("a")
			staging.requireReadOnly()
			_, err := staging.open(next, old).Settle(t.Context(), Choice{}, true)
			require.ErrorContains(t, err, "-from='old'")

			staging.settle(from, next, old)
			staging.labelsInUse = nil
			staging.restart(next, old)
			staging.requireSettled(items...)
			prod.put("b")
			prod.requireSettled("a", "b")
		})
	}
}
