package server

import (
	"cmp"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"logstore/internal/imageargs"
)

// Private restricts files to the user of the process, and its group if Group is set.
type Private struct{ Group bool }

// Umask applies that to all files that the process creates from now on.
func (p Private) Umask() {
	if p.Group {
		setUmask(0o027)
		return
	}
	setUmask(0o077)
}

// errShared is why a directory is left as it is.
var errShared = errors.New("other users may need the directory, so logstore did not restrict its permissions")

// Tighten does the same for an existing directory, and thus for all that is in it. changed reports whether others had
// access. A directory that is shared with others is left as it is, with an error if its files can be read.
//
// A directory with the setgid bit keeps its group: it was set on purpose, such as by Kubernetes for a volume (fsGroup),
// which would change all files at the next start if the group had no access.
func (p Private) Tighten(dir string) (changed bool, err error) {
	info, err := os.Stat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	mode := info.Mode() & (fs.ModePerm | fs.ModeSetuid | fs.ModeSetgid | fs.ModeSticky)
	want := mode &^ 0o077
	switch {
	case p.Group:
		want = mode&^0o027 | 0o050
	case mode&fs.ModeSetgid != 0:
		want = mode &^ 0o007
	}
	if want == mode || !ownsFiles {
		return false, nil
	}
	if err = shared(dir, info); err == nil {
		err = os.Chmod(dir, want)
	}
	if err != nil && mode&0o007 == 0 {
		return false, nil
	}
	return err == nil, err
}

// systemDirectory matches directories that programs of all users need. A process of root could shut them out.
var systemDirectory = regexp.MustCompile(`^/$|^/(bin|boot|dev|etc|home|lib|lib64|media|mnt|opt|proc|root|run|sbin|srv|sys|tmp|usr|var)$|` +
	`^/usr/[^/]+$|^/usr/local/[^/]+$|^/var/(backups|cache|lib|local|lock|log|mail|opt|run|spool|tmp|www)$`)

// shared returns an error if a directory is not the process's alone.
func shared(dir string, info fs.FileInfo) error {
	abs, err := filepath.Abs(dir)
	if err == nil {
		abs, err = filepath.EvalSymlinks(abs)
	}
	if err != nil {
		return err
	}
	// The image's /data is sticky only so that any user can start in it. If root owns it, it is the host's.
	isSticky := info.Mode()&fs.ModeSticky != 0 && (abs != "/data" || !imageargs.InImage() || os.Geteuid() == 0)
	if isSticky || !own(info) || systemDirectory.MatchString(abs) {
		return errShared
	}
	// The first entries are enough, as there may be millions.
	f, err := os.Open(abs) //nolint:gosec // named by the configuration
	if err != nil {
		return err
	}
	entries, err := f.ReadDir(100)
	if err = cmp.Or(f.Close(), err); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		info, err := e.Info()
		return err == nil && !own(info) && e.Name() != "lost+found"
	}) {
		return errShared
	}
	return nil
}
