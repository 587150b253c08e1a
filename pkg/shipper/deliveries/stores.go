package deliveries

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Stores are the buckets of a configuration.
type Stores struct {
	Periods schema.Periods
	// Index has the bucket of the index of each period. Receipts are beside the index that they vouch for.
	Index []objstore.Bucket
	// Notes has the strays.
	Notes objstore.Bucket
}

func named(name string) func(objstore.Bucket) bool {
	return func(b objstore.Bucket) bool { return b.Name() == name }
}

// Uses reports whether queries look for the lines of a delivery in a bucket with a name.
func (s Stores) Uses(d *Delivery, name string) bool { return slices.ContainsFunc(s.of(d), named(name)) }

// of returns the buckets in which queries look for the lines of a delivery, each once. There are none if no period has
// its hours.
func (s Stores) of(d *Delivery) (buckets []objstore.Bucket) {
	hours := d.allHours()
	for i, b := range s.Index {
		// The days before the first period are those of a period that was removed.
		_, through := s.Periods.Bounds(i)
		inPeriod := slices.ContainsFunc(hours, spanOf(s.Periods[i].From.UnixMilli(), through).overlaps)
		if !inPeriod || slices.ContainsFunc(buckets, named(b.Name())) {
			continue
		}
		if b.Name() == d.Bucket {
			buckets = slices.Insert(buckets, 0, b) // finding.in prefers it.
		} else {
			buckets = append(buckets, b)
		}
	}
	return buckets
}

// readReceipt returns the receipt of a delivery, or nil if the bucket has no valid one.
func readReceipt(ctx context.Context, b objstore.Bucket, id string) (*Receipt, error) {
	text, err := b.Get(ctx, receiptKey(id))
	if err != nil && !errors.Is(err, objstore.ErrNotFound) && !errors.Is(err, objstore.ErrCorrupt) {
		return nil, fmt.Errorf("cannot read %s in %s: %w", receiptKey(id), b.Name(), err)
	}
	if r, invalid := parseReceipt(text); invalid == nil && r.ID == id {
		return r, nil
	}
	return nil, nil
}

func writeReceipt(ctx context.Context, b objstore.Bucket, r Receipt) error {
	r.Version = formatVersion
	if err := b.Put(ctx, receiptKey(r.ID), encode(r)); err != nil {
		return fmt.Errorf("cannot write %s to %s: %w", receiptKey(r.ID), b.Name(), err)
	}
	return nil
}

// finding is what the buckets know of a delivery.
type finding struct {
	// in is the name of the bucket that has the lines. It is empty for a stray.
	in      string
	outcome Outcome
	// lacks is set if only these days of a stray are missing.
	lacks []int64
}

// find looks for the receipt of a delivery in each bucket that should have some of its lines.
func (s Stores) find(ctx context.Context, d *Delivery) (finding, error) {
	buckets := s.of(d)
	if len(buckets) == 0 {
		return finding{in: d.Bucket, outcome: GivenUp}, nil // The period was removed, and no query reaches its days.
	}

	var found finding
	var lacks []int64
	var without []objstore.Bucket
	for _, b := range buckets {
		r, err := readReceipt(ctx, b, d.ID)
		if err != nil {
			return finding{}, err
		}
		if r == nil && d.Number == 0 && b.Name() == d.Bucket {
			r = &Receipt{} // No receipt was written yet, so only the name is known.
		}
		// In the same bucket, a request that arrived late or a clone of the disk may have set the number back.
		covers := r != nil && (r.Number >= d.Number || b.Name() == d.Bucket && r.Outcome == "")
		if !covers {
			without = append(without, b)
			continue
		}
		if found.in == "" {
			found = finding{in: b.Name(), outcome: r.Outcome}
		}
		for _, day := range r.Lacks {
			if d.hasDay(day) && s.Index[s.Periods.At(day*schema.MillisPerDay)].Name() == b.Name() {
				lacks = append(lacks, day)
			}
		}
	}
	if found.in == "" {
		return finding{}, nil
	}

	// A period with another bucket may have been added for a day that had lines already.
	for _, b := range without {
		lacks = append(lacks, s.daysIn(b, d)...)
	}
	if len(lacks) > 0 {
		return finding{lacks: lacks}, nil
	}
	return found, nil
}

// daysIn returns the days of a delivery that queries look for in a bucket.
func (s Stores) daysIn(b objstore.Bucket, d *Delivery) (days []int64) {
	for _, hours := range d.allHours() {
		for _, r := range s.Periods.DayRanges(hours.millis()) {
			if r.From >= s.Periods[0].From.UnixMilli() && s.Index[r.Period].Name() == b.Name() {
				days = append(days, r.Day)
			}
		}
	}
	slices.Sort(days)
	return slices.Compact(days)
}

func daySpan(day int64) Span { return Span{24 * day, 24 * (day + 1)} }

func (d *Delivery) hasDay(day int64) bool {
	return slices.ContainsFunc(d.allHours(), daySpan(day).overlaps)
}

// readStray returns the stray with a key, or nil if it is gone or damaged. Its member writes a damaged one again.
func (s Stores) readStray(ctx context.Context, key string) (*Stray, error) {
	id, ok := idOf(StraysPrefix, key)
	if !ok {
		return nil, nil
	}
	text, err := s.Notes.Get(ctx, key)
	if err != nil && !errors.Is(err, objstore.ErrNotFound) && !errors.Is(err, objstore.ErrCorrupt) {
		return nil, fmt.Errorf("cannot read %s in %s: %w", key, s.Notes.Name(), err)
	}
	if stray, invalid := parseStray(text); invalid == nil && stray.ID == id {
		return stray, nil
	}
	return nil, nil
}

func (s *Stray) expired() bool { return !s.Expires.IsZero() && time.Now().After(s.Expires) }

// stands reports whether the buckets still lack a stray, and notes which of its days they lack.
func (s Stores) stands(ctx context.Context, stray *Stray) (bool, error) {
	if stray.expired() {
		return false, nil
	}
	found, err := s.find(ctx, &stray.Delivery)
	stray.lacks = found.lacks
	return err == nil && found.in == "", err
}

// Strays returns the strays that members have described, and that the buckets still lack.
func (s Stores) Strays(ctx context.Context) ([]*Stray, error) {
	var strays []*Stray
	err := eachKey(ctx, s.Notes, StraysPrefix, func(key string) error {
		stray, err := s.readStray(ctx, key)
		if stray == nil {
			return err
		}
		stands, err := s.stands(ctx, stray)
		if stands {
			strays = append(strays, stray)
		}
		return err
	})
	return strays, err
}

// eachKey calls fn for the keys with a prefix. It lists them first, so that fn may send requests of its own.
func eachKey(ctx context.Context, b objstore.Bucket, prefix string, fn func(key string) error) error {
	var keys []string
	err := b.List(ctx, prefix, func(o objstore.ObjectInfo) error {
		keys = append(keys, o.Key)
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot list %s in %s: %w", prefix, b.Name(), err)
	}
	for _, key := range keys {
		if err := fn(key); err != nil {
			return err
		}
	}
	return nil
}

// Has reports whether the buckets have the lines of a delivery.
func (s Stores) Has(ctx context.Context, d *Delivery) (bool, error) {
	found, err := s.find(ctx, d)
	return found.in != "" && found.outcome != GivenUp, err
}

// Settle ends a stray. Running members notice that at their next query of its hours.
func (s Stores) Settle(ctx context.Context, d *Delivery, outcome Outcome) error {
	for _, b := range s.of(d) {
		if err := writeReceipt(ctx, b, Receipt{ID: d.ID, Number: d.Number, Outcome: outcome}); err != nil {
			return err
		}
	}
	return nil
}
