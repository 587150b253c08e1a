package ring

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
)

// TestHoldersHaveTheStandIns takes one replica out of random rings. The new replica set is among the former holders.
func TestHoldersHaveTheStandIns(t *testing.T) {
	rnd := rand.New(rand.NewPCG(5, 6))
	for range testshort.Rounds(2000) {
		v, cfg := randomView(rnd)
		token := rnd.Uint32()
		holders := v.holders(token)
		require.LessOrEqual(t, len(holders), 2*cfg.factor+1)
		for _, leaving := range v.replicas(nil, token) {
			members := slices.Clone(v.members)
			members[slices.IndexFunc(members, func(m Member) bool { return m.ID == leaving.ID })].State = Leaving
			for _, m := range newSnapshot(members, nil, cfg).replicas(nil, token) {
				require.Contains(t, holders, m, "without %s, in %+v", leaving.ID, cfg)
			}
		}
	}
}
