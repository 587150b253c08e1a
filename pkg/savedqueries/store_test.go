package savedqueries

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/objstore/objstoretest"
)

var roomy = Config{MaxPerTenant: 100, MaxSize: 1000}

// listed returns the names and texts of a tenant's queries.
func listed(t *testing.T, s *Store, tenant string) []string {
	t.Helper()
	queries, warnings, err := s.List(t.Context(), tenant)
	require.NoError(t, err)
	require.Empty(t, warnings)
	var out []string
	for i := range queries {
		out = append(out, queries[i].Name+"="+queries[i].Query)
	}
	return out
}

func TestVersion1(t *testing.T) {
	const key = "__logstore__/saved-queries/a/6dc4f62143b555b2b1aee63f6d299a60.json"
	golden, err := os.ReadFile("testdata/v1.json")
	require.NoError(t, err)
	q := Query{
		Name:    "Failed payments / EU",
		Query:   `{service_name="payments"} | json | status="502"`,
		From:    "now-6h",
		To:      "now",
		Columns: []string{"status", "path"},
		SavedBy: "on-call",
		SavedAt: time.Date(2026, 3, 17, 12, 0, 0, 0, time.UTC),
	}
	bucket := objstoretest.NewMemory()
	require.NoError(t, New(roomy, bucket).Save(t.Context(), "a", &q))
	written, err := bucket.Get(t.Context(), key)
	require.NoError(t, err)
	require.Equal(t, string(golden), string(written))
	read, _, err := New(roomy, bucket).List(t.Context(), "a")
	require.NoError(t, err)
	require.Equal(t, []Query{q}, read)
}

// The view is an optional field of version 1, because earlier releases leave out objects of any other version.
func TestViewIsKeptInVersion1(t *testing.T) {
	bucket := objstoretest.NewMemory()
	s := New(roomy, bucket)
	q := Query{Name: "n", Query: "q", View: map[string]string{"tab": "table", "by": "status"}}
	require.NoError(t, s.Save(t.Context(), "a", &q))

	written, err := bucket.Get(t.Context(), keyOf("a", "n"))
	require.NoError(t, err)
	require.Contains(t, string(written), `{"version":1,"name":"n","query":"q","view":{"by":"status","tab":"table"},`)
	read, _, err := s.List(t.Context(), "a")
	require.NoError(t, err)
	require.Equal(t, []Query{q}, read)

	q.View["by"] = strings.Repeat("x", roomy.MaxSize)
	require.ErrorIs(t, s.Save(t.Context(), "a", &q), ErrLimit)
}

func TestProcessesShareQueriesAndTenantsDoNot(t *testing.T) {
	bucket, err := filesystem.New(filesystem.Config{Directory: t.TempDir()})
	require.NoError(t, err)
	one, other := New(roomy, bucket), New(roomy, bucket)
	require.Empty(t, listed(t, one, "a"))
	long := strings.Repeat("ü", maxNameLength)
	for _, name := range []string{"x", "X", "../b/x", long} {
		require.NoError(t, one.Save(t.Context(), "a", &Query{Name: name, Query: "1"}))
	}
	require.NoError(t, other.Save(t.Context(), "a", &Query{Name: "x", Query: "2"}))
	require.NoError(t, other.Save(t.Context(), "ab", &Query{Name: "x", Query: "3"}))
	require.NoError(t, other.Delete(t.Context(), "a", long))
	require.ErrorIs(t, other.Delete(t.Context(), "b", "x"), ErrNotFound)
	require.Equal(t, []string{"../b/x=1", "X=1", "x=2"}, listed(t, one, "a"))
	require.Equal(t, []string{"x=3"}, listed(t, one, "ab"))
}

func TestLimits(t *testing.T) {
	s := New(Config{MaxPerTenant: 3, MaxSize: 20}, objstoretest.NewMemory())
	var saves sync.WaitGroup
	for i := range 10 {
		saves.Go(func() {
			if err := s.Save(t.Context(), "a", &Query{Name: fmt.Sprint(i), Query: "1"}); err != nil {
				assert.ErrorIs(t, err, ErrLimit)
			}
		})
	}
	saves.Wait()
	all := listed(t, s, "a")
	require.Len(t, all, 3)
	require.NoError(t, s.Save(t.Context(), "a", &Query{Name: all[0][:1], Query: "2"}), "a replacement needs no room")
	require.NoError(t, s.Save(t.Context(), "b", &Query{Name: "n", Query: strings.Repeat("x", 19)}))
	require.ErrorIs(t, s.Save(t.Context(), "b", &Query{Name: "n", Query: strings.Repeat("x", 20)}), ErrLimit)
	require.ErrorIs(t, s.Save(t.Context(), "b", &Query{Name: "n", Query: "x", Columns: make([]string, 20)}), ErrLimit)
}

func TestInvalidQueries(t *testing.T) {
	s := New(roomy, objstoretest.NewMemory())
	for _, name := range []string{"", " ", "a\nb", "\xff", strings.Repeat("x", maxNameLength+1)} {
		require.ErrorIs(t, s.Save(t.Context(), "a", &Query{Name: name, Query: "1"}), ErrInvalid, "%q", name)
	}
	require.ErrorIs(t, s.Save(t.Context(), "a", &Query{Name: "n", Query: " "}), ErrInvalid)
	require.Empty(t, listed(t, s, "a"))
}

func TestUnreadableObjectsAreNamed(t *testing.T) {
	bucket := objstoretest.NewMemory()
	s := New(roomy, bucket)
	require.NoError(t, s.Save(t.Context(), "a", &Query{Name: "good", Query: "1"}))
	require.NoError(t, bucket.Put(t.Context(), Prefix+"a/1.json", nil))
	require.NoError(t, bucket.Put(t.Context(), Prefix+"a/2.json", []byte(`{"version":2,"name":"n","query":"1"}`)))
	queries, warnings, err := s.List(t.Context(), "a")
	require.NoError(t, err)
	require.Len(t, queries, 1)
	require.Len(t, warnings, 2)
	require.Contains(t, warnings[0], "a/1.json was skipped: it is damaged")
	require.Contains(t, warnings[1], "it has version 2")
}

func FuzzDecode(f *testing.F) {
	golden, err := os.ReadFile("testdata/v1.json")
	require.NoError(f, err)
	f.Add(golden)
	f.Fuzz(func(t *testing.T, body []byte) {
		if q, err := decode(body); err == nil {
			require.NoError(t, q.validate())
		}
	})
}
