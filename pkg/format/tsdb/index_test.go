package tsdb

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/format/schema"
)

// found is the result of a lookup for a series, in a form that can be compared.
type found struct {
	Labels, Tenant string
	Fingerprint    uint64
	Chunks         []Chunk
}

// query selects series, of one tenant or of all.
type query struct {
	Tenant   string
	Matchers []*labels.Matcher
}

// all returns the matchers, including that of the tenant.
func (q query) all() []*labels.Matcher {
	if q.Tenant == "" {
		return q.Matchers
	}
	return append([]*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, TenantLabel, q.Tenant)}, q.Matchers...)
}

func lookUp(tb testing.TB, x *Index, q query, from, through int64) []found {
	tb.Helper()
	refs, err := Select(x, q.all())
	require.NoError(tb, err)
	r := x.NewReader()
	var out []found
	for _, ref := range refs {
		var s Series
		require.NoError(tb, r.Series(ref, &s))
		lbls, tenant, err := s.Labels()
		require.NoError(tb, err)
		f := found{Labels: lbls.String(), Tenant: tenant, Fingerprint: s.Fingerprint}
		require.NoError(tb, s.Chunks(from, through, func(c Chunk) error {
			f.Chunks = append(f.Chunks, c)
			return nil
		}))
		out = append(out, f)
	}
	return out
}

// randomSeries returns up to 60 series with a few labels, some of them without the first.
func randomSeries(rng *rand.Rand, tenants int) []written {
	var out []written
	seen := map[string]bool{}
	for range 1 + rng.IntN(60) {
		b := labels.NewBuilder(labels.FromStrings("job", fmt.Sprint("j", rng.IntN(3)), "pod", fmt.Sprint("p", rng.IntN(20))))
		if rng.IntN(2) == 0 {
			b.Set("app", fmt.Sprint("a", rng.IntN(4)))
		}
		s := written{labels: b.Labels()}
		if tenants > 0 {
			s.tenant = fmt.Sprint("t", rng.IntN(tenants))
		}
		if key := s.tenant + s.labels.String(); seen[key] {
			continue
		} else {
			seen[key] = true
		}
		for range 1 + rng.IntN(40) {
			from := int64(1768003200000) + rng.Int64N(86400000)
			s.chunks = append(s.chunks, Chunk{
				From: from, Through: from + rng.Int64N(7200000), KB: rng.Uint64N(3000), Entries: rng.Uint64N(1e6), Checksum: rng.Uint32(),
			})
		}
		slices.SortFunc(s.chunks, func(a, b Chunk) int {
			return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Through, b.Through), cmp.Compare(a.Checksum, b.Checksum))
		})
		out = append(out, s)
	}
	return out
}

// naive returns the result of a query by matching every series.
func naive(series []written, q query, from, through int64) []found {
	var out []found
	for _, s := range series {
		ok := q.Tenant == "" || q.Tenant == s.tenant
		for _, m := range q.Matchers {
			ok = ok && m.Matches(s.labels.Get(m.Name))
		}
		if !ok {
			continue
		}
		f := found{Labels: s.labels.String(), Tenant: s.tenant, Fingerprint: schema.Fingerprint(s.labels)}
		for _, c := range s.chunks {
			if c.Through >= from && c.From <= through {
				f.Chunks = append(f.Chunks, c)
			}
		}
		out = append(out, f)
	}
	return out
}

// TestAgainstModel compares the results of random queries on random files with those of the naive evaluation.
func TestAgainstModel(t *testing.T) {
	seed := testseed.Of(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	for range 200 {
		tenants := rng.IntN(3)
		series := randomSeries(rng, tenants)
		x, err := Open(build(byte(2+rng.IntN(2)), series))
		require.NoError(t, err)
		require.NoError(t, x.Check())
		for range 10 {
			q := query{}
			if tenants > 0 {
				q.Tenant = fmt.Sprint("t", rng.IntN(tenants+1))
			}
			for range rng.IntN(4) {
				name := []string{"job", "pod", "app", "none"}[rng.IntN(4)]
				value := []string{"", "j1", "p1", "a1", "j1|j2", "p1.*", ".*", "a1|", ".+", "p3|p4|p77"}[rng.IntN(10)]
				q.Matchers = append(q.Matchers, labels.MustNewMatcher(labels.MatchType(rng.IntN(4)), name, value))
			}
			from := int64(1768003200000) + rng.Int64N(86400000)
			through := from + rng.Int64N(7200000)
			want, got := naive(series, q, from, through), lookUp(t, x, q, from, through)
			order := func(a, b found) int { return cmp.Or(cmp.Compare(a.Labels, b.Labels), cmp.Compare(a.Tenant, b.Tenant)) }
			slices.SortFunc(want, order)
			slices.SortFunc(got, order)
			require.Equal(t, want, got, "%v", q)
		}
	}
}

func TestLabels(t *testing.T) {
	x, err := Open(build(3, []written{
		{tenant: "t", labels: labels.FromStrings("b", "2", "a", "1"), chunks: []Chunk{{From: 5, Through: 9}}},
		{tenant: "u", labels: labels.FromStrings("b", "3"), chunks: []Chunk{{From: -7, Through: 2}}},
	}))
	require.NoError(t, err)
	var names, values []string
	x.LabelNames(func(name string) { names = append(names, name) })
	for _, name := range []string{"b", "c"} {
		lists, err := x.Matching(name, func(value string) bool {
			values = append(values, value)
			return false
		})
		require.NoError(t, err)
		require.Empty(t, lists)
	}
	require.Equal(t, []string{"a", "b"}, names)
	require.Equal(t, []string{"2", "3"}, values)
	from, through := x.Bounds()
	require.Equal(t, []int64{-7, 9}, []int64{from, through})
	require.Len(t, lookUp(t, x, query{Tenant: "u"}, math.MinInt64, math.MaxInt64)[0].Chunks, 1)
	require.Empty(t, lookUp(t, x, query{Tenant: "v"}, math.MinInt64, math.MaxInt64))
}

func TestEmptyFile(t *testing.T) {
	for version := byte(minVersion); version <= maxVersion; version++ {
		x, err := Open(build(version, nil))
		require.NoError(t, err)
		require.NoError(t, x.Check())
		require.Empty(t, lookUp(t, x, query{}, math.MinInt64, math.MaxInt64))
		x, err = Open(build(version, []written{{labels: labels.FromStrings("a", "b")}}))
		require.NoError(t, err)
		require.NoError(t, x.Check())
		require.Len(t, lookUp(t, x, query{}, math.MinInt64, math.MaxInt64), 1, "a series without chunks")
	}
}

// TestDamage flips a bit in each byte of a file: lookups return an error or the same result, never another one.
func TestDamage(t *testing.T) {
	series := []written{
		{labels: labels.FromStrings("app", "x", "job", "y"), chunks: []Chunk{{From: 1, Through: 2, KB: 3, Entries: 4, Checksum: 5}}},
		{labels: labels.FromStrings("app", "z"), chunks: []Chunk{{From: 1, Through: 2, Checksum: 6}, {From: 2, Through: 8, Checksum: 7}}},
	}
	for version := byte(minVersion); version <= maxVersion; version++ {
		good := build(version, series)
		x, err := Open(good)
		require.NoError(t, err)
		want := lookUp(t, x, query{}, 0, 10)
		silent := 0
		for i := range good {
			bad := slices.Clone(good)
			bad[i] ^= 0x40
			x, err := Open(bad)
			if err == nil {
				err = x.Check()
			}
			if err == nil {
				// Padding and what is not needed for reading may have any value.
				silent++
				require.Equal(t, want, lookUp(t, x, query{}, 0, 10), "byte %d", i)
				continue
			}
			require.ErrorIs(t, err, ErrCorrupt, "byte %d", i)
		}
		require.Less(t, silent, 80)
		for n := range good {
			_, err := Open(good[:n])
			require.ErrorIs(t, err, ErrCorrupt, "%d bytes", n)
		}
	}
}

// TestCheckFindsUnknownSymbols has series with valid checksums that name a symbol behind the end of the table.
func TestCheckFindsUnknownSymbols(t *testing.T) {
	for _, lbls := range []labels.Labels{labels.FromStrings("a", "z"), labels.FromStrings("z", "a")} {
		x, err := Open(build(maxVersion, []written{{labels: lbls, chunks: []Chunk{{From: 1, Through: 2}}}}))
		require.NoError(t, err)
		x.symbols = x.symbols[:len(x.symbols)-1]
		require.ErrorIs(t, x.Check(), ErrCorrupt)
	}
}

// TestLabelsOutliveTheFile overwrites a file after it was read. An unmapped one would end the process.
func TestLabelsOutliveTheFile(t *testing.T) {
	builder, lbls := NewBuilder(maxVersion), labels.FromStrings("app", "x")
	builder.Add("acme", lbls, 1, Chunk{From: 1, Through: 2})
	b, err := builder.Bytes()
	require.NoError(t, err)
	x, err := Open(b)
	require.NoError(t, err)
	var got Found
	require.NoError(t, x.Each(func(f *Found) error {
		got = *f
		return nil
	}))
	clear(b)
	require.Equal(t, "acme", got.Tenant)
	require.Equal(t, lbls, got.Labels)
}

// FuzzOpen passes arbitrary bytes, with valid checksums where a mutation broke them, to everything that reads a file.
func FuzzOpen(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 4 {
		f.Add(build(2, randomSeries(rng, 0)))
		f.Add(build(3, randomSeries(rng, 2)))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if len(b) > 1<<20 {
			return
		}
		setChecksums(b)
		x, err := Open(b)
		if err != nil {
			require.True(t, errors.Is(err, ErrCorrupt), err)
			return
		}
		if err := x.Check(); err != nil {
			require.True(t, errors.Is(err, ErrCorrupt), err)
		}
		m := labels.MustNewMatcher(labels.MatchNotEqual, "app", "a1")
		_, _ = Select(x, query{Tenant: "t1", Matchers: []*labels.Matcher{m}}.all())
		x.LabelNames(func(name string) { _, _ = x.Matching(name, m.Matches) })
	})
}

// setChecksums sets the checksums of the table of contents and of its sections, so that mutations are not rejected by them.
func setChecksums(b []byte) {
	if len(b) < headerSize+tocSize {
		return
	}
	at := len(b) - tocSize
	set := func(start, end uint64) {
		if start <= end && end+4 <= uint64(len(b)) {
			binary.BigEndian.PutUint32(b[end:], crc32.Checksum(b[start:end], castagnoli))
		}
	}
	for i := range 7 {
		offset := binary.BigEndian.Uint64(b[at+8*i:])
		if offset < uint64(at) && offset+4 <= uint64(at) && i != 1 {
			set(offset+4, offset+4+uint64(binary.BigEndian.Uint32(b[offset:])))
		}
	}
	set(uint64(at), uint64(len(b)-4))
}

// TestCheckPostings checks that a postings list is rejected if it has a series that is not in the list of all.
func TestCheckPostings(t *testing.T) {
	var series []written
	for i := range 200 {
		series = append(series, written{labels: labels.FromStrings("app", fmt.Sprint(i%3), "pod", fmt.Sprint(i)), chunks: []Chunk{{From: 1, Through: 2}}})
	}
	b := build(maxVersion, series)
	x, err := Open(b)
	require.NoError(t, err)
	require.NoError(t, x.Check())
	_, x.all = x.entry(x.label("app")[0])
	require.ErrorIs(t, x.Check(), ErrCorrupt)
	require.ErrorContains(t, x.Check(), "missing from the list of all series")
}
