package syntax

import (
	"fmt"
	"strings"
	"time"

	"logstore/internal/bytesize"
	"logstore/internal/truncate"
)

// This file has the conversions bytes and duration, which label filters, unwrap and templates apply to values.

// ParseSize reads a size such as 1.5KB, 3 MiB or 1,024 in bytes.
func ParseSize(s string) (float64, error) {
	n, err := bytesize.Parse(s)
	if err != nil && strings.Contains(s, ",") {
		unit := strings.TrimLeft(s, "0123456789.,")
		n, err = bytesize.Parse(strings.ReplaceAll(strings.TrimSuffix(s, unit), ",", "") + unit)
	}
	if err != nil {
		return 0, fmt.Errorf("cannot read size %q: %w", truncate.Short(s), err)
	}
	return float64(n), nil
}

// ParseSeconds reads a duration such as 1m3.5s in seconds.
func ParseSeconds(s string) (float64, error) {
	d, err := time.ParseDuration(s)
	return d.Seconds(), err
}
