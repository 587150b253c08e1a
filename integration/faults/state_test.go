package faults

import (
	"net/http"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

func TestPendingRequestsHideLinesWithoutRetention(t *testing.T) {
	t.Parallel()
	s := newPeriodStores(t)
	p, _ := s.fill(layout{first: "filesystem"})
	harness.SetFlags(p, "-compactor.retention-enabled", "-compactor.retention-enabled=false")
	s.run(p, layout{first: "filesystem"})

	lines, warnings := linesAround(t, p, harness.RulerTenant, s.at)
	require.Equal(t, []string{"b", "c"}, lines)
	require.Empty(t, warnings)
	require.Contains(t, p.Log(), "delete requests hide lines")
	harness.Request(t, p, http.MethodGet, "/loki/api/v1/delete", "", http.StatusNotFound)
}

// Both stores run between two migrations, and each removes a request, a query and a rule.
func TestMigrateAgainBringsNothingBack(t *testing.T) {
	t.Parallel()
	s := newPeriodStores(t)
	here, there := layout{first: "one", rules: "one"}, layout{first: "two", rules: "two"}
	source, _ := s.fill(here)
	destination := s.newProcess()
	migrate := func() {
		require.NoError(t, source.Stop())
		cmd := exec.CommandContext(t.Context(), harness.Binary(t), "migrate", "-write",
			"-config.file=config.yaml", "-to.config.file="+s.configure(destination.Dir, there))
		cmd.Dir = source.Dir
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	s.create(source, "b")
	migrate()
	s.run(destination, there)
	s.remove(destination, "a")
	require.NoError(t, destination.Stop())

	s.run(source, here)
	s.remove(source, "b")
	s.create(source, "c")
	migrate()
	s.run(destination, there)
	s.requireState(destination, "c")
}
