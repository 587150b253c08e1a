package shipper

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/internal/english"
	"logstore/pkg/format/schema"
	"logstore/pkg/objstore"
)

// Uncovered are index tables in a bucket that no schema period covers: queries do not find their logs.
type Uncovered struct {
	Bucket string
	// Prefix is the prefix of the tables' keys. The number of a day follows it.
	Prefix      string
	Tables      int
	First, Last time.Time
}

// String describes the tables for messages.
func (u Uncovered) String() string {
	first, last := u.Ends()
	return fmt.Sprintf("%s in %s, %s to %s (%s to %s)", english.Plural(u.Tables, "index table"), u.Bucket, first, last,
		u.First.Format(time.DateOnly), u.Last.Format(time.DateOnly))
}

// Ends returns the keys of the first table and of the last.
func (u Uncovered) Ends() (first, last string) {
	key := func(day time.Time) string { return u.Prefix + strconv.FormatInt(schema.Day(day.UnixMilli()), 10) }
	return key(u.First), key(u.Last)
}

const (
	// maxDirectories bounds the directories that are searched. A directory with more than maxOthers entries that are
	// not tables is assumed to hold chunks.
	maxDirectories = 200
	maxOthers      = 20
)

// FindUncovered returns the index tables that no period covers. It searches the prefixes of the periods and other
// directories of their buckets.
func FindUncovered(ctx context.Context, periods schema.Periods, bucket func(period int) objstore.Bucket) ([]Uncovered, error) {
	var seen []objstore.Bucket
	var out []Uncovered
	for i := range periods {
		b := bucket(i)
		if slices.Contains(seen, b) {
			continue
		}
		seen = append(seen, b)
		found, err := uncoveredIn(ctx, periods, b, func(k int) bool { return bucket(k) == b })
		if err != nil {
			return nil, fmt.Errorf("cannot look for index tables in %s: %w", b.Name(), err)
		}
		out = append(out, found...)
	}
	return out, nil
}

func uncoveredIn(ctx context.Context, periods schema.Periods, b objstore.Bucket, in func(period int) bool) ([]Uncovered, error) {
	enough := errors.New("enough")
	directories := []string{""}
	for i := range periods {
		if in(i) && !slices.Contains(directories, periods[i].PathPrefix) {
			directories = append(directories, periods[i].PathPrefix)
		}
	}
	known := len(directories)
	found := map[string]*Uncovered{}
	for n := 0; n < len(directories); n++ {
		directory, others := directories[n], 0
		// Up to schema v11 the chunks of a tenant are objects in one directory, so a glance has to be enough.
		err := objstore.GlanceDirs(ctx, b, directory, func(dir string) error {
			name := strings.TrimSuffix(strings.TrimPrefix(dir, directory), "/")
			day, prefix, ok := dayOfTable(name)
			switch {
			case ok && !covered(periods, in, directory, name, day):
				u := found[directory+prefix]
				if u == nil {
					u = &Uncovered{Bucket: b.Name(), Prefix: directory + prefix, First: day, Last: day}
					found[u.Prefix] = u
				}
				u.Tables++
				if day.Before(u.First) {
					u.First = day
				}
				if u.Last.Before(day) {
					u.Last = day
				}
			case ok:
			case directory == "" && len(directories) < maxDirectories && !strings.HasPrefix(name, "__") && !slices.Contains(directories, dir):
				directories = append(directories, dir)
			case n >= known:
				if others++; others > maxOthers {
					return enough
				}
			}
			return nil
		})
		if err != nil && !errors.Is(err, enough) {
			return nil, err
		}
	}
	var out []Uncovered
	for _, prefix := range slices.Sorted(maps.Keys(found)) {
		out = append(out, *found[prefix])
	}
	return out, nil
}

// dayOfTable returns the day in the name of an index table, and the prefix before it.
func dayOfTable(name string) (day time.Time, prefix string, ok bool) {
	prefix = strings.TrimRight(name, "0123456789")
	if !isTableName(name) || len(name) <= hexID && strings.Trim(name, "0123456789abcdef") == "" {
		return day, "", false // the chunks of a stream are in a directory with its fingerprint
	}
	n, err := strconv.ParseInt(name[len(prefix):], 10, 64)
	day = dayTime(n)
	return day, prefix, err == nil && day.Year() >= 2015 && time.Until(day) < 30*24*time.Hour
}

// hexID is the maximum length of a fingerprint in hex.
const hexID = 16

// covered reports whether a table in a directory belongs to a period.
func covered(periods schema.Periods, in func(period int) bool, directory, name string, day time.Time) bool {
	for i := range periods {
		p := &periods[i]
		next := i+1 < len(periods) && !day.Before(periods[i+1].From)
		if in(i) && p.PathPrefix == directory && p.Table(schema.Day(day.UnixMilli())) == name && !day.Before(p.From.Truncate(24*time.Hour)) && !next {
			return true
		}
	}
	return false
}
