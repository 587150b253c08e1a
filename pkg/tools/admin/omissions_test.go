package admin

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/format/schema"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/tools/cli"
	"logstore/pkg/wal"
)

// logUnflushedLine appends a push of the line "x" at the time 1 to the write-ahead log (pkg/ingester/FORMAT.md).
func (s smallStore) logUnflushedLine() {
	dir := filepath.Join(s.open().cfg.Ingester.WAL.Dir, "data")
	log, err := wal.Open(wal.Config{Dir: dir, SegmentSize: 1 << 20}, wal.OS)
	require.NoError(s.t, err)
	push := []byte{1, 0, 1, 1, 3, 0, 0, 0, 2, 1, 'x', 0, 0, 0, 0}
	_, err = log.Append(append(make([]byte, wal.HeaderSize), push...), log.Segment())
	require.NoError(s.t, err)
	require.NoError(s.t, log.Close())
}

// writeFile creates a file with its directories.
func writeFile(t *testing.T, path ...string) {
	require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(path...)), 0o700))
	require.NoError(t, os.WriteFile(filepath.Join(path...), nil, 0o600))
}

// The fates of the directory of a store's first period, and the ways in which the store ends.
const (
	mounted   = "mounted"
	unmounted = "unmounted"
	unused    = "has only records"
	expired   = "has expired"
	partKept  = "has expired except for some streams"

	stopped       = "stopped"
	running       = "running"
	killed        = "killed with an unflushed line"
	killedIndexed = "killed before the upload of its index"
)

// storeWithFate returns a store whose first period has a directory of its own, and reports whether lines are hidden.
func storeWithFate(t *testing.T, rnd *rand.Rand, fate string) (s smallStore, hidesLines bool) {
	const period = "\n  - {from: %s, store: tsdb, object_store: %s, schema: v13, index: {prefix: index_, period: 24h}}"
	first, indexStore := t.TempDir(), []string{schema.StoreBoltDB, schema.StoreTSDB}[rnd.IntN(2)]
	s = newSmallStore(t, indexStore).
		with(fmt.Sprintf("storage_config: {named_stores: {filesystem: {first: {directory: %s}, "+
			"next: {directory: %s}}}}", first, t.TempDir())).
		amended("\n  - {from: 2026-01-01", fmt.Sprintf(period, "2025-01-01", "first")+"\n  - {from: 2026-01-11")
	s.flush("8 bob")
	require.NoError(t, os.RemoveAll(filepath.Join(first, "__logstore__"))) // The flush marks each period's directory.
	// The directory of a period that has not begun may be empty.
	if rnd.IntN(2) == 0 {
		s = s.amended("\ncompactor:", fmt.Sprintf(period, "2200-01-01", "next")+"\ncompactor:")
	}
	if rnd.IntN(2) == 0 {
		writeFile(t, first, "NOT_MOUNTED.txt")
	}
	age := time.Since(time.Date(2026, 1, 11, 0, 0, 0, 0, time.UTC)).Truncate(time.Hour) - time.Hour
	switch fate {
	case mounted:
		s.flush("1 ann", "2 bob")
	case unused:
		writeFile(t, first, "__logstore__", "bucket.json")
	case expired:
		s = s.with(fmt.Sprintf("limits_config: {retention_period: %s}", age))
	case partKept:
		s = s.with(fmt.Sprintf(`limits_config: {retention_period: %s, retention_stream: `+
			`[{selector: '{app="api"}', period: %s}]}`, age, 2*age))
	}
	return s, fate == unmounted || fate == partKept
}

// The law: a verified migration and a backup exit with 3 if and only if they lack lines that the next run would
// lack, too. They say "verified" and "complete" only if they lack none at all.
func TestSuccessMeansThatNothingIsMissing(t *testing.T) {
	fates := []string{mounted, unmounted, unused, expired, partKept}
	ends := []string{stopped, running, killed, killedIndexed}
	for seed := range testshort.Rounds(2 * len(fates) * len(ends)) {
		fate, end := fates[seed%len(fates)], ends[seed%len(ends)]
		t.Run(fmt.Sprint(seed, " ", fate, " and ", end), func(t *testing.T) {
			t.Parallel()
			rnd := rand.New(rand.NewPCG(uint64(seed), 2))
			from, hidesLines := storeWithFate(t, rnd, fate)
			writeFile(t, from.open().cfg.Ingester.WAL.Dir, "lock")
			switch end {
			case running:
				from.lockWAL(from, time.Now().Add(-time.Hour))
				from.logUnflushedLine()
			case killed:
				from.logUnflushedLine()
			case killedIndexed:
				from.crash("9 cid")
				writeFile(t, from.open().cfg.Common.PathPrefix, "pending-index", "index_20464@segment")
			}
			if rnd.IntN(2) == 0 {
				from.crash("8 bob") // A replica's copy is no omission.
			}
			want := cli.ExitOK
			if hidesLines || end == killed || (end == killedIndexed && fate != expired) {
				want = cli.ExitFindings
			}
			isWhole := want == cli.ExitOK && end != running

			to := newSmallStore(t, schema.StoreTSDB)
			output := from.migrateTo(to, want, "-write", "-verify")
			require.Equal(t, isWhole, strings.Contains(output, "verified"), output)
			require.Contains(t, to.indexedLines(), "8 bob")
			if end == stopped {
				from.migrateTo(to, cli.ExitOK, "-verify", "-from=2026-01-11")
			}

			code, stdout, stderr := from.run("backup", "-config.file="+from.config, t.TempDir())
			require.Equal(t, want, code, stdout+stderr)
			require.Equal(t, isWhole, strings.Contains(stdout, "is complete"), stdout)
			require.Equal(t, end == running || end == killed, strings.Contains(stdout, "left for the next"), stdout)
		})
	}
}

func TestLostRulesAreHeld(t *testing.T) {
	const marker, group, other = "__logstore__/state/rules.marker", "rules/acme/YQ==/YQ==", "rules/acme/YQ==/Yg=="
	for name, c := range map[string]struct {
		before, after []string
		isLost        bool
	}{
		"the bucket is emptied":        {[]string{marker, group}, nil, true},
		"it has got another group":     {[]string{marker, group}, []string{other}, true},
		"the last group is removed":    {[]string{marker, group}, []string{marker}, false},
		"only the marker has expired":  {[]string{marker, group}, []string{group}, false},
		"Loki removes its last group":  {[]string{group}, nil, false},
		"a bucket without any is lost": {[]string{marker}, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			n, dir := newNightly(t), t.TempDir()
			n.configure("ruler: {storage: {type: filesystem, local: {directory: " + dir + "}}}")
			fill := func(keys ...string) {
				require.NoError(t, os.RemoveAll(dir))
				for _, key := range keys {
					writeFile(t, dir, key)
				}
			}
			n.flush(1, "api", 0, "paid")
			fill(c.before...)
			first := n.backup(cli.ExitOK, n.file)
			fill(c.after...)
			if c.isLost {
				want := []snapshot.LostDay{{Tenant: "acme", Day: snapshot.RulesDay, Snapshot: first.Name}}
				for range 3 {
					result := n.backup(cli.ExitFindings, n.file, "-keep=1")
					require.Equal(t, want, result.Lost)
					require.NotContains(t, result.RemovedSnapshots, first.Name)
				}
			}
			var flags []string
			if c.isLost && c.after == nil {
				fill(group)
			} else if c.isLost {
				flags = append(flags, "-accept-loss")
			}
			require.Contains(t, n.backup(cli.ExitOK, n.file, append(flags, "-keep=1")...).RemovedSnapshots, first.Name)
			n.backup(cli.ExitOK, n.file, "-keep=1")
		})
	}
}
