package pushtool

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var machineLabels = regexp.MustCompile(`\b(host|pushed_from)="[^"]*"`)

// machinesOf returns the labels that name a machine, for each stored copy of a line.
func (s *service) machinesOf(line string) (found []string) {
	for e := range s.entries {
		if strings.Contains(e.line, line) {
			found = append(found, strings.Join(machineLabels.FindAllString(e.labels, -1), " "))
		}
	}
	return found
}

func quotedHostname(t *testing.T) string {
	name, err := os.Hostname()
	require.NoError(t, err)
	return strconv.Quote(name)
}

func TestFollowNamesTheHostOfPlainFiles(t *testing.T) {
	const export = `{"labels":{"app":"shop"},"line":"one"}`
	byDefault := "pushed_from=" + quotedHostname(t)
	for _, c := range []struct{ flag, file, line, image, want string }{
		{want: byDefault},
		{flag: "-label=app=shop", want: byDefault},
		{flag: "-label=host=given", want: `host="given"`},
		{flag: "-label=pushed_from=given", line: export, want: `pushed_from="given"`},
		{flag: "-host=given", want: `host="given"`},
		{flag: "-host=given", image: "1", want: `host="given"`},
		{flag: "-host="},
		{image: "1"},
		{flag: "-input=jsonl", line: export},
		{line: export},
		{line: `{"labels":{"pushed_from":"other"},"line":"one"}`, want: `pushed_from="other"`},
		{file: "pods/shop_web-1_0123/web/0.log"},
	} {
		t.Setenv("LOGSTORE_IMAGE", c.image)
		asService(t, func(s *service) {
			file := cmp.Or(c.file, "a.log")
			require.NoError(s, os.MkdirAll(filepath.Dir(filepath.Join(s.logs, file)), 0o700))
			s.write(file, cmp.Or(c.line, "one")+"\n")
			_ = s.runFor(5*time.Second, append(strings.Fields(c.flag), s.logs)...)
			require.Equal(s, []string{c.want}, s.machinesOf("one"), c)
		})
	}
}

func TestFollowKeepsItsPositionsWhenItGainsAHost(t *testing.T) {
	asService(t, func(s *service) {
		s.write("a.log", "one\n")
		_ = s.runFor(5*time.Second, "-host=", s.logs)
		s.write("a.log", "two\n")
		_ = s.runFor(5*time.Second, s.logs)
		require.Equal(s, []string{"one", "two"}, s.lines())
	})
}

func TestFollowKeepsTheHostOfEarlierPositions(t *testing.T) {
	name := quotedHostname(t)
	asService(t, func(s *service) {
		file := filepath.Join(s.home, "positions.json")
		ship := func(line string, flags ...string) []string {
			s.write("a.log", "2025-03-14 08:15:01 "+line+"\n")
			_ = s.runFor(5*time.Second, append(flags, "-positions="+file, s.logs)...)
			return s.machinesOf(line)
		}
		ship("first", "-host="+strings.Trim(name, `"`))
		saved, err := os.ReadFile(file)
		require.NoError(s, err)
		earlier := strings.Replace(string(saved), `,"machine_label":"pushed_from"`, "", 1)
		require.NotEqual(s, string(saved), earlier)
		require.NoError(s, os.WriteFile(file, []byte(earlier), 0o600))

		require.Equal(s, []string{"host=" + name}, ship("upgraded"))
		require.Equal(s, []string{"host=" + name}, ship("started again"))
		require.Equal(s, []string{"host=" + name}, ship("read again", "-restart"))
		require.Equal(s, 1, strings.Count(s.notes.String(), "start once with -host="))

		require.Equal(s, []string{""}, ship("switching", "-host="))
		require.Equal(s, []string{"pushed_from=" + name}, ship("switched"))
		require.Len(s, s.lines(), 6)
	})
}
