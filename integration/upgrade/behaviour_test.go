package upgrade

import (
	"fmt"
	"maps"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const differencesFile = "testdata/differences.txt"

// behaviour has the sorted facts about each answer, by the name of its request or command.
type behaviour map[string][]string

func parseBehaviour(text string) behaviour {
	b := behaviour{}
	for _, block := range strings.Split("\n"+text, "\n== ")[1:] {
		lines := harness.LinesOf(block)
		b[lines[0]] = lines[1:]
	}
	return b
}

func (b behaviour) String() string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(b)) {
		fmt.Fprintf(&text, "== %s\n%s\n", name, strings.Join(b[name], "\n"))
	}
	return text.String()
}

// TestReleasedBehaviour sends the requests and commands of each scene to a new store. Each fact that the last release
// has shown must still hold, unless differencesFile gives a reason. An answer may have further facts, such as new
// fields.
func TestReleasedBehaviour(t *testing.T) {
	t.Parallel()
	for _, s := range scenes {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			if *update {
				s.record(t)
			} else {
				s.compare(t)
			}
		})
	}
}

// scene is a configuration of the store, with requests and commands.
type scene struct {
	name string
	play func(*observer)
}

func (s scene) file() string { return "behaviour-" + s.name + ".txt" }

func (s scene) observe(t *testing.T) behaviour {
	o := newObserver(t)
	s.play(o)
	return o.seen
}

// record writes the file of the last release, whose binary must run.
func (s scene) record(t *testing.T) {
	require.Contains(t, harness.Output(t, "-version"), "version "+lastRelease.commit, "LOGSTORE_BIN is another binary")
	seen := s.observe(t)
	maps.DeleteFunc(seen, func(_ string, facts []string) bool { return slices.Contains(facts, notOffered) })
	lastRelease.recorded(t, s.file(), seen.String())
}

func (s scene) compare(t *testing.T) {
	now, intended := s.observe(t), s.differences(t)
	unrecorded := maps.Clone(now)
	for name, facts := range parseBehaviour(lastRelease.read(t, s.file())) {
		delete(unrecorded, name)
		gone := slices.DeleteFunc(missing(facts, now[name]), needsLinux)
		if len(gone) == 0 {
			continue
		}

		fact, listed := intended[name]
		delete(intended, name)
		if !listed || !slices.Contains(now[name], fact) {
			t.Errorf("%s %s\n\tno longer: %q\n\tnow: %q", s.name, name, gone, missing(now[name], facts))
		}
	}
	assert.Empty(t, intended, "%s lists differences that do not exist", differencesFile)
	assert.Empty(t, slices.Collect(maps.Keys(unrecorded)), "the release has not answered these; see testdata/README.md")
}

// needsLinux reports whether a fact is about the space of disks, on a system that does not report that space.
func needsLinux(fact string) bool {
	return runtime.GOOS != "linux" && strings.HasPrefix(fact, ".storage.disks")
}

// differences returns the intended differences of the scene: a fact of today's answer, by the name of the request.
func (s scene) differences(t *testing.T) map[string]string {
	text, err := os.ReadFile(differencesFile)
	require.NoError(t, err)

	intended := map[string]string{}
	for paragraph := range strings.SplitSeq(string(text), "\n\n") {
		require.True(t, strings.HasPrefix(paragraph, "# "), "a difference needs a reason: %s", paragraph)
		for _, line := range harness.LinesOf(paragraph) {
			if difference, ok := strings.CutPrefix(line, s.name+" "); ok {
				key, fact, _ := strings.Cut(difference, " => ")
				intended[key] = fact
			}
		}
	}
	return intended
}
