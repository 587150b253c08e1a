package writeapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRefusalNamesEntries(t *testing.T) {
	r := Rejection{Kind: OutOfOrder, Labels: `{a="b"}`, Entries: 12, Total: 20}
	for range 12 {
		r.First = append(r.First, RejectedEntry{Timestamp: 1768867200_000000001})
	}
	text := r.Text("u")
	const line = "entry with timestamp 2026-01-20 00:00:00.000000001 +0000 UTC ignored, reason: 'entry out of order',\n"
	for range r.First {
		require.Contains(t, text, line)
		text = text[len(line):]
	}
	require.Equal(t, `user 'u', total ignored: 12 out of 20 for stream: {a="b"}`, text)
	require.EqualError(t, &RejectedError{Rejections: []Rejection{r, {Entries: 2}}}, "14 entries of 2 streams rejected")
	require.Equal(t, "unknown", RejectionKind(0).Reason())
	noSchema := Rejection{Kind: NoSchema, Labels: `{a="b"}`, Entries: 1, Total: 1, First: []RejectedEntry{{Timestamp: 1768867200}}}
	require.Contains(t, noSchema.Text("u"), "no schema config found for time 1768'")
}

// Members exchange the numbers of the kinds.
func TestFormatOfRejectionKinds(t *testing.T) {
	require.Equal(t, []RejectionKind{2, 3, 4, 5}, []RejectionKind{OutOfOrder, StreamLimit, StreamRate, NoSchema})
}
