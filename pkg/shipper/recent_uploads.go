package shipper

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"logstore/internal/foreign"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
	"logstore/pkg/shipper/deliveries"
)

// The listings of some stores are eventually consistent: for minutes they lack new objects, which can already be read
// by their keys. Lookups check recent uploads by their keys if a listing lacks them. A running member has its uploads in
// its local files and announces them. A member that stops removes these files, so it names its recent uploads in a note
// in the bucket, which it reads by its key at the next start. Notes also name the tables with lost files (losses.go).

const (
	// notesPrefix is the prefix of the notes' keys; the member's name follows it.
	notesPrefix  = "__logstore__/uploads/"
	notesVersion = 1
	// maxLag is the maximum lag of a listing, and how long a file is kept in a note.
	maxLag = time.Hour
	// maxIdle is the age at which a note without recent files is removed.
	maxIdle = 24 * time.Hour
	// maxNoted bounds the files in a note; the newest are kept.
	maxNoted = 1000
	// notesParallel bounds the notes that are read concurrently.
	notesParallel = 16
	// noteTimeout bounds the read of a note, because lookups can continue without it. After an error it is retried
	// after noteRest.
	noteTimeout = 5 * time.Second
	noteRest    = time.Minute
)

// uploadNote is the note of one member.
type uploadNote struct {
	Version int      `json:"version"`
	Files   []upload `json:"files"`
	// Lost are the tables of which the member has lost local files (losses.go).
	Lost []string `json:"lost,omitempty"`
	// Cluster is the cluster label of the member.
	Cluster string `json:"cluster,omitempty"`
}

// upload is an index file that is in the bucket.
type upload struct {
	Table string `json:"table"`
	Name  string `json:"name"`
	// At is the time of the upload, in milliseconds since 1970.
	At int64 `json:"at"`
}

// encodeNote returns the note of a member with its previous and new files, except those uploaded before since.
func encodeNote(before, fresh []upload, since int64, cluster string, lost ...string) ([]byte, error) {
	files := slices.DeleteFunc(slices.Concat(before, fresh), func(u upload) bool { return u.At < since })
	slices.SortStableFunc(files, func(a, b upload) int { return cmp.Compare(a.At, b.At) })
	return json.Marshal(uploadNote{notesVersion, files[max(0, len(files)-maxNoted):], lost, cluster})
}

func decodeNote(b []byte) ([]upload, error) {
	var n uploadNote
	if err := json.Unmarshal(b, &n); err != nil {
		return nil, fmt.Errorf("cannot read the list of recent uploads: %w", err)
	}
	if n.Version != notesVersion {
		return nil, fmt.Errorf("cannot read the list of recent uploads: its version is %d, expected %d",
			n.Version, notesVersion)
	}
	return n.Files, nil
}

// RecentlyUploadedDays returns the days of the tables that the notes in a bucket name, whatever their periods are.
func RecentlyUploadedDays(ctx context.Context, b objstore.Bucket) (days []int64, err error) {
	err = b.List(ctx, notesPrefix, func(o objstore.ObjectInfo) error {
		note, _ := b.Get(ctx, o.Key) // A note that cannot be read counts as empty (FORMAT.md).
		files, _ := decodeNote(note)
		for _, f := range files {
			prefix := strings.TrimRight(f.Table, "0123456789")
			if day, err := strconv.ParseInt(f.Table[len(prefix):], 10, 32); err == nil {
				days = append(days, day)
			}
		}
		return nil
	})
	return days, err
}

// recentUploads are the files of all notes.
type recentUploads struct {
	periods schema.Periods
	// bucket has the notes, and bucketOf returns the bucket of a period.
	bucket   objstore.Bucket
	bucketOf func(period int) objstore.Bucket
	member   string
	cluster  string
	logger   *slog.Logger
	now      func() time.Time
	// deliveries reads the strays, which are listed together with the notes.
	deliveries *deliveries.Tracker
	unread     unreadNotes

	mu sync.Mutex
	// fresh is set if the notes were read since the last announced upload. again is when notes that could not be read
	// are retried, zero if there are none.
	fresh   bool
	again   time.Time
	reading *inflightCall
	files   map[tableKey]map[schema.IndexFile]recentUpload
	// lost has the lost tables by the key of the note that names them. noted is when this member last wrote its note.
	lost  map[string][]string
	noted time.Time
	// own are the recent uploads of this process.
	own []upload
	// named are the keys of unreadable notes that were logged. lagging is set after a stale listing was logged.
	named   map[string]bool
	lagging bool
}

type recentUpload struct {
	at time.Time
	// announced is set if a running member has named the file. A note may have been restored together with its files.
	announced bool
	// gone is set if the compactor has replaced the file since.
	gone bool
}

func newRecentUploads(member string, deps Deps, logger *slog.Logger) *recentUploads {
	return &recentUploads{
		periods: deps.Periods, bucket: deps.Bucket(len(deps.Periods) - 1), member: member, logger: logger, now: time.Now, files: make(map[tableKey]map[schema.IndexFile]recentUpload), named: make(map[string]bool),
		cluster: deps.Cluster, lost: make(map[string][]string), bucketOf: deps.Bucket,
	}
}

// noteKey returns the key of a member's note.
func noteKey(member string) string { return notesPrefix + shortName(url.PathEscape(member)) + ".json" }

// addOwn records uploads of this process.
func (r *recentUploads) addOwn(uploaded []upload) {
	since := r.now().Add(-maxLag).UnixMilli()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.own = slices.DeleteFunc(append(r.own, uploaded...), func(u upload) bool { return u.At < since })
}

// noteUploads writes the note of this member if the process has uploaded files.
func (r *recentUploads) noteUploads(ctx context.Context, lost func() []string) {
	r.mu.Lock()
	some := len(r.own) > 0
	r.mu.Unlock()
	if some {
		// A stop does not wait long.
		r.note(objstore.WithUnavailableTimeout(ctx, objstore.ShortUnavailableTimeout), lost)
	}
}

// note writes the note of this member. It keeps the recent files of earlier runs. lost returns the tables of which
// this member has lost local files.
func (r *recentUploads) note(ctx context.Context, lost func() []string) {
	r.mu.Lock()
	own := slices.Clone(r.own)
	r.mu.Unlock()
	before, err := r.read(ctx, noteKey(r.member))
	var b []byte
	if err == nil {
		before = slices.DeleteFunc(before, func(u upload) bool { return slices.Contains(own, u) })
		b, err = encodeNote(before, own, r.now().Add(-maxLag).UnixMilli(), r.cluster, lost()...)
	}
	if err == nil {
		err = r.bucket.Put(ctx, noteKey(r.member), b)
	}
	if err != nil {
		r.logger.Warn("cannot announce uploaded index files, peers may see them late", "err", err)
		return
	}
	r.wrote(b)
}

// read returns the files of a note, if there is a valid one. Damaged notes are quarantined. Unreadable ones are skipped
// and retried later. Each is logged once. It returns an error only if the bucket is unavailable or ctx ends.
func (r *recentUploads) read(ctx context.Context, key string) (files []upload, err error) {
	short, cancel := context.WithTimeout(ctx, noteTimeout)
	defer cancel()
	b, err := r.bucket.Get(short, key)
	damaged := errors.Is(err, objstore.ErrCorrupt)
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, objstore.ErrNotFound):
		return nil, nil
	case errors.Is(err, objstore.ErrUnavailable):
		return nil, err
	case err == nil:
		r.takeLosses(key, b)
		if files, err = decodeNote(b); err == nil {
			return files, nil
		}
		damaged = true
	}
	to := ""
	if damaged {
		var failed error
		to, failed = objstore.Quarantine(short, r.bucket, key)
		err = errors.Join(err, failed)
	}
	r.mu.Lock()
	first := !r.named[key]
	r.named[key] = true
	if to == "" {
		r.again = r.now().Add(noteRest)
	}
	r.mu.Unlock()
	if first {
		r.logger.Warn("a member's list of recently uploaded index files is corrupt or unreadable; "+
			"new lines may appear late", "key", key, "quarantine", to, "err", err)
	}
	return nil, nil
}

func (r *recentUploads) add(uploaded []upload, announced bool) {
	since := r.now().Add(-maxLag)
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, u := range uploaded {
		period, day, ok := r.periods.FindTable(u.Table)
		f, valid := schema.ParseIndexKey("", u.Name)
		key, at := tableKey{period, day}, time.UnixMilli(u.At)
		if _, known := r.files[key][f]; known || !ok || !valid || at.Before(since) {
			continue
		}
		if r.files[key] == nil {
			r.files[key] = make(map[schema.IndexFile]recentUpload)
		}
		r.files[key][f] = recentUpload{at: at, announced: announced}
	}
}

// wasAnnounced reports whether a running member has announced a file, and no listing has missed the file since.
func (r *recentUploads) wasAnnounced(key tableKey, f schema.IndexFile) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	u := r.files[key][f]
	return u.announced && !u.gone
}

// outdate makes the next refresh read the notes again, because another member has uploaded files.
func (r *recentUploads) outdate() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.fresh = false
}

// refresh reads the notes of all members if they are outdated. It returns an error only if the bucket is unavailable.
func (r *recentUploads) refresh(ctx context.Context) error {
	return doOrWait(ctx, &r.mu, func() (**inflightCall, bool) {
		return &r.reading, r.fresh && r.reading == nil && (r.again.IsZero() || r.now().Before(r.again))
	}, func(ctx context.Context) error {
		r.mu.Lock()
		r.fresh, r.again = true, time.Time{}
		r.mu.Unlock()
		err := r.readAll(ctx)
		if err != nil && ctx.Err() == nil && !objstore.IsTemporary(err) {
			r.logger.Warn("cannot read the peers' lists of recently uploaded index files; new lines may appear "+
				"late in queries", "err", err)
			return nil
		}
		if err != nil {
			r.outdate()
		}
		return err
	})
}

func (r *recentUploads) readAll(ctx context.Context) error {
	// The own note is read even if the listing lacks it.
	notes := map[string]time.Time{noteKey(r.member): r.now()}
	var strays []string
	err := r.bucket.List(ctx, notesPrefix, func(o objstore.ObjectInfo) error {
		if strings.HasPrefix(o.Key, deliveries.StraysPrefix) {
			strays = append(strays, o.Key)
		}
		name := strings.TrimPrefix(o.Key, notesPrefix)
		isNote := strings.HasSuffix(name, ".json") && !strings.Contains(name, "/") && !foreign.IsFile(name)
		if isNote && notes[o.Key].IsZero() {
			notes[o.Key] = o.ModTime
		}
		return nil
	})
	if err != nil {
		return err
	}
	r.mu.Lock()
	maps.DeleteFunc(r.lost, func(key string, _ []string) bool { _, exists := notes[key]; return !exists })
	r.mu.Unlock()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(notesParallel)
	for _, key := range strays {
		group.Go(func() error { return r.deliveries.Read(ctx, key) })
	}
	for key, written := range notes {
		group.Go(func() error {
			files, err := r.read(ctx, key)
			if err != nil {
				return err
			}
			since := r.now().Add(-maxIdle)
			if written.Before(since) && !slices.ContainsFunc(files, func(u upload) bool { return u.At >= since.UnixMilli() }) {
				_ = r.bucket.Delete(ctx, key) // It is tried again.
				return nil
			}
			r.add(files, false)
			return nil
		})
	}
	return group.Wait()
}

// of returns the files of a table that a listing may lack, and when they were uploaded.
func (r *recentUploads) of(ctx context.Context, key tableKey) (map[schema.IndexFile]time.Time, error) {
	if err := r.refresh(ctx); err != nil {
		return nil, err
	}
	since := r.now().Add(-maxLag)
	r.mu.Lock()
	defer r.mu.Unlock()
	out := make(map[schema.IndexFile]time.Time)
	for f, u := range r.files[key] {
		switch {
		case u.at.Before(since):
			delete(r.files[key], f)
		case !u.gone:
			out[f] = u.at
		}
	}
	return out, nil
}

// lags logs that a listing lacks an existing object, once at level info. Lookups find such files nevertheless.
func (r *recentUploads) lags(key string) {
	r.mu.Lock()
	first := !r.lagging
	r.lagging = true
	r.mu.Unlock()
	level := slog.LevelDebug
	if first {
		level = slog.LevelInfo
	}
	r.logger.Log(context.Background(), level, "object store listing lags behind recent uploads, "+
		"so new index files are fetched by name", "key", key)
}

// forget records that a file no longer exists.
func (r *recentUploads) forget(key tableKey, f schema.IndexFile) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if u, ok := r.files[key][f]; ok {
		u.gone = true
		r.files[key][f] = u
	}
}

// tables returns the tables of a period that a listing may lack.
func (r *recentUploads) tables(ctx context.Context, period int) ([]string, error) {
	if err := r.refresh(ctx); err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []string
	for key, files := range r.files {
		if key.period == period && len(files) > 0 {
			out = append(out, r.periods[period].Table(key.day))
		}
	}
	return out, nil
}
