package compress

import (
	"bytes"
	"testing"
	"testing/synctest"
)

// The tests of other packages use the codecs in many bubbles of one process. The text compresses so well that zstd
// decodes it as a stream the first time, and into the known capacity the second time.
func TestCodersServeSeveralBubbles(t *testing.T) {
	text := bytes.Repeat([]byte("the same line again\n"), 20000)
	roundTrips := func(t *testing.T) {
		for _, name := range Names() {
			encoding, _ := Parse(name)
			packed, err := encoding.AppendCompress(nil, text)
			if err != nil {
				t.Fatal(name, err)
			}
			var got []byte
			for range 2 {
				got, err = encoding.AppendDecompress(got[:0], packed, 0, len(text))
				if err != nil || !bytes.Equal(got, text) {
					t.Fatalf("%s: got %d bytes of %d, error %v", name, len(got), len(text), err)
				}
			}
		}
	}
	for range 3 {
		synctest.Test(t, roundTrips)
	}
	roundTrips(t)
}
