package patterns_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/patterns"
)

func TestSaveAndLoad(t *testing.T) {
	train := func(s *patterns.Store, tenant, app string, from int) {
		for i := range 5 {
			line := fmt.Sprintf("request %d of  <b> %s done \xff%d", i, app, i)
			s.Stream(tenant, app, labels.FromStrings("app", app))(patterns.Line{Timestamp: int64(from+i) * 4 * second, Text: []byte(line), Level: "info"})
		}
	}
	open := func() *patterns.Store {
		s, err := patterns.NewStore(patterns.DefaultConfig(), 10)
		require.NoError(t, err)
		return s
	}
	all := func(string, labels.Labels, int64, int64) bool { return true }
	before := open()
	train(before, "x", "a", 0)
	train(before, "x", "b", 0)
	train(before, "y", "a", 100)
	var saved bytes.Buffer
	require.NoError(t, before.Save(&saved))

	after := open()
	require.NoError(t, after.Load(bytes.NewReader(saved.Bytes()), all))
	for _, s := range []*patterns.Store{before, after} {
		train(s, "x", "a", 5) // it continues with the loaded templates
	}
	for _, tenant := range []string{"x", "y"} {
		want := before.Patterns(tenant, nil, 0, 1000*second, 0)
		require.NotEmpty(t, want)
		require.Equal(t, want, after.Patterns(tenant, nil, 0, 1000*second, 0))
	}

	some := open()
	require.NoError(t, some.Load(bytes.NewReader(saved.Bytes()), func(tenant string, lbs labels.Labels, first, last int64) bool {
		require.Less(t, first, last)
		return tenant == "x" && lbs.Get("app") == "b" && first == 0 && last == 20*second-1
	}))
	require.Len(t, some.Patterns("x", nil, 0, 1000*second, 0), 1)
	require.Empty(t, some.Patterns("y", nil, 0, 1000*second, 0))

	// The format of the first version.
	var old bytes.Buffer
	packed := gzip.NewWriter(&old)
	_, err := packed.Write([]byte(`{"version":1}
{"tenant":"x","name":"{app=\"a\"}","labels":{"app":"a"},"newest":"17000000000","templates":[{"level":"info","first":"took","tokens":["took"," ",""],"step":10000000000,"samples":[[0,2],[1,3]]}]}
`))
	require.NoError(t, err)
	require.NoError(t, packed.Close())
	first := open()
	require.NoError(t, first.Load(&old, all))
	require.Equal(t, []patterns.Pattern{{Text: "took <_>", Level: "info", Samples: []patterns.Sample{{Count: 2}, {T: 10 * second, Count: 3}}}},
		first.Patterns("x", nil, 0, 1000*second, 0))

	require.Error(t, open().Load(bytes.NewReader(nil), all))
	require.Error(t, open().Load(bytes.NewReader(saved.Bytes()[:saved.Len()/2]), all))
}

// The saved format stays readable, and is still written.
func TestSavedFormat(t *testing.T) {
	const text = `{"version":1}
{"tenant":"x","name":"a","labels":{"app":"a"},"newest":"40000000000","templates":[` +
		`{"level":"info","tokens":["done"," ","","."],"step":10000000000,"samples":[[3,2],[4,1]]},` +
		`{"tokens":["user"," ",""],"kinds":"ws_","skips":[0,1],"step":10000000000,"samples":[[3,1]]}]}
`
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write([]byte(text))
	require.NoError(t, err)
	require.NoError(t, w.Close())
	s, err := patterns.NewStore(patterns.DefaultConfig(), 10)
	require.NoError(t, err)
	require.NoError(t, s.Load(&packed, func(_ string, _ labels.Labels, first, last int64) bool {
		return first == 30*second && last == 50*second-1
	}))
	var saved bytes.Buffer
	require.NoError(t, s.Save(&saved))
	r, err := gzip.NewReader(&saved)
	require.NoError(t, err)
	again, err := io.ReadAll(r)
	require.NoError(t, err)
	require.Equal(t, text, string(again))
}
