package readings

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
)

var sameMeaning = flag.Bool("same-meaning", false,
	"with -update: accept changed readings, if logql.Meaning was already raised after the last release")

const (
	sealPath = "testdata/meaning.sum"
	sealHead = "meaning %d, raised after release %s"
)

// seal ties the store's readings to a value of logql.Meaning. It leaves out times, joining, rows and the quotes of
// alerts, which neither a cache nor another member contributes to an answer.
type seal struct {
	meaning int
	// after is the release that was the latest when the meaning was raised.
	after string
	// sums has a line for each entry: "FILE/HASH HASH", with the hashes of its input and of its readings.
	sums []string
}

func (s seal) String() string {
	return fmt.Sprintf(sealHead+"\n%s\n", s.meaning, s.after, strings.Join(s.sums, "\n"))
}

// changedIn returns the files with an entry that both seals have, but with different readings.
func (s seal) changedIn(now seal) []string {
	inputs, files := map[string]bool{}, map[string]bool{}
	for _, sum := range now.sums {
		input, _, _ := strings.Cut(sum, " ")
		inputs[input] = true
	}
	for _, sum := range s.sums {
		input, _, _ := strings.Cut(sum, " ")
		if inputs[input] && !slices.Contains(now.sums, sum) {
			file, _, _ := strings.Cut(input, "/")
			files[file] = true
		}
	}
	return slices.Sorted(maps.Keys(files))
}

// next returns the seal to record for the present readings, or an error if they need a higher meaning.
func (s seal) next(now seal, keepMeaning bool) (seal, error) {
	const raise = "readings have changed in %v, so cached results would be wrong: raise Meaning in pkg/logql/meaning.go"
	changed, isReleased := s.changedIn(now), s.after != now.after
	switch {
	case now.meaning > s.meaning:
		return now, nil
	case now.meaning < s.meaning:
		return s, fmt.Errorf("logql.Meaning is lower than %d, which %s has recorded", s.meaning, sealPath)
	case len(changed) > 0 && isReleased:
		return s, fmt.Errorf(raise, changed)
	case len(changed) > 0 && !keepMeaning:
		return s, fmt.Errorf(raise+"; or run -update -same-meaning if no release has meaning %d", changed, s.meaning)
	}
	now.after = s.after
	return now, nil
}

// presentSeal returns the seal of the readings that the store has just made.
func presentSeal(t *testing.T, files []*recordFile) seal {
	meaning, err := strconv.Atoi(logql.Meaning)
	require.NoError(t, err)
	releases, err := os.ReadFile("../../cmd/logstore/releases.txt")
	require.NoError(t, err)
	words := strings.Fields(string(releases)) // The file ends with a version and its commit.

	var sums []string
	for _, f := range files {
		for _, s := range f.sections {
			for i, input := range s.inputByEntry() {
				var readings strings.Builder
				for _, r := range s.entries[i].readings {
					writeReading(&readings, r.name, r.text)
				}
				sums = append(sums, fmt.Sprintf("%s/%.4x %.4x", f.name(),
					sha256.Sum256([]byte(strings.Join(input, "\n"))), sha256.Sum256([]byte(readings.String()))))
			}
		}
	}
	slices.Sort(sums)
	return seal{meaning: meaning, after: words[len(words)-2], sums: slices.Compact(sums)}
}

// checkMeaning fails if a reading has changed and logql.Meaning has not, with or without -update.
func checkMeaning(t *testing.T, files []*recordFile) {
	text, err := os.ReadFile(sealPath)
	require.NoError(t, err, "restore the file from git")
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	recorded := seal{sums: lines[1:]}
	_, err = fmt.Sscanf(lines[0], sealHead, &recorded.meaning, &recorded.after)
	require.NoError(t, err, "the first line of %s", sealPath)

	next, err := recorded.next(presentSeal(t, files), *sameMeaning)
	require.NoError(t, err)
	if *update {
		require.NoError(t, os.WriteFile(sealPath, []byte(next.String()), 0o644))
	} else if next.String() != string(text) {
		t.Errorf("%s is out of date. Run go test ./integration/readings -update.", sealPath)
	}
}

func TestChangedReadingsNeedAnotherMeaning(t *testing.T) {
	t.Parallel()
	recorded := seal{9, "0.12.0", []string{"a/1 x", "a/2 y"}}
	changed, others := []string{"a/1 x", "a/2 z"}, []string{"a/1 x", "a/3 z", "b/2 z"}
	for name, c := range map[string]struct {
		now         seal
		keepMeaning bool
		// after is that of the next seal, or empty for a refusal.
		after string
	}{
		"changed":                   {seal{9, "0.12.0", changed}, false, ""},
		"changed before a release":  {seal{9, "0.12.0", changed}, true, "0.12.0"},
		"changed after a release":   {seal{9, "0.13.0", changed}, true, ""},
		"changed and raised":        {seal{10, "0.13.0", changed}, false, "0.13.0"},
		"lowered":                   {seal{8, "0.12.0", recorded.sums}, true, ""},
		"entries added and removed": {seal{9, "0.13.0", others}, false, "0.12.0"},
	} {
		next, err := recorded.next(c.now, c.keepMeaning)
		if c.after == "" {
			require.Error(t, err, name)
			continue
		}
		require.NoError(t, err, name)
		require.Equal(t, seal{c.now.meaning, c.after, c.now.sums}, next, name)
	}
}
