package completeness

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// Members send their warnings as text. If a release reworded one, a strict read in a cluster of two releases would
// succeed although lines are missing, and a tail would show deleted lines. These are the texts of 0.13.0.
func TestFormatOfWarningsBetweenMembers(t *testing.T) {
	f := func(own, released string, missesLines bool) {
		t.Helper()
		assert.Equal(t, released, own)
		assert.Equal(t, missesLines, MissesLines(released+"details"), released)
	}
	const unflushed = ": lines that are not in the object store yet may be missing"
	f(WarnTooMany, "more members are down than there are spare replicas"+unflushed, true)
	f(WarnUnreplicated, "an unresponsive member may have lines that were not replicated"+unflushed, true)
	f(WarnRejected, "a member rejects the calls of another, as their secrets or cluster labels differ"+unflushed, true)
	f(WarnLoki, "Loki runs in this cluster: lines that it has not flushed are missing; "+
		"flush and stop the Loki processes that the member's log names", true)
	f(WarnUnread, "the object store is unavailable: lines that are only there may be missing", true)
	f(WarnLost, "lines may be missing: ", true)
	f(WarnUnflushed, "this store is read-only, so the lines that Loki has not flushed yet are missing; "+
		"answers are complete up to ", true)
	f(WarnUndeleted, "the delete requests cannot be read: lines that are to be deleted may be among these; "+
		"if the object stores work, run logstore settle-state", false)
	f(MembersMark, "; members: ", false)
}
