package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/snappy"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeLogs(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		check(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

func TestImportKeepsLinesAndTimes(t *testing.T) {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	fmt.Fprint(z, "packed\r\nno line end")
	check(t, z.Close())
	logs := writeLogs(t, map[string]string{
		"db-01.log":         "first\n\nsame time\nbad \xff byte\n",
		"db-01.ns":          "100\n150\n100\n300\n",
		"web/access.log.gz": packed.String(),
		"empty.log":         "",
		"core":              "\x7fELF\x00",
		".git/config":       "hidden\n",
	})
	corpus, err := corpusOf(logs, t.TempDir())
	check(t, err)
	m, err := loadManifest(corpus)
	check(t, err)
	var got []string
	check(t, readFrames(corpus, "proto", func(f *frame) bool {
		body, err := snappy.Decode(nil, f.Body)
		check(t, err)
		check(t, decodeProto(body, func(labels []byte, ts int64, line []byte) {
			if ts > 1e18 { // The time of a line without a file of times depends on the clock.
				ts = -1
			}
			got = append(got, fmt.Sprintf("%s %d %s", labels, ts, line))
		}))
		return true
	}))
	want := []string{
		`{app="db", filename="db-01.log"} 100 first`,
		`{app="db", filename="db-01.log"} 101 same time`,
		`{app="db", filename="db-01.log"} 300 bad ? byte`,
		`{app="access", filename="web/access.log.gz"} -1 packed`,
		`{app="access", filename="web/access.log.gz"} -1 no line end`,
	}
	if !slices.Equal(got, want) || m.Lines != 5 || m.Streams != 2 {
		t.Fatalf("%d lines in %d streams:\n%s", m.Lines, m.Streams, strings.Join(got, "\n"))
	}
}

func TestImportSaysWhatIsWrong(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"has no file with lines":                     {"a.log": "\n"},
		"a.log: its .ns file has no time for line 2": {"a.log": "a\nb\n", "a.ns": "1\n"},
		"a.log: line 1 of its .ns file must be":      {"a.log": "a\n", "a.ns": "noon\n"},
	} {
		if _, err := corpusOf(writeLogs(t, files), t.TempDir()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestEachRepetitionSearchesANewWholeWord(t *testing.T) {
	var lines [][]byte
	for i := range 1000 {
		word := []string{"accepted", "refused", "connect", "connected"}[i/10%4]
		if i%10 >= 4 {
			word = "ok"
		}
		lines = append(lines, fmt.Appendf(nil, "%s id=%032x", word, i))
	}
	m := &manifest{Source: "logs", Searches: chooseSearches(lines)}
	// LogQL would count "connect" in "connected", too, and LogsQL would not.
	words := slices.Sorted(slices.Values(m.Searches["search_word_10pct"]))
	if !slices.Equal(words, []string{"accepted", "connected", "refused"}) {
		t.Errorf("frequent words: %q", words)
	}
	if findQuery("search_address").fits(m) || findQuery("json_count").fits(m) {
		t.Error("a query fits although the corpus has nothing for it")
	}
	q, asked := *findQuery("search_id"), map[string]bool{}
	for q.text = range textsPerSearch {
		asked[q.build(&target{Dialect: "loki"}, newCtx(m, 0)).args.Get("query")] = true
	}
	if len(asked) != textsPerSearch {
		t.Errorf("the repetitions ask %v", asked)
	}
}
