package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"logstore/internal/foreign"
	"logstore/pkg/format/snapshot"
	"logstore/pkg/objstore"
	"logstore/pkg/store/fsck"
)

// owner says whose backup a Set is.
type owner struct {
	Version int `json:"version"`
	// ID identifies the backup. A restore leaves it in the restored store.
	ID string `json:"id"`
	// Store is the ID of the store's state. It is empty for a bucket on which only Loki has run.
	Store string `json:"store,omitempty"`
	// Buckets are the names of the buckets of the index.
	Buckets []string `json:"buckets"`
}

// identify describes the source. The ID is that of the backup from which the store was restored, if it was.
func (r *run) identify(ctx context.Context) (*owner, error) {
	restored, err := r.From.FinishedRestore(ctx)
	if err != nil {
		return nil, err
	}
	me := &owner{Version: snapshot.Version}
	if restored != nil {
		me.ID = restored.Backup
	}
	for _, index := range r.From.Index {
		me.Buckets = append(me.Buckets, index.Name())
	}
	me.Buckets = slices.Compact(me.Buckets)
	me.Store, err = r.From.ID(ctx)
	return me, err
}

// checkOwner returns an error unless the destination is empty or is the backup of the source. It returns its owner.
func (r *run) checkOwner(ctx context.Context, me *owner) (*owner, error) {
	there, err := fsck.ReadRecord[owner](ctx, r.To.bucket, ownerKey)
	if err != nil {
		return nil, err
	}
	if there == nil {
		refusal := r.To.requireEmpty(ctx)
		if refusal == nil && r.Existing {
			refusal = fmt.Errorf("%s %w", r.To.Name(), ErrNoBackup)
		}
		// A run that began at the same time may have written the owner and its first chunks meanwhile.
		if there, err = fsck.ReadRecord[owner](ctx, r.To.bucket, ownerKey); there == nil {
			return nil, errors.Join(err, refusal)
		}
	}
	isRestoredFromIt := me.ID != "" && me.ID == there.ID
	isKnown := func(bucket string) bool { return slices.Contains(there.Buckets, bucket) }
	isSameStore := slices.ContainsFunc(me.Buckets, isKnown)
	// The IDs tell more than the names: a directory can move, and a new store can begin in the place of a lost one.
	if me.Store != "" && there.Store != "" {
		isSameStore = me.Store == there.Store
	}
	if !isSameStore && !isRestoredFromIt {
		return nil, refusef("%s holds the backup of another store, whose storage was %s when that backup began: use "+
			"an empty directory or bucket, or restore that backup first",
			r.To.Name(), strings.Join(there.Buckets, " and "))
	}
	return there, nil
}

// claim makes the source the owner of the destination. It needs the lease.
func (r *run) claim(ctx context.Context, me *owner) error {
	there, err := r.checkOwner(ctx, me)
	if err != nil {
		return err
	}
	if there == nil {
		there = &owner{Version: snapshot.Version, ID: rand.Text(), Buckets: me.Buckets}
		r.result.NewBackup = true
		r.Notef("%s is empty, so a new backup begins there", r.To.Name())
	} else if there.Store != "" || me.Store == "" {
		return nil
	}
	there.Store = me.Store
	return fsck.WriteRecord(ctx, r.To.bucket, ownerKey, there)
}

// isOfSystem reports whether a key belongs to what a NAS or an operating system keeps at the top of a share, such as
// the directories @eaDir, #recycle, .zfs and $RECYCLE.BIN, or the files of quotas.
var isOfSystem = regexp.MustCompile(`(?i)^(a?quota\.(user|group)$|([.@#$~][^/]*|lost\+found|recycle[^/]*|` +
	`System Volume Information|Network Trash Folder|Temporary Items)/)`).MatchString

// requireEmpty returns an error if a destination without an owner holds data. The first runs may have left leases.
func (s *Set) requireEmpty(ctx context.Context) error {
	refuse := func(key string) error {
		return refusef("%s is not a backup and holds other data, such as %s: use an empty directory or bucket",
			s.Name(), key)
	}
	skipUnreadable, skipped := objstore.SkipUnreadable()
	err := s.bucket.List(ctx, "", func(info objstore.ObjectInfo) error {
		if isLease(info.Key) || info.Key == ownerKey || foreign.IsFile(info.Key) || isOfSystem(info.Key) {
			return nil
		}
		return refuse(info.Key)
	}, skipUnreadable)
	if others := slices.DeleteFunc(skipped.Dirs(), isOfSystem); err == nil && len(others) > 0 {
		return refuse(others[0])
	}
	return err
}
