package pipeline

import (
	"math/rand/v2"
	"testing"

	"logstore/internal/testseed"
	"logstore/internal/testshort"
	"logstore/pkg/logql/logqltest/fieldgen"
)

func checkDecolorize(t *testing.T, process boundStage, line string) {
	t.Helper()
	got, _ := process([]byte(line))
	if want := colours.ReplaceAllLiteralString(line, ""); string(got) != want {
		t.Fatalf("the scanner differs from the expression: %q becomes %q, not %q", line, got, want)
	}
}

func TestDecolorizeKeepsTheTextOfALink(t *testing.T) {
	for line, want := range map[string]string{
		"in \x1b]8;id=4711;file:///srv/main.py\x1b\\main.py\x1b]8;;\x1b\\ at 3": "in main.py at 3",
		"\x1b]8;;https://a.test/?q=ü\a\x1b[1mdocs\x1b[0m\x1b]8;;\a":             "docs",
		"\x1b]0;a title\x1b\\done":                                              "done",
		"\x1b] cut off\nnext\a":                                                 "\x1b] cut off\nnext\a",
	} {
		got, _ := decolorize(nil)([]byte(line))
		if string(got) != want {
			t.Errorf("%q becomes %q, not %q", line, got, want)
		}
	}
}

// TestDecolorizeAgainstPlain compares the scanner with the regular expression, on whole and broken sequences.
func TestDecolorizeAgainstPlain(t *testing.T) {
	r, process := fieldgen.Random{Rand: rand.New(rand.NewPCG(testseed.Of(t), 5))}, decolorize(nil)
	for range testshort.Rounds(100000) {
		line := ""
		for range r.IntN(12) {
			line += r.Of("\x1b", "\x1b[", "\x1b]", "\x1b\\", ";", "1", "38", "255", "m",
				r.Of("\a", "\a", "?", " ", "\u009b"),
				string([]byte{byte(r.IntN(128))}), string([]byte{byte(r.IntN(256))}))
		}
		checkDecolorize(t, process, line)
	}
}

func FuzzDecolorize(f *testing.F) {
	f.Add("\x1b[1;32mINFO\x1b[0m \x1b]0;title\a \x1b[12345;; \x1b")
	f.Fuzz(func(t *testing.T, line string) { checkDecolorize(t, decolorize(nil), line) })
}
