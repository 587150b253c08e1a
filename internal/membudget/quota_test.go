package membudget

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestQuotaLeavesRoomForOtherTenants(t *testing.T) {
	const quota = Quota(1200)
	require.EqualValues(t, 1200, quota.Allowed("a", map[string]int64{"a": 700}))
	require.EqualValues(t, 300, quota.Allowed("b", map[string]int64{"a": 1200}))
	require.EqualValues(t, 300, quota.Allowed("b", map[string]int64{"a": 9000}))

	held, sum := map[string]int64{}, int64(0)
	for i := range 100 {
		tenant := strconv.Itoa(i)
		held[tenant] = quota.Allowed(tenant, held)
		sum += held[tenant]
	}
	require.EqualValues(t, 1600, sum)
}

func TestQuotaGrowsWithTheMemory(t *testing.T) {
	defer func(actual func() int64) { Available = actual }(Available)
	Available = func() int64 { return 64 << 30 }
	require.EqualValues(t, 8<<30, NewQuota())
}
