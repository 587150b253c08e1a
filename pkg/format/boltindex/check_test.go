package boltindex

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	bolt "go.etcd.io/bbolt"

	"logstore/pkg/format/schema"
)

// sampleFiles returns files written by Build and by bbolt: with inline buckets, overflow pages, branches, free pages and
// an odd page size.
func sampleFiles(t testing.TB) [][]byte {
	t.Helper()
	rng := rand.New(rand.NewPCG(11, 12))
	dir := t.TempDir()
	var out [][]byte
	add := func(path string) {
		b, err := os.ReadFile(path)
		require.NoError(t, err)
		out = append(out, b)
	}
	rows, _ := randomRows(rng, 400, 40)
	big := append(rows, row("zbig", string(make([]byte, 9000))))
	built := filepath.Join(dir, "built")
	require.NoError(t, Build(built, map[string][]schema.Row{"a": {row("k", "v")}, SharedBucket: big}))
	add(built)
	for i, pageSize := range []int{1024, 4096} {
		path := filepath.Join(dir, string(rune('a'+i)))
		db, err := bolt.Open(path, 0o666, &bolt.Options{PageSize: pageSize})
		require.NoError(t, err)
		for range 3 {
			rows, _ := randomRows(rng, 120, 20)
			require.NoError(t, db.Update(func(tx *bolt.Tx) error {
				small, err := tx.CreateBucketIfNotExists([]byte("acme"))
				require.NoError(t, err)
				require.NoError(t, small.Put([]byte("k"), []byte("v")))
				b, err := tx.CreateBucketIfNotExists([]byte(SharedBucket))
				require.NoError(t, err)
				for _, r := range rows {
					require.NoError(t, b.Put(r.Key, r.Value))
				}
				return b.Put([]byte("zbig"), make([]byte, 9000))
			}))
		}
		require.NoError(t, db.Close())
		add(path)
	}
	return out
}

// scan reads a whole file through the API for readers, and returns the number of rows.
func scan(path string) (n int, err error) {
	f, err := Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	err = f.ViewBuckets(func(_ string, c *Cursor) error {
		for k, _ := c.First(); k != nil; k, _ = c.Next() {
			n++
		}
		c.Seek([]byte("a"))
		return nil
	})
	return n, err
}

func TestCheckAccepts(t *testing.T) {
	for _, b := range sampleFiles(t) {
		require.NoError(t, check(b))
		path := filepath.Join(t.TempDir(), "f")
		require.NoError(t, os.WriteFile(path, b, 0o666))
		n, err := scan(path)
		require.NoError(t, err)
		require.Greater(t, n, 100)
	}
}

// TestCheckTorn truncates files at each kilobyte, clears pages in them, and checks that each error is ErrCorrupt.
func TestCheckTorn(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	for _, b := range sampleFiles(t) {
		// The last pages may be free ones, without which the file is valid.
		refused := 0
		for cut := 0; cut < len(b); cut += 1024 {
			require.NoError(t, os.WriteFile(path, b[:cut], 0o666))
			_, err := scan(path)
			if err != nil {
				require.ErrorIs(t, err, ErrCorrupt)
				refused++
			}
			torn := bytes.Clone(b)
			clear(torn[cut:min(cut+4096, len(b))])
			require.NoError(t, os.WriteFile(path, torn, 0o666))
			if _, err := scan(path); err != nil {
				require.ErrorIs(t, err, ErrCorrupt)
			}
		}
		require.Greater(t, refused, len(b)/1024/2)
	}
}

// TestCheckBitFlips flips random bits of the files. What Check accepts must be readable: a panic or a fault is recovered
// and returned as an error.
func TestCheckBitFlips(t *testing.T) {
	rng := rand.New(rand.NewPCG(13, 14))
	path := filepath.Join(t.TempDir(), "f")
	for _, b := range sampleFiles(t) {
		refused := 0
		const tries = 300
		for range tries {
			bad := bytes.Clone(b)
			for range rng.IntN(3) + 1 {
				at := rng.IntN(len(b))
				if rng.IntN(2) == 0 { // page and element headers, where errors do most harm
					at = min(at/512*512+rng.IntN(48), len(b)-1)
				}
				bad[at] ^= 1 << rng.IntN(8)
			}
			if err := check(bad); err != nil {
				require.ErrorIs(t, err, ErrCorrupt)
				refused++
				continue
			}
			require.NoError(t, os.WriteFile(path, bad, 0o666))
			_, err := scan(path)
			require.NoError(t, err)
		}
		require.Greater(t, refused, tries/30)
	}
}

func FuzzCheck(f *testing.F) {
	for _, b := range sampleFiles(f) {
		f.Add(b[:min(len(b), 64<<10)])
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if err := check(b); err != nil {
			require.ErrorIs(t, err, ErrCorrupt)
			return
		}
		path := filepath.Join(t.TempDir(), "f")
		require.NoError(t, os.WriteFile(path, b, 0o666))
		_, err := scan(path)
		require.NoError(t, err)
	})
}

// TestBitFlips flips a bit in every 97th byte of a file, and checks that Check reports it as corrupt.
func TestBitFlips(t *testing.T) {
	path := filepath.Join(t.TempDir(), "table")
	rows := make([]schema.Row, 300)
	for i := range rows {
		rows[i] = schema.Row{Key: fmt.Appendf(nil, "row %04d", i), Value: []byte("value")}
	}
	require.NoError(t, Build(path, map[string][]schema.Row{"acme": rows}))
	require.NoError(t, Check(path))
	original, err := os.ReadFile(path)
	require.NoError(t, err)
	for at := firstPage * buildPageSize; at < len(original); at += 97 {
		damaged := bytes.Clone(original)
		damaged[at] ^= 0x10
		require.NoError(t, os.WriteFile(path, damaged, 0o600))
		require.ErrorIs(t, Check(path), ErrCorrupt, at)
	}
}
