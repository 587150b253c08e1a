package deletes

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/schema"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/objstore/objstoretest"
)

const searchOfAnn = `{service_name=~".+|", __aggregated_metric__=""} | __search__=~"? user:ann"`

func TestRefusesWhatLokiCannotRead(t *testing.T) {
	for stages, refused := range map[string]bool{
		`| __search__=~"? user:ann"`:          true,
		`| json sku="items[*].sku" | sku="a"`: true,
		`| json sku="items[0].sku" | sku="a"`: false,
		`|= "items[*]"`:                       false,
	} {
		t.Run(stages, func(t *testing.T) {
			q, err := syntax.ParseLog(`{app="shop"} ` + stages)
			require.NoError(t, err)
			require.Equal(t, refused, refuseAdditions(q) != nil)
		})
	}
}

// queriesInTable returns the queries that Loki finds in the table of a member, in the order of their rows.
func queriesInTable(t *testing.T, m *member) (queries []string) {
	t.Helper()
	object, err := m.bucket.Get(t.Context(), m.tableKey())
	require.NoError(t, err)
	path := filepath.Join(t.TempDir(), "table")
	require.NoError(t, boltindex.Unpack(path, bytes.NewReader(object), true))
	f, err := boltindex.Open(path)
	require.NoError(t, err)
	defer f.Close()
	require.NoError(t, f.ViewBuckets(func(_ string, c *boltindex.Cursor) error {
		for k, v := c.First(); k != nil; k, v = c.Next() {
			if strings.HasPrefix(string(k), detailsHash) {
				queries = append(queries, string(v))
			}
		}
		return nil
	}))
	return queries
}

func TestFormatOfAProcessedSearch(t *testing.T) {
	m := newMember(t, objstoretest.NewMemory())
	p := Params{Query: searchOfAnn, Start: t0.Add(-48 * time.Hour).UnixNano(), End: t0.UnixNano()}
	_, err := m.Add(t.Context(), "acme", p)
	require.ErrorContains(t, err, "-search")
	p.IsSearch = true
	_, err = m.Add(t.Context(), "acme", p)
	require.NoError(t, err)
	m.lead(t, m.Requests("acme")[0].Parts[0])

	const processed = `{logstore="search", logstore!="search"}
# logstore: search "{service_name=~\".+|\", __aggregated_metric__=\"\"} | __search__=~\"? user:ann\""`
	require.Equal(t, []string{processed, searchOfAnn}, queriesInTable(t, m))
	q, err := syntax.ParseLog(processed)
	require.NoError(t, err)
	require.Empty(t, syntax.SearchAddition(q))
	for _, value := range []string{"", "search", "other"} {
		require.False(t, labels.Selector(q.Matchers).Matches(labels.FromStrings("logstore", value)))
	}

	reader := newMember(t, m.bucket)
	require.NoError(t, reader.Refresh(t.Context()))
	require.Equal(t, m.Requests("acme"), reader.Requests("acme"))
	require.True(t, NewMatcher(reader.Processed("acme"), labels.EmptyLabels()).Match(p.Start, []byte("user=ann"), nil))
}

// No query is read back as another one, whatever it looks like, and Loki can read each processed one.
func TestTheTableKeepsEveryQuery(t *testing.T) {
	lookAlike := (&Part{Query: searchOfAnn, State: Processed}).queryInTable()
	for query, isWrapped := range map[string]bool{
		searchOfAnn: true,
		searchOfAnn + "\n# logstore: nanoseconds 1 to 2": true,
		"{app=\"a\"} | __search__=~`? \"a\nb\r|= c\"`":   true,
		`{service_name=~".+|", service_name!="a"}`:       true,
		lookAlike:                   true,
		`{app="a"} |= "__search__"`: false,
		`{app="a"} |~ ".+|"`:        false,
	} {
		for _, state := range []string{Received, Processed} {
			table, part := newTable(), Part{Tenant: "acme", ID: "1", Query: query, State: state}
			table.put(part)
			object, err := table.encode(t.TempDir())
			require.NoError(t, err)
			read, err := decodeTable(t.TempDir(), object)
			require.NoError(t, err)
			require.Equal(t, table.parts, read.parts)
			require.False(t, read.hasBareSearch)

			written := part.queryInTable()
			if state == Received || !isWrapped {
				require.Equal(t, query, written)
				continue
			}
			require.NotContains(t, written, "\r", "Loki ends a comment there")
			q, err := syntax.ParseLog(written)
			require.NoError(t, err)
			require.Equal(t, `{logstore="search", logstore!="search"}`, q.String())
		}
	}
}

func TestASearchThatAnOlderLeaderHasProcessedIsWrittenAgain(t *testing.T) {
	m := newMember(t, objstoretest.NewMemory())
	rows := (&Part{Tenant: "acme", ID: "1", State: Processed}).rows()
	rows[1].Value = []byte(searchOfAnn)
	path := filepath.Join(t.TempDir(), "table")
	require.NoError(t, boltindex.Build(path, map[string][]schema.Row{boltindex.SharedBucket: rows}))
	object, err := boltindex.Compress(path)
	require.NoError(t, err)
	require.NoError(t, m.writeTable(t.Context(), object, noFence))

	m.lead(t)
	require.True(t, strings.HasPrefix(queriesInTable(t, m)[0], processedSearchPrefix))
	require.Equal(t, searchOfAnn, m.Requests("acme")[0].Query)
}
