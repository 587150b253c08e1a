package ruler

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore"
	"logstore/pkg/ruler/rules"
)

// unlistedBucket fails all listings.
type unlistedBucket struct{ objstore.Bucket }

func (unlistedBucket) List(context.Context, string, func(objstore.ObjectInfo) error, ...objstore.ListOption) error {
	return objstore.ErrUnavailable
}

func TestDeletionWithoutAListingFailsIfGroupsMayBeLeft(t *testing.T) {
	m, c := editable(t)
	for _, name := range []string{"a", "b"} {
		require.NoError(t, m.ChangeRule(t.Context(), "t", "ns", RuleChange{Group: name, New: alertRule(name, 1)}))
	}
	c.put(t, rules.Group{Name: "uncached"})
	m.deps.Ruler.Store.objects.bucket = unlistedBucket{c.bucket}
	require.NoError(t, m.DeleteGroup(t.Context(), "t", "ns", "a"))
	require.ErrorIs(t, m.DeleteNamespace(t.Context(), "t", "ns"), objstore.ErrUnavailable)
	require.ErrorIs(t, m.DeleteGroup(t.Context(), "t", "ns", "uncached"), objstore.ErrUnavailable)
}
