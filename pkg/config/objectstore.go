package config

import (
	"errors"
	"fmt"
	"iter"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Kinds of object stores.
const (
	KindS3         = "s3"
	KindGCS        = "gcs"
	KindAzure      = "azure"
	KindFilesystem = "filesystem"
)

// ObjectStore is the configuration of an object store: a bucket in a cloud, or a directory.
type ObjectStore struct {
	Kind string
	// Only the one of Kind is set.
	S3        S3
	GCS       GCS
	Azure     Azure
	Directory string
	// Prefix is prepended to every key.
	Prefix string
	// FormerPrefix is what earlier releases prepended, if that differs. A store that has objects there keeps it.
	FormerPrefix string
	// Block is the path of the configuration block of the store.
	Block string
}

// Shared reports whether all members certainly see the same objects. A directory may be local to one machine.
func (o ObjectStore) Shared() bool { return o.Kind != KindFilesystem }

// SameBucket reports whether two stores name one bucket or directory, whatever their prefixes and credentials are.
func (o ObjectStore) SameBucket(other ObjectStore) bool { return o.address() == other.address() }

// address returns what distinguishes a bucket or a directory from all others. It may contain secrets.
func (o ObjectStore) address() [4]string {
	switch o.Kind {
	case KindS3:
		return [4]string{o.Kind, o.S3.S3, o.S3.Endpoint, o.S3.BucketNames}
	case KindGCS:
		return [4]string{o.Kind, o.GCS.Endpoint, o.GCS.BucketName}
	case KindAzure:
		return [4]string{o.Kind, o.Azure.AccountName + "." + o.Azure.EndpointSuffix, o.Azure.ConnectionString, o.Azure.ContainerName}
	}
	directory, _ := filepath.Abs(o.Directory) // It fails without a working directory, and then so does the store.
	return [4]string{o.Kind, directory}
}

// ChunkDelimiter returns the replacement for the colons in the keys of chunks; empty: they are not replaced.
func (o ObjectStore) ChunkDelimiter() string {
	switch o.Kind {
	case KindS3:
		return o.S3.ChunkDelimiter
	case KindAzure:
		return o.Azure.ChunkDelimiter
	}
	return ""
}

var errStoreUnsupported = errors.New("not supported; use s3 (also called aws), gcs, azure, filesystem or a name from " +
	"storage_config.named_stores. Most other stores have an S3-compatible API (Alibaba OSS, Tencent COS, Baidu BOS, " +
	"OpenStack Swift): set their S3 endpoint in storage_config.aws, and use object_store: s3")

// kindOf returns the kind of store with one of Loki's names, or "".
func kindOf(name string) string {
	switch name {
	case "s3", "aws", "s3-thanos":
		return KindS3
	case "gcs", "gcs-thanos":
		return KindGCS
	case "azure", "azure-thanos":
		return KindAzure
	case "filesystem":
		return KindFilesystem
	}
	return ""
}

// meantKind returns the kind of store that a user probably means by a name that Loki does not have, or that is an index
// store, or "".
func meantKind(name string) string {
	switch strings.ToLower(name) {
	case "gcp", "google", "google-cloud", "google-cloud-storage", "googlecloud", "gs", "gcp-columnkey", "bigtable", "bigtable-hashed":
		return KindGCS
	case "minio", "ceph", "wasabi", "r2", "garage", "seaweedfs", "digitalocean", "spaces", "b2", "backblaze", "aws-dynamo", "dynamodb":
		return KindS3
	case "azblob", "azureblob", "azurerm", "blob":
		return KindAzure
	case "local", "file", "files", "fs", "disk", "folder", "boltdb":
		return KindFilesystem
	}
	return kindOf(name)
}

// ObjectStore returns the object store with a name that is used by a period, a shared store or the delete request store.
func (c *Config) ObjectStore(name string) (ObjectStore, error) {
	return c.Storage.resolve(name, c.usesThanos(name))
}

// ObjectStoreNames returns a name for each object store that storage_config defines, except for missing directories.
func (c *Config) ObjectStoreNames() []string {
	own, thanos := &c.Storage.NamedStores, &c.Storage.ObjectStore.NamedStores
	names := []string{KindS3, KindGCS, KindAzure, KindFilesystem}
	for _, named := range []iter.Seq[string]{
		maps.Keys(own.AWS), maps.Keys(own.GCS), maps.Keys(own.Azure), maps.Keys(own.Filesystem),
		maps.Keys(thanos.S3), maps.Keys(thanos.GCS), maps.Keys(thanos.Azure), maps.Keys(thanos.Filesystem),
	} {
		names = slices.AppendSeq(names, named)
	}
	return slices.DeleteFunc(names, func(name string) (undefined bool) {
		store, err := c.ObjectStore(name)
		if err == nil && !store.Shared() {
			_, statErr := os.Stat(store.Directory)
			undefined = errors.Is(statErr, os.ErrNotExist)
		}
		store.validate("", func(string, string, ...any) { undefined = true })
		return undefined || err != nil
	})
}

// IsDefaultDirectory reports whether the name of an object store stands for a directory that no key names.
func (c *Config) IsDefaultDirectory(name string) bool {
	return name == KindFilesystem && !slices.ContainsFunc([]string{
		"storage_config.filesystem", "storage_config.object_store.filesystem",
		"common.storage.filesystem.chunks_directory", "common.storage.object_store.filesystem",
	}, c.positions.hasValue)
}

// resolve returns the object store with a name, from the Thanos blocks or from the legacy blocks.
func (s *Storage) resolve(name string, thanos bool) (ObjectStore, error) {
	if found, ok := s.named(name, thanos); ok {
		return found, nil
	}
	kind := kindOf(name)
	switch {
	case kind == "":
		if meant := meantKind(name); meant != "" {
			return ObjectStore{}, fmt.Errorf("unknown object store %q: use %s", name, meant)
		}
		if near := nearest(name, []string{"s3", "aws", "gcs", "azure", "filesystem"}); near != "" && !slices.Contains(unsupportedStores, name) {
			return ObjectStore{}, fmt.Errorf("unknown object store %q, did you mean %s?", name, near)
		}
		return ObjectStore{}, fmt.Errorf("the object store %q is %w", name, errStoreUnsupported)
	case thanos:
		return s.ObjectStore.of(kind, "storage_config.object_store."+kind), nil
	}
	block := "storage_config." + kind
	if kind == KindS3 {
		block = "storage_config.aws"
	}
	return ObjectStore{
		Kind: kind, S3: s.AWS, GCS: s.GCS, Azure: s.Azure, Directory: s.Filesystem.Directory, Prefix: s.ObjectPrefix, Block: block,
	}.only().inDirectory(), nil
}

// only clears the settings of other kinds.
func (o ObjectStore) only() ObjectStore {
	out := ObjectStore{Kind: o.Kind, Prefix: o.Prefix, Block: o.Block}
	switch o.Kind {
	case KindS3:
		out.S3 = o.S3
	case KindGCS:
		out.GCS = o.GCS
	case KindAzure:
		out.Azure = o.Azure
	case KindFilesystem:
		out.Directory = o.Directory
	}
	return out
}

// of converts the block of a kind to ObjectStore.
func (t ThanosStore) of(kind, block string) ObjectStore {
	return ObjectStore{
		Kind: kind, S3: t.S3.plain(), GCS: t.GCS.plain(), Azure: t.Azure.plain(), Directory: t.Filesystem.Dir, Prefix: t.StoragePrefix, Block: block,
	}.only().inDirectory()
}

// inDirectory makes a directory of the prefix, as Loki does with object_prefix and storage_prefix.
func (o ObjectStore) inDirectory() ObjectStore {
	dir := strings.Trim(o.Prefix, "/")
	if dir != "" {
		dir += "/"
	}
	if dir != o.Prefix {
		o.Prefix, o.FormerPrefix = dir, o.Prefix
	}
	return o
}

// named returns the store with a name from named_stores.
func (s *Storage) named(name string, withThanos bool) (ObjectStore, bool) {
	own, thanos, prefix := &s.NamedStores, &s.ObjectStore.NamedStores, s.ObjectStore.StoragePrefix
	for _, store := range []struct {
		ok bool
		ObjectStore
	}{
		{has(own.AWS, name), ObjectStore{Kind: KindS3, S3: own.AWS[name], Prefix: s.ObjectPrefix, Block: "named_stores.aws"}},
		{has(own.GCS, name), ObjectStore{Kind: KindGCS, GCS: own.GCS[name], Prefix: s.ObjectPrefix, Block: "named_stores.gcs"}},
		{has(own.Azure, name), ObjectStore{Kind: KindAzure, Azure: own.Azure[name], Prefix: s.ObjectPrefix, Block: "named_stores.azure"}},
		{has(own.Filesystem, name), ObjectStore{Kind: KindFilesystem, Directory: own.Filesystem[name].Directory, Prefix: s.ObjectPrefix, Block: "named_stores.filesystem"}},
		{has(thanos.S3, name), ObjectStore{Kind: KindS3, S3: thanos.S3[name].plain(), Prefix: prefix, Block: "object_store.named_stores.s3"}},
		{has(thanos.GCS, name), ObjectStore{Kind: KindGCS, GCS: thanos.GCS[name].plain(), Prefix: prefix, Block: "object_store.named_stores.gcs"}},
		{has(thanos.Azure, name), ObjectStore{Kind: KindAzure, Azure: thanos.Azure[name].plain(), Prefix: prefix, Block: "object_store.named_stores.azure"}},
		{has(thanos.Filesystem, name), ObjectStore{Kind: KindFilesystem, Directory: thanos.Filesystem[name].Dir, Prefix: prefix, Block: "object_store.named_stores.filesystem"}},
	} {
		isThanos := strings.HasPrefix(store.Block, "object_store.")
		store.Block = "storage_config." + store.Block + "." + name
		if store.ok && (withThanos || !isThanos) {
			return store.inDirectory(), true
		}
	}
	return ObjectStore{}, false
}

func has[V any](stores map[string]V, name string) bool {
	_, ok := stores[name]
	return ok
}

// RulerStore returns the store of the rules, and whether the API may change them.
func (c *Config) RulerStore() (store ObjectStore, writable bool, err error) {
	return c.rulerStore(c.rulesUseThanos())
}

// RulesDirectories returns the directory to which the API writes rules if the configuration names no bucket for them,
// and then the directory to which it wrote before the Thanos blocks were used.
func (c *Config) RulesDirectories() []ObjectStore {
	legacy := ObjectStore{Kind: KindFilesystem, Directory: c.Ruler.Storage.Local.Directory, Block: "ruler.storage.local"}
	if !c.rulesUseThanos() {
		return []ObjectStore{legacy}
	}
	thanos := ThanosStore{StoragePrefix: c.RulerStorage.StoragePrefix, Filesystem: c.RulerStorage.Filesystem}
	return []ObjectStore{thanos.of(KindFilesystem, "ruler_storage.filesystem"), legacy}
}

func (c *Config) rulerStore(thanos bool) (store ObjectStore, writable bool, err error) {
	unsupported := func(name string) error {
		return fmt.Errorf("the rule store %q is not supported; use s3, gcs, azure, filesystem or local", name)
	}
	if thanos {
		b := &c.RulerStorage
		if b.Backend == "local" {
			return ObjectStore{Kind: KindFilesystem, Directory: b.Local.Directory, Block: "ruler_storage.local"}, false, nil
		}
		kind := kindOf(b.Backend)
		if kind == "" {
			return ObjectStore{}, false, unsupported(b.Backend)
		}
		all := ThanosStore{StoragePrefix: b.StoragePrefix, S3: b.S3, GCS: b.GCS, Azure: b.Azure, Filesystem: b.Filesystem}
		return all.of(kind, "ruler_storage."+kind), true, nil
	}
	st := &c.Ruler.Storage
	if st.Type == "local" {
		return ObjectStore{Kind: KindFilesystem, Directory: st.Local.Directory, Block: "ruler.storage.local"}, false, nil
	}
	kind := kindOf(st.Type)
	if kind == "" {
		return ObjectStore{}, false, unsupported(st.Type)
	}
	return ObjectStore{Kind: kind, S3: st.S3, GCS: st.GCS, Azure: st.Azure, Directory: st.Local.Directory, Block: "ruler.storage." + kind}.only(), true, nil
}

// BlockOf returns the path of the block that configures the object store with a name.
func (c *Config) BlockOf(name string) string {
	if store, err := c.ObjectStore(name); err == nil {
		return store.Block
	}
	return "storage_config.aws"
}

func (o ObjectStore) validate(path string, add addError) {
	switch {
	case o.Kind == KindFilesystem && o.Directory == "":
		add(path, "the directory is missing")
	case o.Kind == KindS3 && o.S3.S3 == "" && o.S3.BucketNames == "":
		add(path, "the bucket is missing: set s3 (s3://key:secret@host:port/bucket) or bucketnames")
	case o.Kind == KindGCS && o.GCS.BucketName == "":
		add(path, "the bucket is missing: set bucket_name")
	case o.Kind == KindAzure && o.Azure.AccountName == "" && o.Azure.ConnectionString == "":
		add(path, "the account is missing: set account_name, or connection_string")
	case o.Kind == KindAzure && o.Azure.ContainerName == "":
		add(path, "the container is missing: set container_name")
	}
}
