package skipindex

import (
	"encoding/binary"
	"encoding/hex"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func twoTenants() []*BundleWriter {
	var bundles []*BundleWriter
	for i, tenant := range []string{"b", "a"} {
		w := &BundleWriter{Tenant: tenant}
		w.Add(model.ChunkRef{Tenant: tenant, From: int64(1 + i), Through: 9}, []byte("one"))
		w.Add(model.ChunkRef{Tenant: tenant, From: 7, Through: 9}, []byte("another"))
		bundles = append(bundles, w)
	}
	return bundles
}

func TestSharedObject(t *testing.T) {
	bundles := twoTenants()
	data, size := EncodeShared(bundles)
	require.Equal(t, "4c5353480302"+"0161040a00420000000000"+"0162020c00420000000000",
		hex.EncodeToString(data[:size-4]))
	sections, err := OpenShared(data[:size], int64(len(data)))
	require.NoError(t, err)
	require.Len(t, sections, 2)
	for i, s := range sections {
		w := bundles[1-i]
		bundle, layout := w.Bytes()
		require.Equal(t, Section{w.Tenant, w.First(), w.Last(), s.Bytes, layout}, s)
		require.Equal(t, bundle, data[s.Bytes.From:s.Bytes.To])
	}
	_, err = OpenShared(data[:size], int64(len(data)-1))
	require.ErrorIs(t, err, ErrCorrupt, "the object is cut off")
	for i := range size {
		damaged := slices.Clone(data[:size])
		damaged[i] ^= 1
		_, err = OpenShared(damaged, int64(len(data)))
		require.ErrorIs(t, err, ErrCorrupt)
	}
}

// FuzzOpenShared checks that a table of contents with a valid checksum has only sections within its object.
func FuzzOpenShared(f *testing.F) {
	data, size := EncodeShared(twoTenants())
	f.Add(data[:size-4], int64(len(data)))
	f.Fuzz(func(t *testing.T, contents []byte, size int64) {
		sections, _ := OpenShared(binary.BigEndian.AppendUint32(slices.Clip(contents), sumOf(contents)), size)
		for _, s := range sections {
			require.LessOrEqual(t, int64(s.Bytes.To), size)
			require.LessOrEqual(t, s.Middle.To, s.Bytes.Len())
		}
	})
}
