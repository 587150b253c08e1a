package marks

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/foreign"
	"logstore/pkg/objstore"
)

// Kind says why chunks are marked.
type Kind uint8

const (
	// Replaced chunks have left the index for good: they were merged, rewritten or deleted.
	Replaced Kind = iota
	// New chunks are marked before they are written. Their marks are withdrawn when the chunks are published.
	New
	// Kept marks are those of New chunks that were swept before, and that a frozen process may still write.
	Kept
	// Orphan chunks were replaced or deleted while no table referenced them.
	Orphan
	// Expired chunks were taken out of the index by retention, and may come back.
	Expired
	// LoneRecord is an expiry record without its marks. A crash leaves one, as does an earlier release's sweep.
	LoneRecord
)

// OrphansTable takes the place of the table in the keys of marks that belong to no table.
const OrphansTable = "orphans"

const (
	// allPrefix covers the three other prefixes, so that one listing finds all objects.
	allPrefix    = "__logstore__/compactor/marks"
	marksPrefix  = allPrefix + "/"
	keptPrefix   = allPrefix + "-kept/"
	recordPrefix = allPrefix + "-expired/"

	quarantinedPrefix = objstore.QuarantinePrefix + "marks/"
)

// suffixes follow the table in a key.
var suffixes = map[Kind]string{New: "-new", Expired: "-expired", Orphan: "-" + OrphansTable}

// hexTime matches a time in milliseconds.
const hexTime = `([0-7][0-9a-f]{15})`

// All other objects below the prefixes are foreign files, which are neither read nor removed.
var (
	marksKey = regexp.MustCompile(`^` + marksPrefix + hexTime + `-.*[0-9]\.gz$`)
	keptKey  = regexp.MustCompile(`^` + keptPrefix + hexTime + `-` + hexTime + `-` + hexTime + `-[0-9]+\.gz$`)
	number   = regexp.MustCompile(`-[0-9]+\.gz$`)
)

// Object is an object of marks, as far as its key describes it.
type Object struct {
	Bucket objstore.Bucket
	// Key is the key of the marks, also for a LoneRecord.
	Key  string
	Kind Kind
	// Due is when the chunks may be removed. FirstDue is earlier for Kept marks.
	Due      time.Time
	FirstDue time.Time
	// Since is set for Kept marks. They do not concern chunks that were written before it.
	Since time.Time
}

// Parse returns the object of marks that has a key. ok is false for any other key.
func Parse(b objstore.Bucket, key string) (o Object, ok bool) {
	o = Object{Bucket: b, Key: key}
	if times := keptKey.FindStringSubmatch(key); times != nil {
		o.Kind, o.Due, o.FirstDue, o.Since = Kept, parseTime(times[1]), parseTime(times[2]), parseTime(times[3])
		return o, true
	}
	times := marksKey.FindStringSubmatch(key)
	if times == nil || foreign.IsFile(key) {
		return Object{}, false
	}
	o.Due, o.FirstDue = parseTime(times[1]), parseTime(times[1])
	for kind, suffix := range suffixes {
		if strings.HasSuffix(o.stem(), suffix) {
			o.Kind = kind
		}
	}
	return o, true
}

func parseTime(hex string) time.Time {
	millis, _ := strconv.ParseInt(hex, 16, 64) // hexTime admits only valid numbers.
	return time.UnixMilli(millis)
}

// stem returns the key without its random number.
func (o Object) stem() string { return number.ReplaceAllLiteralString(o.Key, "") }

// HasRecord reports whether objects of this kind have an expiry record.
func (o Object) HasRecord() bool { return o.Kind == Expired || o.Kind == LoneRecord }

// RecordKey returns the key of the expiry record.
func (o Object) RecordKey() string { return recordPrefix + strings.TrimPrefix(o.Key, marksPrefix) }

// List returns the objects of some kinds in the order of their keys. Without kinds it returns all objects.
func List(ctx context.Context, b objstore.Bucket, kinds ...Kind) ([]Object, error) {
	byKey := map[string]Object{}
	err := b.List(ctx, allPrefix, func(listed objstore.ObjectInfo) error {
		if o, ok := Parse(b, listed.Key); ok {
			byKey[o.Key] = o
		}
		// A record may be listed before or after its marks.
		name, isRecord := strings.CutPrefix(listed.Key, recordPrefix)
		if o, _ := Parse(b, marksPrefix+name); isRecord && o.Kind == Expired && byKey[o.Key].Key == "" {
			o.Kind = LoneRecord
			byKey[o.Key] = o
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list the files that schedule chunks for deletion: %w", err)
	}

	var objects []Object
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if o := byKey[key]; len(kinds) == 0 || slices.Contains(kinds, o.Kind) {
			objects = append(objects, o)
		}
	}
	return objects, nil
}

// ListQuarantined returns the damaged objects in the quarantine. They can only be read.
func ListQuarantined(ctx context.Context, b objstore.Bucket) ([]Object, error) {
	var objects []Object
	err := b.List(ctx, quarantinedPrefix, func(listed objstore.ObjectInfo) error {
		if o, ok := Parse(b, marksPrefix+strings.TrimPrefix(listed.Key, quarantinedPrefix)); ok {
			o.Key = listed.Key
			objects = append(objects, o)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("cannot list the quarantined (damaged) files that schedule chunks for deletion: %w", err)
	}
	return objects, nil
}

// Remove removes the marks, and then their expiry record. It never removes marks that a listing has missed, because
// nobody has swept their chunks.
func (o Object) Remove(ctx context.Context) error {
	if o.Kind == LoneRecord {
		if _, err := o.Bucket.Stat(ctx, o.Key); !errors.Is(err, objstore.ErrNotFound) {
			return err
		}
		return o.Bucket.Delete(ctx, o.RecordKey())
	}
	if err := o.Bucket.Delete(ctx, o.Key); err != nil || !o.HasRecord() {
		return err
	}
	return o.Bucket.Delete(ctx, o.RecordKey())
}
