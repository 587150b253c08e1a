package upgrade

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// release6fdaa5e2 left data and a backup with the days, tenants and history of release9722fda6, so it gets those
// questions, too. It left no hints, no hand-over, and no pages or checkpoints in its write-ahead log: it writes these
// as releaseE86cb79f does. It has these directories:
//
//   - stopped is as in releaseE86cb79f. Its records also bound the timestamps of the unflushed lines.
//   - repairs has the store "source", and the store "migrated", into which it was copied. Then that store processed a
//     delete request for the app "deleted", and the migration was repeated with -skip-deleted.
//   - page is a store whose rules and saved queries the web page wrote (page_test.go).
var release6fdaa5e2 = release{
	commit:     "6fdaa5e2",
	start:      1798070400,
	end:        1798588800,
	restartEnv: []string{"COMPACT=1s"}, // The compactor merges tables during the questions.
	harmless:   release545bb4e0.harmless,
	questions:  questions545bb4e0,
	state:      state545bb4e0,
	last:       last6fdaa5e2,
	restored:   restored9722fda6,
}

func last6fdaa5e2(s *store) {
	last040bda7a(s)
	s.stop()
	s.undoExpiry()
}

// TestReleasedSkippedLines repeats a migration of a release. Only migrations.json says that the operator has chosen to
// leave out the deleted lines. Without that choice the command would stop and ask.
func TestReleasedSkippedLines(t *testing.T) {
	t.Parallel()
	for _, r := range []*release{&release6fdaa5e2, &releaseCfb82018, &releaseE8fa0d8d, &releaseDef376f6} {
		t.Run(r.commit, func(t *testing.T) {
			t.Parallel()
			repeatMigration(t, r)
		})
	}
}

func repeatMigration(t *testing.T, r *release) {
	s, o := newStore(t, r), newObserver(t)
	o.dir = filepath.Join(s.dir, "repairs")
	copies, err := filepath.Glob(filepath.Join(o.dir, "migrated/chunks/index/index_*"))
	require.NoError(t, err)
	require.NoError(t, os.RemoveAll(copies[0]))

	facts, out := o.run(strings.Fields("migrate -config.file=source.yaml -to.config.file=migrated.yaml -write"))
	require.Equal(t, []string{"exit 0"}, facts, "%s", out)
	s.Process = harness.NewProcess(t, o.dir, "-config.file=migrated.yaml")
	s.Start()
	for app, want := range map[string]int{"kept": 20, "deleted": 0} {
		_, body := s.get(caller{}, "/loki/api/v1/query_range", s.span("query", `{app="`+app+`"}`)...)
		require.Len(t, s.textsOf(body), want, app)
	}
}
