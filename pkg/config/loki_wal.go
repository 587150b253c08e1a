package config

import (
	"os"

	"logstore/internal/imageargs"
	"logstore/internal/server"
)

// imageWALDir is Loki's default for its write-ahead log in its image, whose working directory is the root.
const imageWALDir = "/wal"

// LokiDirectories returns where Loki may have left lines that the bucket lacks: see memberdir.FindLokiWALs.
func (c *Config) LokiDirectories() (wal, defaultWAL, tsdbActive string) {
	return c.Ingester.WAL.Dir, c.LokiDefaultWALDir(), c.Storage.TSDBShipper.ActiveIndexDirectory
}

// LokiDefaultWALDir returns where Loki has its write-ahead log if the configuration file names no directory for it.
// Otherwise, and without a file, it returns an empty string.
func (c *Config) LokiDefaultWALDir() string {
	_, hasPrefix := c.positions.set["common.path_prefix"]
	_, hasDir := c.positions.set["ingester.wal.dir"]
	switch {
	case c.positions.file == "" || hasPrefix || hasDir:
		return ""
	case imageargs.InImage():
		return imageWALDir
	}
	return "wal"
}

// useWALVolume puts the write-ahead log of a new store on the volume that was mounted for Loki's. The default
// directory may not outlast the container.
func (c *Config) useWALVolume() {
	if c.LokiDefaultWALDir() != imageWALDir || !imageargs.IsMounted(imageWALDir) {
		return
	}
	if _, err := os.Stat(c.Ingester.WAL.Dir); os.IsNotExist(err) && server.MayWrite(imageWALDir) == nil {
		c.Ingester.WAL.Dir = imageWALDir
	}
}
