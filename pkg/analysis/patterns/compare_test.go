package patterns

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyThePastIsCompared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Unix(0, noon).Add(10 * time.Minute)))
		s := newShop()
		for after := -time.Hour; after < 10*time.Minute; after += time.Minute {
			s.write("orders", after, "info", "placed")
		}
		_, found := find(t, &Finder{Querier: s}, everything, time.Hour, true)
		require.Equal(t, []int64{10, 10}, []int64{found["placed"].Lines(), found["placed"].Previous})
	})
}
