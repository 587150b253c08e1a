package tsdb

import (
	"fmt"
	"strconv"
	"strings"

	"logstore/internal/decbuf"
)

// suffix is that of files, Suffix that of objects, which are gzip.
const (
	suffix = ".tsdb"
	Suffix = suffix + ".gz"
)

// IsFile reports whether the name of an index object, or of its copy, is that of a TSDB file.
func IsFile(name string) bool { return strings.HasSuffix(strings.TrimSuffix(name, ".gz"), suffix) }

// UploadedName returns the name of an object with all tenants: its creation time in seconds, and its uploader.
func UploadedName(seconds, uploader string) string { return seconds + "-" + uploader + Suffix }

// compactor is part of the names of files of one tenant.
const compactor = "compactor"

// CompactedName returns the object name for a file of one tenant. stamp is the time in nanoseconds.
func CompactedName(stamp int64, file []byte) string {
	const boundsAndSum = 8 + 8 + checksumSize // at the end of the table of contents
	d := decbuf.Buf{B: file[max(0, len(file)-boundsAndSum):]}
	from, through, sum := int64(d.Be64()), int64(d.Be64()), d.Be32()
	return fmt.Sprintf("%d-%s-%d-%d-%x%s", stamp, compactor, from, through, sum, Suffix)
}

// ParseCompactedName returns the time in the name of a file of one tenant.
func ParseCompactedName(name string) (stamp int64, ok bool) {
	base, ok := strings.CutSuffix(name, Suffix)
	parts := strings.Split(base, "-")
	if !ok || len(parts) != 5 || parts[1] != compactor {
		return 0, false
	}
	stamp, err := strconv.ParseInt(parts[0], 10, 64)
	const secondsLength = 10
	if len(parts[0]) <= secondsLength {
		stamp *= 1e9 // Loki 2.9 writes seconds
	}
	return stamp, err == nil
}
