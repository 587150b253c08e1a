package pushtool

import (
	"flag"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func TestAFollowerRepeatsNoLineOfAPushWithItsArguments(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	asService(t, func(s *service) {
		const same = "1999-12-31 23:00:00 INFO ready\n"
		var unordered strings.Builder
		for i := range 40 {
			fmt.Fprintf(&unordered, "1999-12-31 23:01:%02d INFO tick\n", i%20)
		}
		s.write("a.log.1", "1999-12-31 22:00:00 INFO old\n"+same)
		s.write("a.log", same+same+unordered.String())
		s.write("b.log", same+"1999-12-31 23:00:00.250 INFO done\n")
		args := []string{"-timezone=UTC", "-label=app=shop", s.logs}

		flags, set := &pushFlags{}, flag.NewFlagSet("push", flag.ContinueOnError)
		flags.register(set)
		require.NoError(s, set.Parse(args))
		require.NoError(s, flags.check(false))
		cl, err := client.New(client.DefaultConfig())
		require.NoError(s, err)
		once := newPusher(flags, cl, &cli.IO{Stderr: io.Discard})
		once.push = s.push
		require.NoError(s, once.run(s.Context(), set.Args()))
		require.Len(s, s.lines(), 46)

		_ = s.runFor(time.Minute, args...)
		require.Equal(s, 46, s.pusher.stored, "the follower has read them all")
		require.Len(s, s.lines(), 46)
	})
}
