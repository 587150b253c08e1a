package leader

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

// TestNoticeFormat reads notices of version 1, and writes the same bytes. A damaged notice does not hide the others.
func TestNoticeFormat(t *testing.T) {
	b := objstoretest.NewMemory()
	paths, err := filepath.Glob("testdata/notices/*.json")
	require.NoError(t, err)
	bodies := map[string]string{noticePrefix + "horizon-AAAA-00000000000000ff.json": `{"version":1,"hori`}
	for _, path := range paths {
		body, err := os.ReadFile(path)
		require.NoError(t, err)
		bodies[noticePrefix+filepath.Base(path)] = string(body)
	}
	for key, body := range bodies {
		require.NoError(t, b.Put(t.Context(), key, []byte(body)))
	}
	all, err := readNotices(t.Context(), []objstore.Bucket{b}, nil)
	require.NoError(t, err)
	for _, kind := range []string{kindUpload, kindRevoked, kindCondemned, kindRetention, kindHorizon} {
		require.Len(t, all.of(kind), 1, kind)
		n := all.of(kind)[0]
		body, err := json.Marshal(n)
		require.NoError(t, err)
		require.Equal(t, bodies[n.key], string(body))
	}
	require.Equal(t, map[string]bool{"index/index_20454/compactor-1767225600000000000.gz": true}, all.revoked())
	require.EqualValues(t, 1766797200e9, all.horizon().of("audit"))
	require.EqualValues(t, 1766793600e9, all.horizon().of("other"))
	require.True(t, all.Condemned("a"))
	require.False(t, all.Condemned("b"))
}
