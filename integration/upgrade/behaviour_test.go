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

// TestReleasedBehaviour sends the requests and commands of each scene to a new store. Each fact that a release has
// shown must still hold, unless differencesFile gives a reason. An answer may have further facts, such as new fields.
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
	// since is the first release that supports the configuration.
	since *release
	play  func(*observer)
}

func (s scene) file() string { return "behaviour-" + s.name + ".txt" }

func (s scene) releases() []*release { return releases[slices.Index(releases, s.since):] }

func (s scene) observe(t *testing.T) behaviour {
	o := newObserver(t)
	s.play(o)
	return o.seen
}

// record writes the file of the release whose binary runs. It omits what the release before has answered alike.
func (s scene) record(t *testing.T) {
	version := harness.Output(t, "-version")
	runs := func(r *release) bool { return strings.Contains(version, "version "+r.commit) }
	require.True(t, slices.ContainsFunc(releases, runs), "LOGSTORE_BIN is not a release: %s", version)

	earlier := behaviour{}
	for _, r := range s.releases() {
		if runs(r) {
			seen := s.observe(t)
			maps.DeleteFunc(seen, func(name string, facts []string) bool {
				return slices.Contains(facts, notOffered) || slices.Equal(facts, earlier[name])
			})
			r.recorded(t, s.file(), seen.String())
			return
		}
		if text, err := os.ReadFile(r.path(s.file())); err == nil {
			maps.Copy(earlier, parseBehaviour(string(text)))
		}
	}
}

func (s scene) compare(t *testing.T) {
	now, intended := s.observe(t), s.differences(t)
	unrecorded := maps.Clone(now)
	for _, r := range s.releases() {
		for name, facts := range parseBehaviour(r.read(t, s.file())) {
			delete(unrecorded, name)
			gone := slices.DeleteFunc(missing(facts, now[name]), needsLinux)
			if len(gone) == 0 {
				continue
			}

			key := r.commit + " " + name
			fact, listed := intended[key]
			delete(intended, key)
			if !listed || !slices.Contains(now[name], fact) {
				t.Errorf("%s %s\n\tno longer: %q\n\tnow: %q", s.name, key, gone, missing(now[name], facts))
			}
		}
	}
	assert.Empty(t, intended, "%s lists differences that do not exist", differencesFile)
	assert.Empty(t, slices.Collect(maps.Keys(unrecorded)), "no release has answered these; see testdata/README.md")
}

// needsLinux reports whether a fact is about the space of disks, on a system that does not report that space.
func needsLinux(fact string) bool {
	return runtime.GOOS != "linux" && strings.HasPrefix(fact, ".storage.disks")
}

// differences returns the intended differences of the scene: a fact of today's answer, by commit and name.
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
