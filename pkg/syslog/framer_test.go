package syslog

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

const testLimit = 20

// split returns the messages of a connection. A truncated message ends with three dots.
func split(r io.Reader) (messages []string) {
	frames := newFramer(r)
	for {
		data, truncated, err := frames.next(testLimit)
		if data = trimFrame(data); len(data) > 0 && truncated {
			messages = append(messages, string(data)+"...")
		} else if len(data) > 0 {
			messages = append(messages, string(data))
		}
		if err != nil {
			return messages
		}
	}
}

func counted(message string) string { return fmt.Sprintf("%d %s", len(message), message) }

func TestFramer(t *testing.T) {
	f := func(stream string, want ...string) {
		t.Helper()
		require.Equal(t, want, split(strings.NewReader(stream)))
		require.Equal(t, want, split(iotest.OneByteReader(strings.NewReader(stream))))
	}
	f("<1>a\n<1>b\r\n<1>c\x00<1>d\n\x00\n<1>last", "<1>a", "<1>b", "<1>c", "<1>d", "<1>last")
	f(counted("<1>a\nb")+counted("<1>c\n")+"\n<1>d\n"+counted("<191>e"), "<1>a\nb", "<1>c", "<1>d", "<191>e")
	f(counted("<1>a")+"404 not found\n5 <3 you\n12\n7 <", "<1>a", "404 not found", "5 <3 you", "12", "7 <")
	f("123456789 <1>a\n<1>b\n", "123456789 <1>a", "<1>b")
	f("15 <1>early", "<1>early...")

	fits := "<1>" + strings.Repeat("x", testLimit-3)
	f(fits+"\n"+counted(fits)+fits, fits, fits, fits)
	f(fits+strings.Repeat("4 <1>x", 2000)+"\n<1>next\n", fits+"...", "<1>next")
	f(counted(fits+strings.Repeat("\n<1>x", 2000))+counted("<1>next"), fits+"...", "<1>next")
}

// FuzzFramer checks that the messages do not depend on how the network has cut the bytes.
func FuzzFramer(f *testing.F) {
	f.Add([]byte("6 <1>a\nb<2>c\x00404 not found\r\n30 <1>a message that is too long.99 <1>"))
	f.Fuzz(func(t *testing.T, stream []byte) {
		messages := split(bytes.NewReader(stream))
		require.Equal(t, messages, split(iotest.OneByteReader(bytes.NewReader(stream))))
		for _, message := range messages {
			require.LessOrEqual(t, len(message), testLimit+len("..."))
		}
	})
}
