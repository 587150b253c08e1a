package ingester

import (
	"math/rand/v2"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/decbuf"
	"logstore/pkg/format/chunk"
	"logstore/pkg/model"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

func TestSeqSet(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 300 {
		var s, other seqSet
		model := map[uint64]bool{}
		for range r.IntN(40) {
			if r.IntN(3) == 0 {
				lo := 1 + r.Uint64N(60)
				hi := lo + r.Uint64N(5)
				s.addSpan(seqSpan{lo, hi})
				for n := lo; n <= hi; n++ {
					model[n] = true
				}
				continue
			}
			n := 1 + r.Uint64N(60)
			s.add(n)
			model[n] = true
			if r.IntN(2) == 0 {
				other.add(n)
			}
		}
		last := uint64(0)
		for n := range uint64(80) {
			require.Equal(t, model[n], s.contains(n), "%d in %v", n, s)
			if model[n] {
				last = n
			}
		}
		require.Equal(t, last, s.last())
		require.Equal(t, len(model) == 0, len(s) == 0)
		require.True(t, s.containsAll(other))
		d := decbuf.Buf{B: s.appendTo(nil)}
		require.Equal(t, s, readSeqSet(&d))
		require.NoError(t, d.Err(errRecord))
		require.Empty(t, d.B)
		u := other
		u.union(s)
		require.True(t, u.containsAll(s) && s.containsAll(u))
	}
}

func samplePush(t testing.TB) ([]byte, *stream) {
	t.Helper()
	s := &stream{id: 7, tenant: &tenantState{name: "acme"}, labels: labels.FromStrings("app", "a", "pod", "p"), newest: minTime}
	var e batchEncoder
	for _, in := range []int{1, 2, 3} {
		entry := at(int64(in), "plain")
		e.addLocked(s, &entry)
		entry = at(int64(-in), "rich", "a", "b", "c", "")
		e.addLocked(s, &entry)
	}
	e.end()
	b := append([]byte(nil), e.buf...)
	n := len(b)
	d := definition{id: s.id, tenant: "acme", labels: s.labels}
	b = d.appendTo(b)
	return append(b, byte(len(b)-n), 0, 0, 0), s
}

func TestPushRecord(t *testing.T) {
	b, s := samplePush(t)
	var defs []definition
	var runs []entryBatch
	require.NoError(t, readPush(b, func(d definition) { defs = append(defs, d) }, func(id uint64, r entryBatch) {
		require.EqualValues(t, 7, id)
		require.NoError(t, r.Scan(b[r.lo:r.hi]))
		runs = append(runs, r)
	}))
	require.Equal(t, []definition{{7, "acme", s.labels}}, defs)
	require.Len(t, runs, 6)
	builder := chunk.NewBuilder(chunk.Version4)
	var pairs []model.Pair
	for k, r := range runs {
		require.EqualValues(t, k+1, r.seq)
		require.Equal(t, 1, r.Entries)
		require.NoError(t, appendBatch(builder, r.Kind(), b[r.lo:r.hi], &pairs))
	}
	got := entriesOf(t, "acme", s.labels, builder.Chunk())
	require.Equal(t, entry{"acme", s.labels.String(), -3, "rich", "a=b;c=;"}, got[0])
	require.Len(t, got, 6)
	for k := range b {
		// Every prefix is an error or, where a batch or definition ends, a shorter record.
		_ = readPush(b[:k], func(definition) {}, func(uint64, entryBatch) {})
	}
}

func samplePage(t testing.TB) []byte {
	t.Helper()
	s := &stream{id: 7, tenant: &tenantState{name: "acme"}, labels: labels.FromStrings("app", "a")}
	w := &spill{}
	for k := range 3 {
		p := &memChunk{stream: s, id: uint64(k + 1)}
		p.appendSmall(writeapi.KindPlain, chunk.AppendEntry(nil, int64(k), []byte("line")), 1, int64(k), int64(k))
		p.position.append(uint64(k+1), 1)
		w.takeLocked(p)
	}
	b, err := pageEncoding.AppendCompress(appendPage(nil, w), w.data)
	require.NoError(t, err)
	return b[wal.HeaderSize+1:]
}

func TestPageRecord(t *testing.T) {
	b := samplePage(t)
	got, size, skip, err := readPage(b)
	require.NoError(t, err)
	require.Len(t, got, 3)
	for _, item := range got {
		require.Equal(t, item.def.id, item.seqs.last())
	}
	fragments, err := indexedPage(got, b[skip:], size)
	require.NoError(t, err)
	data, err := new(fragmentReader).read(fragments[1])
	require.NoError(t, err)
	kind, run, rest, err := readSmallBatch(data)
	require.NoError(t, err)
	require.Empty(t, rest)
	require.Equal(t, writeapi.KindPlain, kind)
	ts, line, _, err := chunk.ReadEntry(run)
	require.NoError(t, err)
	require.EqualValues(t, 1, ts)
	require.Equal(t, "line", string(line))
	got[2].fragment.size++
	_, err = indexedPage(got, b[skip:], size)
	require.Error(t, err)
}

// indexedPage returns the fragments of a page record, as a replay makes them.
func indexedPage(items []pageItem, frames []byte, size int) ([]*fragment, error) {
	data, err := pageEncoding.AppendDecompress(nil, frames, size, size)
	if err != nil {
		return nil, err
	}
	var fragments []*fragment
	for k := range items {
		fragments = append(fragments, &items[k].fragment)
	}
	sp := &spiller{workers: 1}
	return fragments, sp.indexPage(pagePlace{memory: frames}, frames, data, fragments)
}

func FuzzRecords(f *testing.F) {
	b, _ := samplePush(f)
	f.Add(b)
	f.Add(samplePage(f))
	s := seqSet{{1, 5}, {9, 9}}
	d := definition{id: 1, tenant: "t", labels: labels.FromStrings("a", "b")}
	f.Add(s.appendTo(d.appendTo(nil)))
	f.Fuzz(func(t *testing.T, b []byte) {
		var pairs []model.Pair
		_ = readPush(b, func(definition) {}, func(_ uint64, r entryBatch) {
			data := b[r.lo:r.hi]
			builder := chunk.NewBuilder(chunk.Version3)
			scanned := r.Scan(data)
			added := appendBatch(builder, r.Kind(), data, &pairs)
			if scanned == nil {
				require.NoError(t, added)
				require.Equal(t, r.Entries, builder.Entries())
			}
		})
		_, _, _, _ = readCheckpoint(b)
		_ = readMarks(b, func(_ uint64, s seqSet) { require.False(t, len(s) == 0 && s.last() != 0) })
		items, size, skip, err := readPage(b)
		if err != nil || size >= 1<<20 {
			return
		}
		if fragments, err := indexedPage(items, b[skip:], size); err == nil {
			for _, f := range fragments {
				_, err := new(fragmentReader).read(f)
				require.NoError(t, err)
			}
		}
	})
}
