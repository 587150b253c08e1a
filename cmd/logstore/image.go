package main

import (
	"context"
	"errors"
	"path/filepath"

	"logstore/pkg/config"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/memberdir"
)

var errHiddenData = errors.New("/etc/loki/local-config.yaml was replaced in this image, and using it would hide the " +
	"lines that are stored in /data: to go on as before, build the image without that file " +
	"(-common.path-prefix=/data starts the store, but not commands such as backup); " +
	"or pass -config.file=/etc/loki/local-config.yaml to use it without these lines")

// checkCopiedConfig returns an error if the store has run on its defaults in dir, and has lines there that it would
// not find with the configuration.
func checkCopiedConfig(cfg *config.Config, dir string) error {
	data := memberdir.Dir{Prefix: dir, WAL: filepath.Join(dir, memberdir.DefaultWAL)}
	keeps := func(configured, name string) bool {
		abs, _ := filepath.Abs(configured) // After an error it is no directory.
		return abs == filepath.Join(dir, name)
	}
	// With the same prefix, the record of the schema refuses a configuration that hides chunks.
	hidesChunks := !keeps(cfg.Storage.Filesystem.Directory, memberdir.DefaultChunks) ||
		data.HasSchema() && !keeps(cfg.Common.PathPrefix, "")
	if hidesChunks && data.HasDefaultChunks() {
		return errHiddenData
	}
	if !keeps(cfg.Ingester.WAL.Dir, memberdir.DefaultWAL) {
		if found, _ := data.HasUnflushed(context.Background(), fsck.AllDays); found {
			return errHiddenData
		}
	}
	return nil
}
