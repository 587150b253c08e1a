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
	// The bundle of this row has an ID table of two pages, and then of two pages that are too small for a checksum.
	for _, pageSize := range []string{"\x08", "\x03"} {
		contents := sharedFront + "\x01" + "\x01a\x04\x0a\x00\x3e\x10\x00" + "\x20\x01" + pageSize
		f.Add([]byte(contents), int64(len(contents)+4+0x3e+0x10))
	}
	f.Fuzz(func(t *testing.T, contents []byte, size int64) {
		sections, _ := OpenShared(binary.BigEndian.AppendUint32(slices.Clip(contents), sumOf(contents)), size)
		for _, s := range sections {
			require.LessOrEqual(t, int64(s.Bytes.To), size)
			requireWithin(t, s.BundleLayout, s.Bytes.Len())
		}
	})
}
