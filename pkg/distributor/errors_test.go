package distributor

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRetryTakesPrecedence(t *testing.T) {
	for _, other := range []int{260, 400, 451} {
		t.Run(fmt.Sprint("over ", other), func(t *testing.T) {
			var p rejections
			p.add(reasonRateLimited, statusTooMany, 1)
			p.add(reasonBlockedPolicy, other, 1)
			var refused *PushError
			require.ErrorAs(t, p.answer(0), &refused)
			require.Equal(t, statusTooMany, refused.Status)
		})
	}
}
