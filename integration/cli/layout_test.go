package cli

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/push/wire"
)

// TestLayoutIsKept pushes a line and stops the process, and checks that a start is refused with a schema under which
// the line would not be found.
func TestLayoutIsKept(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := harness.NewProcess(t, dir)
	p.Start()
	line := wire.PushStream{Labels: `{app="a"}`, Entries: []wire.PushEntry{{Timestamp: time.Now().UnixNano(), Line: []byte("kept")}}}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{line}))
	require.NoError(t, p.Stop())
	other := harness.NewProcess(t, dir, "-config.file="+harness.WriteConfig(t, dir, "schema_config: {configs: [{from: 2020-01-01, store: tsdb, object_store: filesystem, schema: v13, "+
		"index: {prefix: index_, period: 24h}}]}"))
	other.Launch()
	require.NotZero(t, other.Wait(time.Minute))
	require.Contains(t, other.Log(), "onwards were written with")
}
