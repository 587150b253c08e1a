package querier

import (
	"bytes"
	"testing"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/engine"
)

func FuzzDecodeExtents(f *testing.F) {
	series := engine.Matrix{{Labels: labels.FromStrings("a", "b"), Points: []engine.Point{{T: 5, V: 1}, {T: 9, V: 2}}}}
	f.Add(appendExtents(nil, []extent{{first: -5, last: 7, local: 3, series: series}, {first: 9, last: 9}}))
	f.Add([]byte{extentsVersion, 200, 1})
	f.Fuzz(func(t *testing.T, data []byte) {
		list := decodeExtents(data)
		if list == nil {
			return
		}
		again := decodeExtents(appendExtents(nil, list))
		if !bytes.Equal(appendExtents(nil, again), appendExtents(nil, list)) {
			t.Fatalf("%v becomes %v", list, again)
		}
	})
}
