package series

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/decbuf"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/compress"
	"logstore/pkg/format/schema"
)

// shortFixture is the result of shortenRandomFile for fixtureSeed, in version 1. It is never written again.
const (
	shortFixture = "testdata/short-v1"
	fixtureSeed  = 7
)

var shortTenants = []string{"acme", "other"}

func openRows(t *testing.T, buckets map[string][]schema.Row) *boltindex.File {
	t.Helper()
	path := filepath.Join(t.TempDir(), "index")
	require.NoError(t, boltindex.Build(path, buckets))
	f, err := boltindex.Open(path)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, f.Close()) })
	return f
}

// requireSameAnswers compares all that lookups read of a short form with what they read of its file.
func requireSameAnswers(t *testing.T, f *boltindex.File, p *schema.PeriodConfig, b []byte) {
	t.Helper()
	short, err := OpenShort(b)
	require.NoError(t, err)
	require.Equal(t, "key", short.Key)
	for _, tenant := range append([]string{"absent"}, shortTenants...) {
		want, err := DecodeSet(f, p, tenant, testDay)
		require.NoError(t, err)
		got, err := short.DecodeSet(tenant)
		require.NoError(t, err)
		all, _ := want.All()
		require.Len(t, got.ids, len(all))
		require.Equal(t, want.At(all), got.At(all), "the streams differ")
		require.Equal(t, slices.Sorted(maps.Keys(want.names)), slices.Sorted(maps.Keys(got.names)))
		require.Equal(t, want.Bytes(), got.Bytes())

		wantRows, err := ReadChunkRows(f, tenant, testDay)
		require.NoError(t, err)
		rows, err := short.ReadChunkRows(tenant, testDay, nil)
		require.NoError(t, err)
		require.Equal(t, wantRows, rows, "the chunks differ")

		// A lookup also asks for streams that only other files have. The empty ID comes first.
		some := append([]schema.Series{{}}, want.At(slices.DeleteFunc(all, func(n uint32) bool { return n%3 == 1 }))...)
		wantSome := slices.Clone(some)
		wantRows.AddTo(wantSome, 0, 2*dayStart)
		rows, err = short.ReadChunkRows(tenant, testDay, some)
		require.NoError(t, err)
		require.Less(t, len(rows.ids), len(some), "other streams are decoded")
		rows.AddTo(some, 0, 2*dayStart)
		require.Equal(t, wantSome, some, "the chunks differ")
	}
}

// shortenRandomFile returns a file with random streams of two tenants, its period, and its short form.
func shortenRandomFile(t *testing.T, seed uint64) (*boltindex.File, *schema.PeriodConfig, []byte) {
	values := []string{"a", "b", "\x00", `"`, "grün", "\U0001FAE9", string(make([]byte, 300))}
	r, p := rand.New(rand.NewPCG(seed, 0)), schema.DefaultPeriod
	p.Schema = schema.Version(9 + seed%5)
	buckets := map[string][]schema.Row{}
	for n := range 1 + 3*seed {
		var rows schema.RowBuffer
		tenant := shortTenants[r.IntN(2)]
		lbls := labels.FromStrings("n", fmt.Sprint(n), fmt.Sprint("l", r.IntN(3)), values[r.IntN(len(values))])
		for _, id := range schema.SeriesIDsOf(lbls) {
			p.AppendSeries(&rows, tenant, testDay, id, lbls)
			for range r.IntN(5) {
				name := schema.ChunkName{Layout: schema.Layout(r.IntN(2))}
				name.Tenant, name.Fingerprint, name.Checksum = tenant, r.Uint64(), r.Uint32()
				name.Through = dayStart + r.Int64N(schema.MillisPerDay)
				name.From = name.Through - r.Int64N(schema.MillisPerDay)
				p.AppendChunk(&rows, schema.Periods{p}.DayRanges(name.Through, name.Through)[0], id, name)
			}
		}
		bucket := []string{boltindex.SharedBucket, tenant}[seed%2]
		buckets[bucket] = append(buckets[bucket], rows.Rows...)
	}
	f := openRows(t, buckets)
	b, err := Shorten(f, &p, testDay, shortTenants, "key")
	require.NoError(t, err)
	return f, &p, b
}

func TestShortFormsAgainstPlain(t *testing.T) {
	for seed := range uint64(20) {
		f, p, b := shortenRandomFile(t, seed)
		requireSameAnswers(t, f, p, b)
	}
}

func TestFormatOfShortForms(t *testing.T) {
	f, p, b := shortenRandomFile(t, fixtureSeed)
	stored, err := os.ReadFile(shortFixture)
	require.NoError(t, err)
	requireSameAnswers(t, f, p, stored)

	// The bytes of zstd may change with its library.
	sections := func(b []byte) (all [][]byte) {
		short, err := OpenShort(b)
		require.NoError(t, err)
		for _, tenant := range shortTenants {
			text, err := compress.Zstd.AppendDecompress(nil, short.tenants[tenant].labels, 0, maxSection)
			require.NoError(t, err)
			all = append(all, short.tenants[tenant].entries, short.tenants[tenant].chunks, text)
		}
		return all
	}
	require.Equal(t, sections(stored), sections(b))
}

func TestDamagedShortFormIsRefused(t *testing.T) {
	b, err := os.ReadFile(shortFixture)
	require.NoError(t, err)
	for i := range b {
		_, err := OpenShort(b[:i])
		require.ErrorIs(t, err, boltindex.ErrCorrupt, "cut at %d", i)
		b[i] ^= 1
		_, err = OpenShort(b)
		require.ErrorIs(t, err, boltindex.ErrCorrupt, "changed at %d", i)
		b[i] ^= 1
	}

	short, err := OpenShort(b)
	require.NoError(t, err)
	clear(b)
	_, err = short.ReadChunkRows("acme", testDay, nil)
	require.ErrorIs(t, err, boltindex.ErrCorrupt, "overwritten while it is open")
}

func TestChunksWithoutLabelsGetNoShortForm(t *testing.T) {
	var rows schema.RowBuffer
	p, name := schema.DefaultPeriod, schema.ChunkName{}
	name.Tenant, name.From, name.Through = "acme", dayStart, dayStart
	id := schema.SeriesIDOf(labels.FromStrings("app", "a"))
	p.AppendChunk(&rows, schema.Periods{p}.DayRanges(dayStart, dayStart)[0], id, name)
	f := openRows(t, map[string][]schema.Row{boltindex.SharedBucket: rows.Rows})
	_, err := Shorten(f, &p, testDay, shortTenants, "key")
	require.ErrorContains(t, err, "do not fit")
}

// FuzzShort wraps its input in a valid checksum and a valid zstd frame, which random bytes would never pass.
func FuzzShort(f *testing.F) {
	stored, err := os.ReadFile(shortFixture)
	require.NoError(f, err)
	short, err := OpenShort(stored)
	require.NoError(f, err)
	acme := short.tenants["acme"]
	text, err := compress.Zstd.AppendDecompress(nil, acme.labels, 0, maxSection)
	require.NoError(f, err)
	f.Add(acme.entries, acme.chunks, text, []byte{})
	f.Add(acme.entries, acme.chunks[:9], text[:9], []byte{})
	f.Add(acme.entries[:50], acme.chunks, []byte{0, 0, 1}, []byte{1, 'x', 0, 0, 1, 0})

	f.Fuzz(func(t *testing.T, entries, chunks, text, rest []byte) {
		compressed, err := compress.Zstd.AppendCompress(nil, text)
		require.NoError(t, err)
		b := []byte(shortMagic)
		for _, section := range [][]byte{[]byte("key"), []byte("acme"), entries, chunks, compressed} {
			b = decbuf.AppendString(b, section)
		}
		b = append(b, rest...)
		isValid := func(err error) bool {
			if err != nil {
				require.ErrorIs(t, err, boltindex.ErrCorrupt)
			}
			return err == nil
		}
		short, err := OpenShort(binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
		if !isValid(err) {
			return
		}
		for tenant := range short.tenants {
			set, err := short.DecodeSet(tenant)
			if !isValid(err) {
				continue
			}
			all, _ := set.All()
			require.NoError(t, set.AddLabels(Query{}, "n", map[string]struct{}{}))
			for _, wanted := range [][]schema.Series{nil, set.At(all)} {
				if rows, err := short.ReadChunkRows(tenant, testDay, wanted); isValid(err) {
					rows.AddTo(set.At(all), 0, 2*dayStart)
				}
			}
		}
	})
}
