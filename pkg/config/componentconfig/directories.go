package componentconfig

import (
	"path/filepath"
	"slices"

	"logstore/pkg/config"
)

// Directories returns the directories to which the process writes data that other users must not read: path_prefix, and
// those that are configured outside of it. A directory of rules is included only if the API writes to it.
func (s *Settings) Directories() []string {
	if s.cfg.Logstore.ReadOnly {
		return nil // It writes only to a temporary directory, which is private from the start.
	}
	all := []string{
		s.cfg.Common.PathPrefix, s.Ingester.WALDir, s.Index.ActiveIndexDirectory, s.Index.CacheLocation, s.Index.TSDBActiveDirectory, s.Index.TSDB.CacheLocation,
		s.cfg.Compactor.WorkingDirectory, s.RemoteWrite.Dir, s.Rules.StateDirectory,
	}
	for _, b := range s.Buckets {
		if b.Kind == config.KindFilesystem {
			all = append(all, b.Directory)
		}
	}
	if s.Rules.Kind == config.KindFilesystem {
		if s.Rules.Writable {
			all = append(all, s.Rules.Directory)
		} else {
			all = slices.DeleteFunc(all, func(dir string) bool { return filepath.Clean(dir) == filepath.Clean(s.Rules.Directory) })
		}
	}
	all = slices.DeleteFunc(all, func(dir string) bool { return dir == "" })
	slices.Sort(all)
	return slices.Compact(all)
}
