package mapped

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestClearFreesFilesThatAreStillRead(t *testing.T) {
	d := newSmallDisk(t)
	var pins Pins
	defer pins.Release()
	intact := d.put(t, &pins, 1)
	require.Positive(t, occupied(d.dir))

	d.Clear()
	require.Zero(t, d.Bytes())
	require.Zero(t, occupied(d.dir))
	require.True(t, intact())
	require.True(t, d.put(t, nil, 2)())
}
