package distributor

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
)

type healthyMembers int

func (n healthyMembers) Healthy() int { return int(n) }

func TestOnlyTheRateOfAClusterSuggestsAnotherMember(t *testing.T) {
	for _, members := range []healthyMembers{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			lim := conformanceLimits()
			lim.IngestionRateMB, lim.IngestionBurstSizeMB = 0.0001, 0.0002
			d, _, _, _ := newTestDistributor(t, lim)
			d.members = members
			refusal := func(s wire.PushStream) *PushError {
				err := d.Push(tenant.Inject(t.Context(), "u"), &wire.PushRequest{Streams: []wire.PushStream{s}})
				refused, ok := errors.AsType[*PushError](err)
				require.True(t, ok, err)
				return refused
			}
			require.Equal(t, members > 1, refusal(stream(`{a="b"}`, strings.Repeat("x", 300))).TryOtherMember)
			require.False(t, refusal(stream(`{`, "x")).TryOtherMember)
		})
	}
}
