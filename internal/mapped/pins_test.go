package mapped

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// overwrite appends so many records that all earlier ones are evicted.
func (d *smallDisk) overwrite(t *testing.T, pins *Pins) (records []func() bool) {
	for k := range 3 * int(d.Limit()) / recordSize {
		records = append(records, d.put(t, pins, byte(k)))
	}
	return records
}

// newSmallRing returns a ring that is bounded by its own limit, and not by the disk.
func newSmallRing(t *testing.T) *smallDisk {
	d := newSmallDisk(t)
	d.limit = diskSize / 8
	return d
}

func TestEvictedSegmentStaysUntilItsLastPinIsReleased(t *testing.T) {
	d := newSmallRing(t)
	var first, second Pins
	d.put(t, &first, 1)
	d.put(t, &first, 2)
	intact := d.put(t, &second, 3)
	d.overwrite(t, nil)
	require.Greater(t, occupied(d.dir), d.Bytes())

	first.Release()
	require.True(t, intact())
	second.Release()
	require.Equal(t, d.Bytes(), occupied(d.dir))
	require.Zero(t, d.evictedBytes.Load())
}

func TestRecordsAreCopiedWithoutPins(t *testing.T) {
	released := &Pins{}
	released.Release()
	for name, pins := range map[string]*Pins{"nil": nil, "released": released} {
		t.Run(name, func(t *testing.T) {
			d := newSmallRing(t)
			intact := d.put(t, pins, 1)
			d.overwrite(t, nil)
			require.Equal(t, d.Bytes(), occupied(d.dir))
			require.True(t, intact())
		})
	}
}

// A query that reads several times what the ring holds must not keep all of that on the disk.
func TestPinsOfALongQueryAreBounded(t *testing.T) {
	d := newSmallRing(t)
	var pins Pins
	records := append(d.overwrite(t, &pins), d.overwrite(t, &pins)...)
	require.LessOrEqual(t, occupied(d.dir), 2*d.Limit()+d.Limit()/evictedShare+2*int64(d.SegmentSize()))
	for _, intact := range records {
		require.True(t, intact())
	}

	pins.Release()
	require.Equal(t, d.Bytes(), occupied(d.dir))
}

func TestReleasedRecordsArePoisonedOnlyInCheckingBuilds(t *testing.T) {
	var pins Pins
	d := newSmallRing(t)
	defer d.Clear()
	intact := d.put(t, &pins, 1)
	require.True(t, intact())

	// The ring still has the segment, so the read is safe.
	pins.Release()
	require.Equal(t, !poisons, intact())
}
