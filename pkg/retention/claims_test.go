package retention

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

func TestClaimFormat(t *testing.T) {
	want, err := os.ReadFile("testdata/claim-1.json")
	require.NoError(t, err)
	b := objstoretest.NewMemory()
	policy := Policy{Defaults: Rules{Period: 30 * day}, Bounds: Bounds{MaxDiskPercent: 80}}
	prod := NewClaims(b, Claimant{Cluster: "prod", Member: "member-1", ID: "id", Directory: t.TempDir()})
	_, err = prod.Exchange(t.Context(), policy, testNow)
	require.NoError(t, err)
	written, err := b.Get(t.Context(), prod.key)
	require.NoError(t, err)
	require.Equal(t, string(want), string(written))

	others, err := NewClaims(b, Claimant{Directory: t.TempDir()}).Exchange(t.Context(), Policy{}, testNow)
	require.NoError(t, err)
	require.Len(t, others, 1)
	require.Equal(t, policy, others[0].Policy)
}

func TestDamagedClaimKeepsEverything(t *testing.T) {
	b := objstoretest.NewMemory()
	require.NoError(t, b.Put(t.Context(), claimPrefix+"0123456789abcdef.json", []byte("{")))
	require.NoError(t, b.Put(t.Context(), claimPrefix+".DS_Store", []byte("{")))
	own := Policy{Defaults: Rules{Period: day}}
	others, err := NewClaims(b, Claimant{Directory: t.TempDir()}).Exchange(t.Context(), own, time.Now())
	require.NoError(t, err)
	require.Len(t, others, 1)
	require.Zero(t, others[0].Policy)
}

// During a rolling restart with a new retention, the election may go back and forth between members that disagree.
func TestPeersAreNoOtherCluster(t *testing.T) {
	b := objstoretest.NewMemory()
	member := func(name string) *Claims {
		addrs := func() map[string]string { return map[string]string{"a": "10.0.0.1:9095", "b": "10.0.0.2:9095"} }
		return NewClaims(b, Claimant{Member: name, ID: name, Directory: t.TempDir(), Addrs: addrs})
	}
	members := []*Claims{member("a"), member("b")}
	for turn := range 6 {
		own := Policy{Defaults: Rules{Period: int64(turn%2) * day}}
		others, err := members[turn%2].Exchange(t.Context(), own, testNow.Add(time.Duration(turn)*time.Minute))
		require.NoError(t, err)
		require.Empty(t, others)
	}
}

func TestClustersWithTheSameNames(t *testing.T) {
	b := objstoretest.NewMemory()
	member := func(network, name string) *Claims {
		addrs := func() map[string]string { return map[string]string{"a": network + "1", "b": network + "2"} }
		return NewClaims(b, Claimant{Member: name, ID: name, Directory: t.TempDir(), Addrs: addrs})
	}
	prod, staging := member("10.0.0.", "a"), member("10.0.1.", "b")
	var others []*Claim
	for turn := range 2 {
		now := testNow.Add(time.Duration(turn) * time.Minute)
		_, err := prod.Exchange(t.Context(), Policy{}, now)
		require.NoError(t, err)
		others, err = staging.Exchange(t.Context(), Policy{Defaults: Rules{Period: day}}, now)
		require.NoError(t, err)
	}
	require.Len(t, others, 1)
	require.Zero(t, others[0].Policy)
}
