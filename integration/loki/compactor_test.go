package loki

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/loki/conformance"
	"logstore/integration/loki/lokibuckets"
)

// indexFiles returns the index objects of a bucket in a directory, by table.
func indexFiles(t *testing.T, bucket string) map[string][]string {
	t.Helper()
	out := map[string][]string{}
	paths, err := filepath.Glob(filepath.Join(bucket, "index", "index_*", "*"))
	require.NoError(t, err)
	for _, path := range paths {
		info, err := os.Stat(path)
		require.NoError(t, err)
		names := []string{path}
		if info.IsDir() {
			names, err = filepath.Glob(filepath.Join(path, "*"))
			require.NoError(t, err)
		}
		for _, name := range names {
			rel, err := filepath.Rel(filepath.Join(bucket, "index"), name)
			require.NoError(t, err)
			out[filepath.Dir(rel)] = append(out[filepath.Dir(rel)], filepath.Base(rel))
		}
	}
	return out
}

// TestFixturesCompacted compacts the tables and small chunks of each bucket written by Loki, and checks that the
// recorded queries have the same results: on the process that did it, and on one that has only the bucket.
func TestFixturesCompacted(t *testing.T) {
	t.Parallel()
	for _, name := range lokibuckets.Names(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // most of it is waiting
			c := lokibuckets.Open(t, name)
			cases, err := conformance.Read(filepath.Join(filepath.Dir(c.Config), "queries.jsonl"))
			require.NoError(t, err)
			p := prepareOnBucket(t, c)
			p.Args = append(p.Args, harness.QuickCompaction...)
			check := func(when string) {
				cases := checkSizes(t, p, cases)
				for i, why := range runCases(p.URL, cases) {
					if why != "" {
						t.Errorf("%s: %s\n  %s\n  %s", when, cases[i].ID, cases[i].Query(), why)
					}
				}
			}
			p.Start()
			check("while it is compacted")
			p.WaitCompacted(time.Minute)
			check("compacted")
			require.NoError(t, p.Stop(), p.Log())
			if _, err := os.Stat(filepath.Join(c.Bucket, "index")); err == nil && !isS3(t, c) {
				for table, files := range indexFiles(t, c.Bucket) {
					require.Len(t, files, 1, "files of %s", table)
					if strings.Contains(name, "-tsdb-") {
						require.Regexp(t, `^\d+-compactor-\d+-\d+-[0-9a-f]+\.tsdb\.gz$`, files[0])
					} else {
						require.True(t, strings.HasPrefix(files[0], "compactor-"), files[0])
					}
				}
			}
			for _, dir := range []string{"index-active", "index-cache"} {
				require.NoError(t, os.RemoveAll(filepath.Join(filepath.Dir(c.Config), dir)))
			}
			p.Start()
			check("from the compacted bucket")
			require.NoError(t, p.Stop(), p.Log())
		})
	}
}

func isS3(t *testing.T, c *lokibuckets.Case) bool {
	t.Helper()
	text, err := os.ReadFile(c.Config)
	require.NoError(t, err)
	return strings.Contains(string(text), "object_store: s3")
}

// TestStoppedCompactorLetsGo checks that a stopped process has released the compactor's lock.
func TestStoppedCompactorLetsGo(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p := harness.NewProcess(t, dir, harness.QuickCompaction...)
	p.Start()
	// holding returns the expiry times of the existing locks in ms; 0 is a released lock.
	holding := func() (out []int64) {
		require.NoError(t, filepath.WalkDir(dir, func(path string, d os.DirEntry, err error) error {
			if err != nil || d.IsDir() || filepath.Base(filepath.Dir(path)) != "lock" {
				return nil //nolint:nilerr // files are created and removed meanwhile
			}
			body, err := os.ReadFile(path)
			var held struct{ Expires int64 }
			if err == nil && json.Unmarshal(body, &held) == nil {
				out = append(out, held.Expires)
			}
			return nil
		}))
		return out
	}
	require.Eventually(t, func() bool { l := holding(); return len(l) == 1 && l[0] > 0 }, time.Minute, 50*time.Millisecond)
	require.NoError(t, p.Stop(), p.Log())
	require.Equal(t, []int64{0}, holding())
}
