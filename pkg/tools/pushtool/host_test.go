package pushtool

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFollowNamesTheHostOfPlainFiles(t *testing.T) {
	name, err := os.Hostname()
	require.NoError(t, err)
	for _, c := range []struct{ flag, file, image, want string }{
		{want: name},
		{flag: "-label=app=shop", want: name},
		{flag: "-label=host=given", want: "given"},
		{flag: "-host=given", want: "given"},
		{flag: "-host=given", image: "1", want: "given"},
		{flag: "-host="},
		{image: "1"},
		{flag: "-input=jsonl"},
		{file: "pods/shop_web-1_0123/web/0.log"},
	} {
		t.Setenv("LOGSTORE_IMAGE", c.image)
		asService(t, func(s *service) {
			file := cmp.Or(c.file, "a.log")
			require.NoError(s, os.MkdirAll(filepath.Dir(filepath.Join(s.logs, file)), 0o700))
			s.write(file, `{"labels":{"app":"shop"},"line":"one"}`+"\n")
			_ = s.runFor(5*time.Second, append(strings.Fields(c.flag), s.logs)...)
			entries := slices.Collect(maps.Keys(s.entries))
			require.Len(s, entries, 1, c)
			if c.want == "" {
				require.NotContains(s, entries[0].labels, "host=", c)
			} else {
				require.Contains(s, entries[0].labels, "host="+strconv.Quote(c.want), c)
			}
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
