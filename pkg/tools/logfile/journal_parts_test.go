package logfile

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

// partMark ends a message of the tests that the runtime has marked as partial.
const partMark = "…"

// exportOf returns the export of a container's entry.
func exportOf(at time.Time, container, message string) string {
	fields := "PRIORITY=3\nCONTAINER_NAME=" + container + "\n"
	message, partial := strings.CutSuffix(message, partMark)
	if partial {
		fields += fmt.Sprintf("CONTAINER_PARTIAL_MESSAGE=true\nCONTAINER_PARTIAL_ORDINAL=%d\n", at.UnixMicro())
	}
	size := binary.LittleEndian.AppendUint64(nil, uint64(len(message)))
	return fmt.Sprintf("__REALTIME_TIMESTAMP=%d\n%sMESSAGE\n%s%s\n\n", at.UnixMicro(), fields, size, message)
}

// exportOfAll returns entries that follow each other at once. Each message begins with the letter of its container.
func exportOfAll(messages ...string) string {
	var export strings.Builder
	for i, m := range messages {
		export.WriteString(exportOf(containerStart.Add(time.Duration(i)*time.Microsecond), m[:1], m[1:]))
	}
	return export.String()
}

func TestJournalIgnoresOneFinalLineFeed(t *testing.T) {
	podman := func(at time.Time, container, line string) string { return exportOf(at, container, line+"\n") }
	file, want := fileOf(podman, "shop", []string{infoLine, warningLine + "\n" + javaTrace, crashReports["Go"]})
	assert.Equal(t, want, textsOf(t, file, Options{}))

	// A sender that passes several lines at once has sent a whole entry.
	file = exportOfAll("aERROR one\ntwo\n", "a\tat a.Shop.run(Shop.java:7)\n")
	assert.Equal(t, []string{"ERROR one\ntwo", "\tat a.Shop.run(Shop.java:7)"}, textsOf(t, file, Options{}))
}

func TestMessagesWithTheirOwnPrioritiesStayEntries(t *testing.T) {
	for transport, want := range map[string]int{"stdout": 1, "syslog": 2} {
		wrap := func(at time.Time, _, line string) string {
			const form = "__REALTIME_TIMESTAMP=%d\n_TRANSPORT=%s\nPRIORITY=6\nMESSAGE=%s\n\n"
			return fmt.Sprintf(form, at.UnixMicro(), transport, line)
		}
		file, _ := fileOf(wrap, "", []string{"error: no key", "Connection closed"})
		assert.Len(t, textsOf(t, file, Options{}), want, transport)
	}
}

func TestJournalJoinsTheParts(t *testing.T) {
	for name, c := range map[string]struct{ messages, want []string }{
		"three parts":  {[]string{"ax…", "ay…", "az\n", "anext"}, []string{"xyz", "next"}},
		"no last part": {[]string{"afirst", "ax…", "ay…", "bother"}, []string{"first", "xy", "other"}},
		"a character":  {[]string{"aGr\xc3…", "a\xb6ße"}, []string{"Größe"}},
		"two senders":  {[]string{"a1…", "b3…", "cother", "a2", "b4"}, []string{"12", "34", "other"}},
		"in a trace": {
			[]string{"aERROR x…", "ay", "a\tat a.Shop…", "a.run(Shop.java:7)", "aINFO up"},
			[]string{"ERROR xy\n\tat a.Shop.run(Shop.java:7)", "INFO up"},
		},
	} {
		assert.Equal(t, c.want, textsOf(t, exportOfAll(c.messages...), Options{}), name)
	}

	late := exportOfAll("ax…") + exportOf(containerStart.Add(time.Minute), "a", "later")
	assert.Equal(t, []string{"x", "later"}, textsOf(t, late, Options{}))

	part := "a" + strings.Repeat("x", dockerPartSize) + partMark
	texts := textsOf(t, exportOfAll(part, part, part, part, "ay"), Options{MaxText: 4 * dockerPartSize})
	require.Len(t, texts, 2)
	assert.Equal(t, strings.Repeat("x", 4*dockerPartSize)+"y", texts[0]+texts[1])
}

func TestPartsJoinOnlyWithAnEqualID(t *testing.T) {
	// Each message begins with its CONTAINER_PARTIAL_ID, or with a blank if it has none.
	for name, c := range map[string]struct{ messages, want []string }{
		"equal":       {[]string{"1x…", "1y…", "1z", " next"}, []string{"xyz", "next"}},
		"none":        {[]string{"1FATAL x…", " INFO up"}, []string{"FATAL x", "INFO up"}},
		"another":     {[]string{"1FATAL x…", "2INFO u…", "2p"}, []string{"FATAL x", "INFO up"}},
		"only second": {[]string{" x…", "2y…", "2z"}, []string{"x", "yz"}},
		"interleaved": {[]string{"1a…", "2c…", " e", "1b", "2d"}, []string{"ab", "cd", "e"}},
	} {
		var export string
		for _, m := range c.messages {
			id := "CONTAINER_PARTIAL_ID=" + strings.TrimSpace(m[:1]) + "\nMESSAGE\n"
			export += strings.Replace(exportOfAll("a"+m[1:]), "MESSAGE\n", id, 1)
		}
		assert.Equal(t, c.want, textsOf(t, export, Options{}), name)
	}
}

func TestTheLevelOfPartsIsThatOfTheWholeLine(t *testing.T) {
	export := exportOfAll(`a{"msg":"an error was retried",…`, `a"level":"info"}`)
	r, err := NewReader(strings.NewReader(export), Options{})
	require.NoError(t, err)
	e, err := r.Next()
	require.NoError(t, err)
	assert.ElementsMatch(t, []model.Pair{
		{Name: "container", Value: "a"}, {Name: "stream", Value: stderr}, {Name: "level", Value: logline.Info.String()},
	}, e.Metadata)
}

func TestFollowedExportLosesNoLineBetweenParts(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("a.export", exportOfAll("a1…", "bother", "a2", "a3…", "a4", "blast"))
		var got []string
		for range 6 {
			got = append(got, s.takeOne()...)
		}
		assert.Subset(s, got, []string{"12", "other", "34", "last"})
	}, ".")
}

// testJournal feeds a JournalFollower without journalctl.
type testJournal struct {
	*JournalFollower
	t      *testing.T
	number uint64
}

func onJournal(t *testing.T, opts Options, test func(j *testJournal)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		opts.MaxText = defaultMaxText
		j := &JournalFollower{updates: make(chan journalUpdate, 256), joiner: newJoiner(&opts)}
		j.position.Files = map[string]JournalFilePosition{}
		test(&testJournal{JournalFollower: j, t: t})
	})
}

func (j *testJournal) write(messages ...string) {
	for _, m := range messages {
		r := &Reader{lines: newLines(strings.NewReader(exportOf(time.Now(), m[:1], m[1:])), sampleSize, false)}
		e, err := r.nextOfJournal()
		require.NoError(j.t, err)
		j.number++
		files := map[string]JournalFilePosition{"a": {Number: j.number}}
		j.updates <- journalUpdate{entry: &FollowedEntry{Entry: e}, files: files}
	}
}

// read takes entries for some time. Each text follows the position at which it was offered.
func (j *testJournal) read(d time.Duration) (got []string) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(PollInterval) {
		j.Read(func(e FollowedEntry) Verdict {
			got = append(got, fmt.Sprint(j.Position().Files["a"].Number, " ", string(e.Text)))
			return Taken
		})
	}
	return got
}

func TestJournalFollowerWaitsForPartsButNotForEver(t *testing.T) {
	onJournal(t, Options{}, func(j *testJournal) {
		j.write("aGr\xc3…", "bother")
		j.updates <- journalUpdate{files: map[string]JournalFilePosition{"rotated": {}}}
		assert.Empty(t, j.read(quietTime+PollInterval))
		j.write("a\xb6ße")
		assert.Equal(t, []string{"0 Größe", "0 other"}, j.read(2*quietTime))
		assert.Equal(t, map[string]JournalFilePosition{"a": {Number: 3}, "rotated": {}}, j.Position().Files)

		j.write("alast words…")
		assert.Equal(t, []string{"3 last words"}, j.read(2*maxWait))
		assert.Equal(t, j.number, j.Position().Files["a"].Number)
	})
}

func TestJournalFollowerWithFirstLine(t *testing.T) {
	onJournal(t, Options{FirstLine: recordMark}, func(j *testJournal) {
		j.write("bERROR x", "b\tat a.Shop.run(Shop.java:7)")
		assert.Len(t, j.read(2*quietTime), 2)
		assert.True(t, j.Guesses().NoFirstLine)

		j.write("a>…", "a> one", "aINFO a", "bother", "bprogram", "aERROR b", "aINFO c")
		want := []string{"2 >> one\nINFO a", "5 other", "6 program", "7 ERROR b\nINFO c"}
		assert.Equal(t, want, j.read(2*quietTime))
		assert.False(t, j.Guesses().NoFirstLine)
	})
}
