package fsck

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

func TestChunksOfWithACompactionBeforeEachRequest(t *testing.T) {
	for _, passes := range testshort.Cases([]int{2, 1}) {
		for at, isReached := 0, true; isReached; at++ {
			r := newRig(t)
			deleted, kept := r.flush(firstDay, "ann"), r.flush(firstDay.Add(time.Second), "bob")
			tables, err := r.Tables(t.Context(), AllDays)
			require.NoError(t, err)
			pass, requests := r.compactor(), 0
			r.objects.before = func(string, string) error {
				if requests++; requests == at+1 {
					for range passes {
						pass()
					}
				}
				return nil
			}

			contents, err := r.ChunksOf(t.Context(), tables[0])
			require.NoError(t, err)
			require.True(t, names(contents.Chunks, kept), "%d passes before request %d", passes, at)
			if at == 0 {
				require.False(t, names(contents.Chunks, deleted), "it was replaced before the call")
			}
			if isReached = requests > at; !isReached {
				require.Greater(t, at, 4, "the manifests, two listings and two files are read")
			}
		}
	}
}

func TestIndexedReadsEachManifestOnce(t *testing.T) {
	r := newRig(t)
	const days = 3
	for day := range days {
		r.flush(firstDay.AddDate(0, 0, day), "bob")
		r.flush(firstDay.AddDate(0, 0, day).Add(time.Second), "eve")
	}
	r.compactor()()
	reads := map[string]int{}
	r.objects.before = func(method, key string) error {
		if method == "get" && strings.Contains(key, "/manifests/") {
			reads[key]++
		}
		return nil
	}
	require.Len(t, r.indexed(), 2*days)
	require.Len(t, reads, days)
	for key, n := range reads {
		require.Equal(t, 1, n, key)
	}
}

func TestChunksOfNamesFilesAndOutlastsDamage(t *testing.T) {
	r := newRig(t)
	twice, once := r.flush(firstDay, "bob"), r.flush(firstDay.Add(time.Second), "eve")
	r.flush(firstDay, "bob")
	tables, err := r.Tables(t.Context(), AllDays)
	require.NoError(t, err)
	contents, err := r.ChunksOf(t.Context(), tables[0])
	require.NoError(t, err)
	require.Len(t, contents.Chunks, 2)
	require.Len(t, contents.FilesOf[twice.ChunkRef], 2)
	require.Len(t, contents.FilesOf[once.ChunkRef], 1)

	require.NoError(t, r.objects.Put(t.Context(), contents.FilesOf[once.ChunkRef][0].Key, []byte("garbage")))
	contents, err = r.ChunksOf(t.Context(), tables[0])
	require.ErrorIs(t, err, ErrDamaged)
	require.Len(t, contents.Chunks, 1)
	require.True(t, names(contents.Chunks, twice))
}
