package ingester

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

func TestSelectionCountsAgainstMemory(t *testing.T) {
	n := start(t, testConfig(t.TempDir()), newMemStore(), nil)
	defer n.end()
	n.push("acme", app("a", at(second, "x")), app("b", at(second, "y")))
	ctx, account, leave := membudget.New(1<<20, 1<<20).Enter(tenant.Inject(t.Context(), "acme"))
	defer leave()
	ctx, end := membudget.Scope(ctx)
	defer end()
	_, err := n.Select(ctx, logql.Selection{Interval: model.Interval{End: 2 * second}})
	require.NoError(t, err)
	require.EqualValues(t, 2*selectedStreamBytes, account.Held())
}
