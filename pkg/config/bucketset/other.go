package bucketset

import (
	"fmt"
	"os"
	"path"
	"strings"

	"logstore/pkg/config"
	"logstore/pkg/store"
)

// Other opens a bucket by the name that objstore.Bucket.Name has given it. All that the name does not say, such as the
// credentials, comes from the configured object store like. Other opens one bucket at most.
func (b *Buckets) Other(name, like string) (store.ObjectStore, error) {
	where, err := b.cfg.ObjectStore(like)
	if err == nil {
		where, err = relocate(where, name)
	}
	if err != nil {
		return store.ObjectStore{}, err
	}
	// No configured store has a name with a space.
	bucket, err := b.openAs("other bucket", where, b.indexPrefixes())
	if err != nil {
		return store.ObjectStore{}, fmt.Errorf("cannot open %s: %w", name, err)
	}
	if bucket.Name() != name {
		return store.ObjectStore{}, fmt.Errorf("the settings of %s do not point to %s", where.Block, name)
	}
	return store.ObjectStore{
		Bucket:         bucket,
		Filesystem:     where.Kind == config.KindFilesystem,
		ChunkDelimiter: where.ChunkDelimiter(),
	}, nil
}

// relocate returns the settings of a store with the address in the name of a bucket.
func relocate(where config.ObjectStore, name string) (config.ObjectStore, error) {
	kind, address, _ := strings.Cut(name, " ")
	if kind != where.Kind && kind != config.KindFilesystem {
		return where, fmt.Errorf("%s has no credentials for %s", where.Block, name)
	}

	prefix := ""
	const under = " under "
	if i := strings.LastIndex(address, under); i >= 0 && strings.HasSuffix(address, "/") {
		address, prefix = address[:i], address[i+len(under):]
	}
	if prefix != where.Prefix {
		where.Prefix, where.FormerPrefix = prefix, ""
	}

	switch kind {
	case config.KindFilesystem:
		// Opening a directory that does not exist would create it.
		if _, err := os.Stat(address); err != nil {
			return where, fmt.Errorf("cannot open %s: %w", name, err)
		}
		where.Kind, where.Directory = kind, address
	case config.KindS3:
		var buckets []string
		for _, one := range strings.Split(address, ", "+config.KindS3+" ") {
			endpoint, bucket := path.Split(one)
			where.S3.Endpoint, buckets = strings.TrimSuffix(endpoint, "/"), append(buckets, bucket)
		}
		where.S3.BucketNames = strings.Join(buckets, ",")
	case config.KindGCS:
		where.GCS.BucketName = path.Base(address)
	case config.KindAzure:
		where.Azure.ContainerName = path.Base(address)
	}
	return where, nil
}
