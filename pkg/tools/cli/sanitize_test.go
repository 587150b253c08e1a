package cli

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestScreen(t *testing.T) {
	f := func(in, want string, colours bool) {
		t.Helper()
		for _, size := range []int{1, 3, len(in)} { // a Write may end anywhere
			var out bytes.Buffer
			s := &sanitizer{w: &out, colours: colours}
			for rest := in; rest != ""; {
				n, err := s.Write([]byte(rest[:min(size, len(rest))]))
				require.NoError(t, err)
				rest = rest[n:]
			}
			require.Equal(t, want, out.String(), size)
		}
	}
	f("plain\ttext äöü 日本 \U0001f600\r\n", "plain\ttext äöü 日本 \U0001f600\r\n", false)
	f("\x1b[2J\x1b]0;title\a\n", `\x1b[2J\x1b]0;title\x07`+"\n", false)
	f("good\rbad\b\x7f\n", `good\x0dbad\x08\x7f`+"\n", false)
	f("c1 \u009b2J raw \x9b2J\n", `c1 \x9b2J raw \x9b2J`+"\n", false)
	f("file\u202egpj.exe \u2066x\u2069 \u200f\u061c a\u2028b\n", `file\u202egpj.exe \u2066x\u2069 \u200f\u061c a\u2028b`+"\n", false)
	f("\x1b[31mש\u202e\u0090\n", "\x1b[31mש"+`\u202e\x90`+"\x1b[0m\n", true)
	f("\x1b[31mred\x1b[0m\n", `\x1b[31mred\x1b[0m`+"\n", false)
	f("\x1b[31mred\x1b[0m\n", "\x1b[31mred\x1b[0m\n", true)
	f("\x1b[31mred\nplain\x1b[2J\n", "\x1b[31mred\x1b[0m\nplain"+`\x1b[2J`+"\n", true)

	for params, want := range map[string]string{
		"8": "", "008": "", "8:1": "", "8;8": "", "1;8;31": "1;31", "38;5;8;8": "38;5;8", "38:5:1;8": "38:5:1",
		"48;2;1;2;3;08": "48;2;1;2;3",
		// What follows a malformed colour could be read in several ways.
		"1;38;8": "1", "1;38;2;8": "1", "1;38;2;1:2:3;8;8": "1", "1;38;8;5;38;5;8": "1", "1;38": "1",
	} {
		if want != "" {
			want = "\x1b[" + want + "m"
		}
		f("a\x1b["+params+"mb", "a"+want+"b", true)
	}
	for _, params := range []string{"", ";1", "28", "4:3", "38;5;8", "038;05;8", "48;2;8;8;8;1", "58;5;8", "38:2::8:8:8"} {
		f("\x1b["+params+"mb", "\x1b["+params+"mb", true)
	}
}

// A pipe gets every byte, a terminal only text.
func TestScreenIsForTerminals(t *testing.T) {
	r, w, err := os.Pipe()
	require.NoError(t, err)
	defer r.Close()
	defer w.Close()
	require.Same(t, w, Sanitize(w))
	var out strings.Builder
	require.Same(t, &out, Sanitize(&out))
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	require.NoError(t, err)
	defer null.Close()
	require.IsType(t, &sanitizer{}, Sanitize(null), "the only device of characters that each machine has")
}
