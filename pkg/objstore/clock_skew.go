package objstore

import "time"

// MaxClockSkew is how far a clock may be off before that matters.
const MaxClockSkew = 5 * time.Minute

// ClockSkew returns the clock skew: how far the clock of this machine is ahead of the stores', by the header Date of
// their responses; ok is false if there was none yet. Of several stores, the greatest difference is returned.
func ClockSkew(buckets ...Bucket) (off time.Duration, ok bool) {
	for _, b := range buckets {
		_ = EachInner(b, func(inner Bucket) error {
			if c, is := inner.(interface{ ClockSkew() (time.Duration, bool) }); is {
				if d, known := c.ClockSkew(); known && (!ok || d.Abs() > off.Abs()) {
					off, ok = d, true
				}
			}
			return nil
		})
	}
	return off, ok
}
