package usage

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/push/discards"
)

func TestEarlierReleasesGetNoUnknownOutcome(t *testing.T) {
	var counter discards.Counter
	counter.Add(discards.Key{Outcome: discards.Shortened}, discards.Sender{}, discards.Amount{Lines: 1})
	require.Empty(t, Question{AllTenants: true}.Discards(&counter))
	require.Len(t, Question{AllTenants: true, Shortened: true}.Discards(&counter), 1)
}
