package textenc

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

func TestDecode(t *testing.T) {
	const plain = "für: 12,50 €\n"
	for in, want := range map[string]string{
		"":                      "",
		plain:                   plain,
		"\xef\xbb\xbf" + plain:  plain,
		"\xff\xfef\x00\xfc\x00": "fü",
		"\xfe\xff\x00f\x00\xfc": "fü",
		"f\xfcr":                "f\xfcr", // the encoding is unknown
	} {
		require.Equal(t, want, string(Decode([]byte(in))))
		got, err := io.ReadAll(Reader(iotest.OneByteReader(strings.NewReader(in))))
		require.NoError(t, err)
		require.Equal(t, want, string(got))
	}
}

func TestSuspect(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		p := Suspect([]byte(text))
		if want == "" {
			require.Nil(t, p, text)
			return
		}
		require.NotNil(t, p, text)
		require.Contains(t, fmt.Sprintf("line %d, column %d: %s", p.Line, p.Column, p.Message), want)
	}
	f("a: b\n# f\u00fcr\u00a0x\nc: 'd\u00a0e'\n", "")
	f("```yaml\na: b\n```\n", "line 1, column 1: ``` is a Markdown code fence")
	f("a: b\nf\xfcr: c\n", "line 2, column 2: the text is not UTF-8")
	f("a:\u00a0b\n", "line 1, column 3: found a no-break space (U+00A0)")
	f("a:\n \u00a0b: c\n", "line 2, column 2: found a no-break space")
}
