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
	"sync"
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
	text = correctLabels(tb, name, text)
	require.NoError(tb, os.WriteFile(filepath.Join(dir, "queries.jsonl"), text, 0o666))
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

// correctLabels corrects the recorded lists of labels that a flush has changed in Loki (docs/loki-differences.md).
func correctLabels(tb testing.TB, name string, queries []byte) (corrected []byte) {
	tb.Helper()
	onTSDB := sync.OnceValue(func() []Query { return Open(tb, "l37-tsdb-raw").Queries })
	for line := range bytes.Lines(queries) {
		var q Query
		require.NoError(tb, json.Unmarshal(line, &q))
		switch {
		case name == "l37-tsdb-shared" && q.ID == "labels-85":
			// This pod only shares an index file with the others. Loki's series of the same hour lack it.
			line = bytes.Replace(line, []byte(`"mid-1", `), nil, 1)
		case !strings.Contains(name, "tsdb") && q.Group == "labels" && strings.Contains(q.Param("query"), `zone!="a"`):
			// Loki leaves out the streams without a zone. On tsdb it has the whole list for the same lines.
			i := slices.IndexFunc(onTSDB(), func(other Query) bool { return other.ID == q.ID })
			require.GreaterOrEqual(tb, i, 0, q.ID)
			line = bytes.Replace(line, q.Expect.Body, onTSDB()[i].Expect.Body, 1)
		}
		corrected = append(corrected, line...)
	}
	return corrected
}
