package lokibuckets

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const archiveSuffix = ".tar.gz"

// Case is one unpacked bucket.
type Case struct {
	Name string
	// Bucket is the directory with the objects: in the layout of the filesystem's chunks_directory, or for an S3 case
	// by their keys.
	Bucket string
	// Config is Loki's configuration file, in which DATA_DIR, HTTP_PORT and GRPC_PORT have to be expanded.
	Config  string
	Queries []Query
}

// Query is a request and Loki's response.
type Query struct {
	ID     string      `json:"id"`
	Group  string      `json:"group"`
	Tenant string      `json:"tenant"`
	Method string      `json:"method"`
	Path   string      `json:"path"`
	Params [][2]string `json:"params"`
	Expect struct {
		Status int             `json:"status"`
		Body   json.RawMessage `json:"body"`
	} `json:"expect"`
}

// Param returns the first parameter with the name.
func (q *Query) Param(name string) string {
	for _, p := range q.Params {
		if p[0] == name {
			return p[1]
		}
	}
	return ""
}

// directory returns the directory of the archives, from any working directory in the module.
func directory(tb testing.TB) string {
	tb.Helper()
	dir, err := os.Getwd()
	require.NoError(tb, err)
	for {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Join(dir, "integration", "testdata", "loki-buckets")
		}
		require.NotEqual(tb, filepath.Dir(dir), dir, "no go.mod above the directory of the test")
		dir = filepath.Dir(dir)
	}
}

// Names returns the names of all cases.
func Names(tb testing.TB) []string {
	tb.Helper()
	entries, err := os.ReadDir(directory(tb))
	require.NoError(tb, err)
	var names []string
	for _, e := range entries {
		if name, ok := strings.CutSuffix(e.Name(), archiveSuffix); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	require.NotEmpty(tb, names)
	return names
}

// Open unpacks a case into a temporary directory.
func Open(tb testing.TB, name string) *Case {
	tb.Helper()
	dir := tb.TempDir()
	f, err := os.Open(filepath.Join(directory(tb), name+archiveSuffix))
	require.NoError(tb, err)
	defer f.Close()
	zr, err := gzip.NewReader(f)
	require.NoError(tb, err)
	tr := tar.NewReader(zr)
	for {
		h, err := tr.Next()
		if err == io.EOF {
			break
		}
		require.NoError(tb, err)
		require.True(tb, filepath.IsLocal(h.Name), h.Name)
		body, err := io.ReadAll(tr)
		require.NoError(tb, err)
		path := filepath.Join(dir, h.Name)
		require.NoError(tb, os.MkdirAll(filepath.Dir(path), 0o777))
		require.NoError(tb, os.WriteFile(path, body, 0o666))
	}
	c := &Case{Name: name, Bucket: filepath.Join(dir, "bucket"), Config: filepath.Join(dir, "config.yaml")}
	text, err := os.ReadFile(filepath.Join(dir, "queries.jsonl"))
	require.NoError(tb, err)
	sc := bufio.NewScanner(bytes.NewReader(text))
	sc.Buffer(nil, 64<<20)
	for sc.Scan() {
		var q Query
		require.NoError(tb, json.Unmarshal(sc.Bytes(), &q))
		c.Queries = append(c.Queries, q)
	}
	require.NoError(tb, sc.Err())
	require.NotEmpty(tb, c.Queries)
	return c
}
