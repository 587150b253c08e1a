package compactor

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/foreign"
	"logstore/internal/monotime"
	"logstore/pkg/compactor/leader"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

const manifestPrefix = "__logstore__/compactor/manifests/"

// manifestKey matches a time, the name of a table, and a number. All other objects below the prefix are foreign files.
var manifestKey = regexp.MustCompile(`^` + manifestPrefix + `[0-9a-f]{16}-.*[0-9a-f]\.json$`)

// manifest lists the superseded index files of a table, and when they may be removed.
type manifest struct {
	// PathPrefix and Table name the table.
	PathPrefix string `json:"path_prefix"`
	Table      string `json:"table"`
	// Published are the keys of the new files, Superseded those of the files that they replace.
	Published  []string `json:"published"`
	Superseded []string `json:"superseded"`
	// Marks are the keys of the deletion marks of all rows that the new files lack. They are nil if these rows are
	// unknown: an earlier release has written the manifest, or it is damaged, or it replaces a damaged one.
	Marks []string `json:"marks,omitzero"`
	// Created and Due are in milliseconds.
	Created int64 `json:"created"`
	Due     int64 `json:"due"`
	// Removed is when the superseded files were removed, in milliseconds; 0 before that. The manifest is kept for
	// Config.Staleness after that: lookups may still use an older listing, so the chunks that only those files
	// reference must be kept too.
	Removed int64 `json:"removed,omitempty"`

	// Since is the time of the damaged manifest that this one replaces, in milliseconds; 0 if there was none. Readers
	// may still find chunks that were replaced at that time.
	Since int64 `json:"since,omitempty"`

	// key is that of the manifest's object.
	key string
	// unread is the error if the manifest could not be read: then it has only its time and its table, from the key. The
	// table is rewritten if the object is damaged, and skipped if it could not be fetched.
	unread error
	// repaired is true if the table was rewritten because of a damaged manifest.
	repaired bool
}

// manifests are those of one bucket.
type manifests []*manifest

// of returns the keys of a table's superseded files.
func (ms manifests) of(p *schema.PeriodConfig, table string) map[string]bool {
	gone := map[string]bool{}
	for _, m := range ms {
		if m.Table == table && m.PathPrefix == p.PathPrefix {
			for _, key := range m.Superseded {
				gone[key] = true
			}
		}
	}
	return gone
}

// holdBack reports whether a manifest only stays because it must outlast an earlier one of its table: see staleRows.
func (ms manifests) holdBack(m *manifest) bool {
	return m.Removed > 0 && slices.ContainsFunc(ms, func(other *manifest) bool {
		return other.Table == m.Table && other.key < m.key
	})
}

// unread returns the manifests of a table that could not be read.
func (ms manifests) unread(p *schema.PeriodConfig, table string) manifests {
	var out manifests
	for _, m := range ms {
		if m.unread != nil && m.concerns(p, table) {
			out = append(out, m)
		}
	}
	return out
}

// concerns reports whether a manifest is one of a table. The key of one that could not be read lacks the prefix.
func (m *manifest) concerns(p *schema.PeriodConfig, table string) bool {
	return m.Table == table && (m.unread != nil || m.PathPrefix == p.PathPrefix)
}

// since returns the time of the oldest table change that readers may not see yet.
func (m *manifest) since() time.Time {
	if m.Since > 0 {
		return time.UnixMilli(min(m.Since, m.Created))
	}
	return time.UnixMilli(m.Created)
}

// next returns when the manifest is due.
func (m *manifest) next(staleness time.Duration) time.Time {
	if m.Removed > 0 {
		return time.UnixMilli(m.Removed).Add(staleness)
	}
	return time.UnixMilli(m.Due)
}

// isDue reports whether the time of next has come, however the clock was stepped since the manifest was written.
func (m *manifest) isDue(staleness time.Duration, now time.Time) bool {
	written := time.UnixMilli(m.Created)
	if m.Removed > 0 {
		written = time.UnixMilli(m.Removed)
	}
	return monotime.Passed(written, m.next(staleness).Sub(written), now)
}

// readManifests returns the manifests of a bucket, oldest first. If tables are named, it skips those of other tables.
func readManifests(ctx context.Context, b objstore.Bucket, tables ...string) (manifests, error) {
	var keys []string
	err := b.List(ctx, manifestPrefix, func(o objstore.ObjectInfo) error {
		inKey := func(table string) bool { return strings.Contains(o.Key, "-"+table) }
		isWanted := len(tables) == 0 || slices.ContainsFunc(tables, inKey)
		if isWanted && manifestKey.MatchString(o.Key) && !foreign.IsFile(o.Key) {
			keys = append(keys, o.Key)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list the compactor's records of replaced index files: %w", err)
	}
	var out manifests
	for _, key := range keys {
		body, err := b.Get(ctx, key)
		if errors.Is(err, objstore.ErrNotFound) {
			continue
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		m := &manifest{key: key}
		if err == nil {
			if err = json.Unmarshal(body, m); err != nil {
				err = fmt.Errorf("%w: %w", objstore.ErrDamaged, err)
			} else if m.Table == "" || m.Created == 0 {
				err = fmt.Errorf("%w: the record of replaced index files lacks its table name or time",
					objstore.ErrDamaged)
			}
		}
		if err != nil {
			m = unreadManifest(key, fmt.Errorf("cannot read %s, the compactor's record of replaced index files: %w",
				key, err))
		}
		out = append(out, m)
	}
	return out, nil
}

// bucketManifests are the manifests of each bucket.
type bucketManifests map[objstore.Bucket]manifests

func readAllManifests(ctx context.Context, buckets indexBuckets) (all bucketManifests, err error) {
	all = bucketManifests{}
	for _, b := range buckets.all() {
		if all[b], err = readManifests(ctx, b); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// unreadManifest returns what can be derived from the key of a manifest.
func unreadManifest(key string, why error) *manifest {
	m := &manifest{key: key, unread: why}
	created, rest, _ := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(key, manifestPrefix), ".json"), "-")
	m.Created, _ = strconv.ParseInt(created, 16, 64)
	m.Table = rest
	if i := strings.LastIndexByte(rest, '-'); i > 0 && len(rest)-i > minStamp {
		m.Table = rest[:i] // Old manifests have no timestamp of their files in their keys.
	}
	return m
}

// minStamp is less than the length of the time in a manifest's key with its hyphen, and more than that of what may
// follow a hyphen in the name of a table.
const minStamp = 12

// name sets a unique key that sorts by time. It ends with the timestamp in the names of the published files. A manifest
// that overwrote another would bring back the files that the other one superseded, and what was deleted from them.
func (m *manifest) name(stamp int64) {
	m.key = fmt.Sprintf("%s%016x-%s-%x.json", manifestPrefix, m.Created, m.Table, stamp)
}

// write stores the manifest.
func (m *manifest) write(ctx context.Context, b objstore.Bucket) error {
	body, err := json.Marshal(m)
	if err != nil {
		return fmt.Errorf("cannot encode the compactor's record of replaced index files: %w", err)
	}
	if err := b.Put(ctx, m.key, body); err != nil {
		return fmt.Errorf("cannot write %s, the compactor's record of replaced index files: %w", m.key, err)
	}
	return nil
}

// Superseded returns the keys of the superseded and the revoked index files in a bucket. Only lookups that began before
// may use them: they reference chunks of which lines were deleted. So a manifest that cannot be read is an error.
// If tables are named, the result may lack the files of other tables.
func Superseded(ctx context.Context, b objstore.Bucket, tables ...string) (map[string]bool, error) {
	ms, err := readManifests(ctx, b, tables...)
	if err != nil {
		return nil, err
	}
	gone, err := leader.Revoked(ctx, b)
	if err != nil {
		return nil, err
	}
	for _, m := range ms {
		if isDamaged(m.unread) {
			return nil, fmt.Errorf("cannot tell which index files of table %s are current (start the store, and its "+
				"next compaction will repair this): %w", m.Table, m.unread)
		}
		if m.unread != nil {
			return nil, m.unread
		}
		for _, key := range m.Superseded {
			gone[key] = true
		}
	}
	return gone, nil
}
