package admin

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/diskbudget"
	"logstore/internal/server"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/filesystem"
	"logstore/pkg/tools/backup"
	"logstore/pkg/tools/cli"
)

// backupPlace is where the command line says that a backup is.
type backupPlace struct {
	where config.ObjectStore
	// buckets is set, with the name of the object store, if a configuration file names the place.
	buckets *bucketset.Buckets
	name    string
}

// backupPlace reads the argument DIRECTORY, or else the configuration file of the flag with the name flagName.
func (t *target) backupPlace(o *cli.IO, args []string, flagName, file string) (*backupPlace, error) {
	hasDirectory := len(args) > 0 && args[0] != ""
	if hasDirectory == (file != "") {
		return nil, cli.Usagef("specify the backup with either DIRECTORY or -%s", flagName)
	}
	if hasDirectory {
		if strings.Contains(args[0], "://") {
			return nil, cli.Usagef("DIRECTORY cannot be a URL: to use a bucket, pass a configuration file with -%s",
				flagName)
		}
		return &backupPlace{where: config.ObjectStore{Kind: config.KindFilesystem, Directory: args[0]}}, nil
	}
	cfg, err := load(o, file, t.expandEnv)
	if err != nil {
		return nil, err
	}
	p := &backupPlace{}
	if p.buckets, err = bucketset.New(cfg, slog.New(slog.DiscardHandler), prometheus.NewRegistry()); err != nil {
		return nil, cli.Usagef("%w", err)
	}
	p.buckets.Open = t.opener
	p.name = p.buckets.Periods[len(p.buckets.Periods)-1].ObjectStore
	p.where, err = cfg.ObjectStore(p.name)
	return p, err
}

// open opens the backup. It creates a missing directory only if create is set. The caller closes the backup.
func (p *backupPlace) open(scratch string, create bool) (*backup.Set, error) {
	if _, err := os.Stat(p.where.Root()); err != nil && !create && !p.where.Shared() {
		return nil, cli.Usagef("cannot open the backup (is it the right directory?): %w", err)
	}
	var b objstore.Bucket
	var err error
	if p.buckets != nil {
		b, _, err = p.buckets.Get(p.name)
	} else {
		b, err = filesystem.New(filesystem.Config{Directory: p.where.Directory})
	}
	if err != nil {
		return nil, fmt.Errorf("cannot open the backup: %w", err)
	}
	return backup.NewSet(b, p.where.Root(), scratch), nil
}

// isMissing reports whether the place is a directory that does not exist.
func (p *backupPlace) isMissing() bool {
	_, err := os.Stat(p.where.Root())
	return !p.where.Shared() && errors.Is(err, fs.ErrNotExist)
}

// noteArchiveClass prints a note if the objects that are written to the place cannot be read back.
func (p *backupPlace) noteArchiveClass(o *cli.IO) {
	if s3 := p.where.S3; s3.StorageClass == "GLACIER" || s3.StorageClass == "DEEP_ARCHIVE" {
		o.Notef("objects of storage_class %s cannot be read back, so later backups and restores would fail until the "+
			"objects are retrieved from the archive: choose a class such as GLACIER_IR or STANDARD_IA", s3.StorageClass)
	}
}

// roomOnDiskOf returns backup.Deps.Room for a place on a disk on which the store keeps max_disk_percent, or else nil.
func (p *backupPlace) roomOnDiskOf(b *opened) func() (int64, error) {
	percent, volumes := b.cfg.Logstore.MaxDiskPercent, diskbudget.New(diskbudget.Deps{Space: filesystem.DiskSpace})
	isOnSameDisk := func(period schema.PeriodConfig) bool {
		where, err := b.cfg.ObjectStore(period.ObjectStore)
		return err == nil && !where.Shared() && volumes.SameVolume(where.Root(), p.where.Root())
	}
	if percent == 0 || p.where.Shared() || !slices.ContainsFunc(b.Periods, isOnSameDisk) {
		return nil
	}
	return func() (int64, error) {
		used, size, err := filesystem.DiskSpace(p.where.Root())
		return int64(percent/100*float64(size)) - used, err
	}
}

// requireApart returns an error if the backup lies inside the storage of a configuration, or that storage inside it.
func (p *backupPlace) requireApart(cfg *config.Config) error {
	settings, err := componentconfig.New(cfg, componentconfig.ThisHost())
	if err != nil {
		return err
	}
	var stores []config.ObjectStore
	for _, dir := range settings.Directories() {
		stores = append(stores, config.ObjectStore{Kind: config.KindFilesystem, Directory: dir})
	}
	names := append(componentconfig.IndexStores(cfg), cfg.Compactor.DeleteRequestStore)
	for _, period := range cfg.Schema.Configs {
		names = append(names, period.ObjectStore)
	}
	for _, name := range names {
		if where, err := cfg.ObjectStore(name); err == nil {
			stores = append(stores, where)
		}
	}
	if where, _, err := cfg.RulerStore(); err == nil && where.Shared() {
		stores = append(stores, where)
	}

	for _, s := range stores {
		storage, place := s.Prefix, p.where.Prefix
		what := "the bucket of " + s.Block
		if !s.Shared() && !p.where.Shared() {
			storage, place = realDirectory(s.Root()), realDirectory(p.where.Root())
			what = "the directory " + storage
		} else if !s.SameBucket(p.where) {
			continue
		}
		if strings.HasPrefix(place, storage) {
			return cli.Usagef("the backup lies inside the store's own storage, in %s: keep it somewhere else", what)
		}
		if strings.HasPrefix(storage, place) {
			return cli.Usagef("the store's own storage, %s, lies inside the backup: keep the two apart", what)
		}
	}
	return nil
}

// realDirectory returns the absolute path of a directory without symbolic links, and with a separator at its end. The
// directory need not exist.
func realDirectory(dir string) string {
	const separator = string(filepath.Separator)
	return strings.TrimSuffix(componentconfig.RealPath(dir), separator) + separator
}

// keepFilesPrivate gives new files and directories the permissions that the store gives to its own.
func keepFilesPrivate(cfg *config.Config) error {
	settings, err := componentconfig.New(cfg, componentconfig.ThisHost())
	if err == nil {
		server.Private{Group: settings.Server.GroupAccess}.Umask()
	}
	return err
}
