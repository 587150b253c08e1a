package componentconfig

import (
	"fmt"
	"path/filepath"
	"strings"

	"logstore/pkg/config"
	"logstore/pkg/format/schema"
)

// directoriesWithLines returns the directories whose loss costs acknowledged lines, by the keys that name them.
func (s *Settings) directoriesWithLines() map[string]string {
	if s.cfg.Logstore.ReadOnly {
		return nil
	}
	dirs := map[string]string{"ingester.wal.dir": s.Ingester.WALDir}
	for _, p := range s.Periods {
		if p.Store == schema.StoreTSDB && s.Index.TSDBActiveDirectory != "" {
			dirs["storage_config.tsdb_shipper.active_index_directory"] = s.Index.TSDBActiveDirectory
		} else {
			dirs["storage_config.boltdb_shipper.active_index_directory"] = s.Index.ActiveIndexDirectory
		}
	}
	for name, b := range s.Buckets {
		if b.Kind == config.KindFilesystem {
			dirs[s.cfg.BlockOf(name)+".directory"] = b.Directory
		}
	}
	return dirs
}

// outlastsService returns an error if systemd removes a directory when the service stops. The mounts tell that better
// than the path does, because a drop-in may turn PrivateTmp off, or bind a lasting directory below /tmp.
func (h Host) outlastsService(dir string) error {
	if dir == "" {
		return nil
	}
	path, isPrivate := RealPath(dir)+"/", false
	for line := range strings.Lines(h.mounts) {
		// The fourth field is what is mounted, and the fifth where, see proc_pid_mountinfo(5). A later mount covers an
		// earlier one.
		if f := strings.Fields(line); len(f) > 4 && strings.HasPrefix(path, strings.TrimSuffix(f[4], "/")+"/") {
			isPrivate = strings.Contains(f[3], "/systemd-private-")
		}
	}
	if !isPrivate {
		return nil
	}
	return fmt.Errorf("%s is in the private /tmp or /var/tmp of the service (PrivateTmp), which systemd empties at "+
		"every stop, so lines would be lost: move the data below /var/lib/logstore, and configure that path", dir)
}

// RealPath returns the absolute path of a directory that need not exist, without symbolic links.
func RealPath(dir string) string {
	dir, _ = filepath.Abs(dir) // Without a working directory, the path matches no mount.
	if resolved, err := filepath.EvalSymlinks(dir); err == nil {
		return resolved
	}
	if parent := filepath.Dir(dir); filepath.IsAbs(dir) && parent != dir {
		return filepath.Join(RealPath(parent), filepath.Base(dir))
	}
	return dir
}
