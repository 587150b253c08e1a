package logfile

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/needs"
)

// otherUser has no groups, since no machine knows it.
const otherUser = 54321

// linkAs creates a link that a user owns.
func (s *site) linkAs(uid int, target, name string) {
	require.NoError(s, os.Symlink(target, s.path(name)))
	require.NoError(s, os.Lchown(s.path(name), uid, uid))
}

func (s *site) chmod(mode fs.FileMode, names ...string) {
	for _, name := range names {
		require.NoError(s, os.Chmod(s.path(name), mode))
	}
}

// setACL gives otherUser some rights to a file, and the rest of the world others.
func (s *site) setACL(name string, rights, world uint32) {
	acl, err := binary.Append(nil, binary.LittleEndian, []uint32{
		2, 6<<16 | 0x01, 0, rights<<16 | 0x02, otherUser, 0x04, 0, 4<<16 | 0x10, 0, world<<16 | 0x20, 0,
	})
	require.NoError(s, err)
	if err := syscall.Setxattr(s.path(name), "system.posix_acl_access", acl, 0); err != nil {
		s.Skipf("the file system has no ACLs: %v", err)
	}
}

func TestFollowLinksOfOtherUsers(t *testing.T) {
	needs.Root(t)
	run := func(name string, refuses bool, test func(*site)) {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(s *site) {
				s.write("logs/empty.log", "")
				s.write("etc/private.log", "private\n")
				s.write("etc/public.log", "public\n")
				s.chmod(0o755, ".", "logs", "etc")
				s.chmod(0o644, "etc/public.log")
				test(s)
				require.Equal(s, refuses, strings.Contains(fmt.Sprint(s.problems), "user 54321"), s.problems)
			}, "logs/*")
		})
	}

	run("link of root", false, func(s *site) {
		s.linkAs(0, s.path("etc/private.log"), "logs/a.log")
		s.expect("private")
	})
	run("own file", false, func(s *site) {
		require.NoError(s, os.Chown(s.path("etc/private.log"), otherUser, 0))
		s.linkAs(otherUser, "../etc/private.log", "logs/a.log")
		s.expect("private")
	})
	run("chain of links", true, func(s *site) {
		s.linkAs(0, "../etc/second", "logs/a.log")
		s.linkAs(otherUser, "third", "etc/second")
		s.linkAs(0, "private.log", "etc/third")
		s.expect()
		_, err := Open(s.path("logs/a.log"))
		require.ErrorIs(s, err, fs.ErrPermission)
	})
	run("link to a directory", true, func(s *site) {
		s.linkAs(otherUser, "../etc", "logs/more")
		s.expect("public")
	})
	run("closed directory", true, func(s *site) {
		s.chmod(0o700, "etc")
		s.linkAs(otherUser, "../etc/public.log", "logs/a.log")
		s.expect()
	})
	run("ACL", true, func(s *site) {
		s.setACL("etc/private.log", 4, 0)
		s.setACL("etc/public.log", 0, 4)
		s.linkAs(otherUser, "../etc", "logs/more")
		s.expect("private")
	})
	run("link to a followed log", true, func(s *site) {
		s.write("logs/z.log", "z\n")
		s.linkAs(otherUser, "z.log", "logs/a.log")
		s.expect("z")
		require.Equal(s, []string{"logs/z.log"}, s.logs)
	})
	run("file of the kubelet", true, func(s *site) {
		s.write("pods/a_b_c/d/0.log", "pod\n")
		s.linkAs(otherUser, "../pods/a_b_c/d/0.log", "logs/a.log")
		s.expect()
	})
	run("rotated files of the target", true, func(s *site) {
		s.linkAs(otherUser, "../etc/public.log", "logs/a.log")
		s.expect("public")
		s.remove("logs/a.log")
		s.restart()
		s.write("etc/public.log.1", "rotated\n")
		s.expect()
	})
}

func TestFollowNamesWhatIsNoFile(t *testing.T) {
	onSite(t, func(s *site) {
		s.write("logs/a.log", "a\n")
		s.write("other/b.log", "b\n")
		require.NoError(s, syscall.Mkfifo(s.path("logs/pipe.log"), 0o600))
		require.NoError(s, os.Symlink("unmounted/0.log", s.path("logs/broken.log")))
		require.NoError(s, os.Symlink("../other", s.path("logs/outside")))
		require.NoError(s, os.Symlink(".", s.path("logs/inside")))
		s.expect("a")
		require.Len(s, s.problems, 3)
		require.Regexp(s, "broken.log.*outside.*pipe.log", fmt.Sprint(s.problems))
	}, "logs")
}
