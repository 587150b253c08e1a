package leader

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/objstore"
)

const (
	noticePrefix  = "__logstore__/compactor/notices/"
	noticeVersion = 1
	// hashSize is the size of a chunk's hash in a notice.
	hashSize = 8
)

// The kinds of notices. The first three announce writes, and their writer removes them when the writes have succeeded.
const (
	// kindUpload announces the upload of index files.
	kindUpload = "upload"
	// kindCondemned announces that chunks are removed, or that a delete request hides lines in them.
	kindCondemned = "condemned"
	// kindRetention announces a write of the retention that is in force.
	kindRetention = "retention"
	// kindRevoked names index files that do not count if they appear.
	kindRevoked = "revoked"
	// kindHorizon says up to which time retention has removed lines.
	kindHorizon = "horizon"
)

// How long an announced write is expected to take effect at the latest.
const (
	// FrozenDoubt is for a write of another process, which may be frozen.
	FrozenDoubt = 30 * 24 * time.Hour
	// failedDoubt is for a write of this process, whose request has returned with an error.
	failedDoubt = time.Hour
)

// noticeKey matches the key of a notice: its kind, the nonce of the process that wrote it, and a hash of its subject.
var noticeKey = regexp.MustCompile(`^` + noticePrefix + `([a-z]+)-([A-Z2-7]+)-[0-9a-f]{16}\.json$`)

// Notice is an object with which the leader tells its successors and all members of a change (FORMAT.md). Two notices
// with the same key have the same effect.
type Notice struct {
	Version int `json:"version"`
	// Expires is when the notice may be removed, in milliseconds; 0 means never.
	Expires int64 `json:"expires,omitempty"`
	// Files are the keys of the index files that are uploaded or revoked.
	Files []string `json:"files,omitempty"`
	// Chunks are the hashes of the content keys of condemned chunks, of 8 bytes each, in ascending order.
	Chunks []byte `json:"chunks,omitempty"`
	// Horizon is set in a notice of kindHorizon.
	Horizon *Horizon `json:"horizon,omitempty"`

	key    string
	kind   string
	writer string
	bucket objstore.Bucket
	// damage is the error if the object cannot be read.
	damage error
}

// newNotice returns a notice of this process that is not written yet.
func (l *Lock) newNotice(b objstore.Bucket, kind, subject string) *Notice {
	return &Notice{
		Version: noticeVersion,
		Expires: l.deps.Now().Add(FrozenDoubt).UnixMilli(),
		key:     fmt.Sprintf("%s%s-%s-%016x.json", noticePrefix, kind, l.nonce, xxhash.Sum64String(subject)),
		kind:    kind,
		writer:  l.nonce,
		bucket:  b,
	}
}

func (n *Notice) write(ctx context.Context) error {
	body, err := json.Marshal(n)
	if err == nil {
		err = n.bucket.Put(ctx, n.key, body)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s, the compactor's record of a change in progress: %w", n.key, err)
	}
	return nil
}

// Remove removes the notice. The writer of an announcement calls it when the announced writes have succeeded.
func (n *Notice) Remove(ctx context.Context) error {
	if err := n.bucket.Delete(ctx, n.key); err != nil {
		return fmt.Errorf("cannot remove %s, the compactor's record of a change in progress: %w", n.key, err)
	}
	return nil
}

// Notices are the notices of one or more buckets.
type Notices []*Notice

// of returns the notices of a kind.
func (ns Notices) of(kind string) Notices {
	var out Notices
	for _, n := range ns {
		if n.kind == kind && n.damage == nil {
			out = append(out, n)
		}
	}
	return out
}

// Condemned reports whether a notice condemns a chunk.
func (ns Notices) Condemned(contentKey string) bool {
	want := xxhash.Sum64String(contentKey)
	return slices.ContainsFunc(ns, func(n *Notice) bool {
		at := func(i int) uint64 { return binary.LittleEndian.Uint64(n.Chunks[i*hashSize:]) }
		count := len(n.Chunks) / hashSize
		i := sort.Search(count, func(i int) bool { return at(i) >= want })
		return i < count && at(i) == want
	})
}

// listAttempts bounds the listings of notices that are replaced while they are read.
const listAttempts = 4

// readNotices returns the notices of the buckets. The known notices are not fetched again.
func readNotices(ctx context.Context, buckets []objstore.Bucket, known Notices) (Notices, error) {
	byKey := make(map[string]*Notice, len(known))
	for _, n := range known {
		if n.damage == nil {
			byKey[n.key] = n
		}
	}
	var all Notices
	for _, b := range buckets {
		for attempt := 1; ; attempt++ {
			found, replaced, err := listNotices(ctx, b, byKey)
			if err != nil {
				return nil, fmt.Errorf("cannot read the compactor's records of changes in progress in %s: %w",
					b.Name(), err)
			}
			if !replaced || attempt == listAttempts {
				all = append(all, found...)
				break
			}
		}
	}
	return all, nil
}

// listNotices reads the notices of a bucket once. replaced is true if a listed notice was gone: the listing may lack
// the notice that took its place.
func listNotices(
	ctx context.Context, b objstore.Bucket, known map[string]*Notice,
) (found Notices, replaced bool, err error) {
	var listed Notices
	err = b.List(ctx, noticePrefix, func(o objstore.ObjectInfo) error {
		if n := known[o.Key]; n != nil {
			found = append(found, n)
		} else if parts := noticeKey.FindStringSubmatch(o.Key); parts != nil {
			listed = append(listed, &Notice{key: o.Key, kind: parts[1], writer: parts[2], bucket: b})
		}
		return nil
	})
	if err != nil {
		return nil, false, err
	}
	for _, n := range listed {
		body, err := b.Get(ctx, n.key)
		switch {
		case errors.Is(err, objstore.ErrNotFound):
			replaced = true
			continue
		case objstore.IsDamaged(err):
			n.damage = err
		case err != nil:
			return nil, false, err
		case json.Unmarshal(body, n) != nil || n.Version < noticeVersion || len(n.Chunks)%hashSize != 0:
			n.damage = fmt.Errorf("%w: the object is not a valid record of a compactor change in progress",
				objstore.ErrDamaged)
		default:
			known[n.key] = n
		}
		found = append(found, n)
	}
	return found, replaced, nil
}
