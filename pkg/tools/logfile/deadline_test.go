package logfile

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

const endlessFrame = "\tat a.Shop.run(Shop.java:7)"

func TestFollowSendsAnEntryThatKeepsGrowing(t *testing.T) {
	for _, wrap := range []wrapper{wrappers["plain"], wrappers["kubelet"], asCompose, asKubectl} {
		onSite(t, func(s *site) {
			s.write("a.log", wrap(time.Now(), stderr, errorLine))
			for written := 1; written < 60; written++ {
				s.write("a.log", wrap(time.Now(), stderr, endlessFrame))
				s.run(PollInterval)
				var texts []string
				for i := range s.entries {
					texts = append(texts, string(s.entries[i].Text))
				}
				require.Less(s, time.Duration(written-len(linesOf(texts)))*PollInterval, 2*maxWait)
			}
		}, ".")
	}
}

func TestAPipeGivesAnEntryThatKeepsGrowing(t *testing.T) {
	for _, opts := range []Options{{Grows: true}, {Grows: true, Raw: true, JoinCrashes: true}} {
		synctest.Test(t, func(t *testing.T) {
			out, in := io.Pipe()
			go func() {
				defer in.Close()
				_, _ = io.WriteString(in, "panic: no user\n")
				for range 100 {
					time.Sleep(300 * time.Millisecond)
					_, _ = io.WriteString(in, endlessFrame+"\n")
				}
			}()
			begin := time.Now()
			r, err := NewReader(out, opts)
			for ; err == nil; begin = time.Now() {
				_, err = r.Next()
				require.Less(t, time.Since(begin), 2*maxWait)
			}
			require.ErrorIs(t, err, io.EOF)
		})
	}
}
