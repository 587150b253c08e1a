package admin

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/shipper"
	"logstore/pkg/store/fsck"
	"logstore/pkg/tools/cli"
)

func TestShortFormsHideNoLossFromCommands(t *testing.T) {
	defer func(before int64) { shipper.MinShortened = before }(shipper.MinShortened)
	shipper.MinShortened = 1
	r := newRig(t)
	config, err := os.ReadFile(r.config("spare"))
	require.NoError(t, err)
	store := filepath.Join(r.dir, "boltdb.yaml")
	config = bytes.Replace(config, []byte("store: tsdb"), []byte("store: boltdb-shipper"), 1)
	require.NoError(t, os.WriteFile(store, config, 0o600))
	r.run(cli.ExitOK, "restore", "-config.file="+store, r.fixture())
	require.NotEmpty(t, r.keys("spare", shipper.ShortPrefix))
	r.intercept(func(bucket, method, key string) error {
		if bucket == "spare" && strings.HasPrefix(key, shipper.ShortPrefix) {
			t.Errorf("a command uses a short form: %s %s", method, key)
		}
		return nil
	})
	problems := func() int {
		report, err := fsck.Check(t.Context(), r.open(store).Bucket, fsck.Options{Days: fsck.AllDays})
		require.NoError(t, err)
		return len(report.Problems)
	}
	require.Zero(t, problems())
	r.backup(cli.ExitOK, store)
	require.NotContains(t, strings.Join(r.keys("backup", ""), " "), "short-index")

	// The damaged files keep their sizes, and so their short forms.
	for _, key := range r.keys("spare", "index/index_") {
		object, err := r.bucket("spare").Get(t.Context(), key)
		require.NoError(t, err)
		require.NoError(t, r.bucket("spare").Put(t.Context(), key, make([]byte, len(object))))
	}
	require.Positive(t, problems())
	for _, command := range [][]string{{"backup"}, {"migrate", "-write"}} {
		code, output := r.try(append(command, "-config.file="+store, "-to.config.file="+r.config(command[0]))...)
		require.NotEqual(t, cli.ExitOK, code, output)
		require.Contains(t, output, "index/index_")
	}
}
