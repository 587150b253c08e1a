package admin

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
	"logstore/pkg/logql/syntax"
)

func TestRequestsReadLevelsByTheFieldsOfTheirTenant(t *testing.T) {
	r := newRig(t)
	file, runtime := r.config("logs"), filepath.Join(r.dir, "runtime.yaml")
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, fmt.Appendf(text, "runtime_config: {file: %q}\n", runtime), 0o600))
	query, err := syntax.ParseLog(`{app="a"} | detected_level="warn"`)
	require.NoError(t, err)
	levelFor := func(tenant string) logline.Level {
		store, err := r.open(file).store()
		require.NoError(t, err)
		return store.Requests.Levels(tenant, query).Tenants[tenant].Detector.OfLine([]byte(`{"prio":"debug"}`))
	}

	require.Equal(t, logline.Unknown, levelFor("acme"), "without the runtime file")
	require.NoError(t, os.WriteFile(runtime, []byte("overrides: {acme: {log_level_fields: [prio]}}"), 0o600))
	require.Equal(t, logline.Debug, levelFor("acme"))
	require.Equal(t, logline.Unknown, levelFor("other"))
}
