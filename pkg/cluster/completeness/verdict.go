package completeness

import (
	"fmt"
	"strings"
	"time"

	"logstore/pkg/logql"
	"logstore/pkg/model/warn"
	"logstore/pkg/objstore/home"
)

// maxNamed is the number of members that a warning names.
const maxNamed = 5

// Warnings of an answer that may lack lines, or may have deleted ones. The first three are followed by the members
// that cause them. Members of different releases recognize each other's warnings by these texts, so do not reword them.
const (
	// WarnTooMany means that all replicas of a line may be on missing members.
	WarnTooMany = "more members are down than there are spare replicas: " +
		"lines that are not in the object store yet may be missing"
	// WarnUnreplicated means that missing members may have lines with fewer replicas than the replication factor.
	WarnUnreplicated = "an unresponsive member may have lines that were not replicated: " +
		"lines that are not in the object store yet may be missing"
	// WarnRejected means that a running member does not let this one read its lines.
	WarnRejected = "a member rejects the calls of another, as their secrets or cluster labels differ: " +
		"lines that are not in the object store yet may be missing"
	// WarnLoki means that Loki runs in the cluster, and may have lines that no member can read.
	WarnLoki = "Loki runs in this cluster: lines that it has not flushed are missing; " +
		"flush and stop the Loki processes that the member's log names"
	// WarnUnread means that the bucket could not be read.
	WarnUnread = "the object store is unavailable: lines that are only there may be missing"
	// WarnUndeleted means that delete requests may not have been applied.
	WarnUndeleted = "the delete requests cannot be read: lines that are to be deleted may be among these; " +
		"if the object stores work, run " + home.SettleCommand
	// WarnLost begins a warning of the kind LinesMissing. The reason follows, such as a damaged object.
	WarnLost = warn.Lost
	// WarnLostMore follows the last WarnLost if not all objects are named.
	WarnLostMore = WarnLost + "more objects of the store cannot be read than are named here"
	// WarnTail is the reason why a strict tail ends. Other tails send a dropped entry.
	WarnTail = WarnLost + "the tail cannot get the lines of all members"
	// WarnUnflushed means that a read-only store has read a time of which the store that writes the bucket may still
	// hold lines. The beginning of that time follows, in the format of RFC 3339.
	WarnUnflushed = "this store is read-only, so the lines that Loki has not flushed yet are missing; " +
		"answers are complete up to "
)

// MembersMark precedes the members that a warning names. The web page then offers the list of members.
const MembersMark = "; members: "

// Verdict is the decision about an answer.
type Verdict struct {
	// Warnings must be returned with the answer. An answer without a warning is complete.
	Warnings []string
	// Cacheable is set if the answer may be put into a cache. It is never set together with a warning.
	Cacheable bool
}

// Of returns the verdict on an answer, from the facts that its reads have recorded.
func Of(f *logql.FetchStats) Verdict {
	var list []string
	switch {
	case f.Refused.Load():
		list = append(list, WarnRejected+causes(f))
	case f.Incomplete.Load():
		list = append(list, WarnTooMany+causes(f))
	case f.Unreplicated.Load():
		list = append(list, WarnUnreplicated+causes(f))
	}
	if f.BesideLoki.Load() {
		list = append(list, WarnLoki)
	}
	if f.Unread.Load() {
		list = append(list, WarnUnread)
	}
	if f.Undeleted.Load() {
		list = append(list, WarnUndeleted)
	}
	if after := f.UnflushedAfter.Load(); after != 0 {
		list = append(list, WarnUnflushed+time.Unix(0, after).UTC().Format(time.RFC3339))
	}
	lost, more := f.Lost()
	for _, what := range lost {
		list = append(list, warn.LinesMissing.Text("%s", what))
	}
	if more > 0 {
		list = append(list, WarnLostMore)
	}
	return Verdict{Warnings: list, Cacheable: len(list) == 0 && f.Missing.Load() == 0}
}

// causes returns the end of a warning, which names the missing members and says what to do.
func causes(f *logql.FetchStats) string {
	members := f.MissedMembers()
	if len(members) == 0 {
		return ""
	}
	if len(members) > maxNamed {
		members = append(members[:maxNamed], fmt.Sprintf("and %d more, which /ring lists", len(members)-maxNamed))
	}
	return MembersMark + strings.Join(members, ", ")
}

// record adds a finding to the facts of an answer.
func (f finding) record(to *logql.FetchStats) {
	if f.tooMany {
		to.Incomplete.Store(true)
	}
	if f.unreplicated {
		to.Unreplicated.Store(true)
	}
	if f.rejected {
		to.Refused.Store(true)
	}
	if f.besideLoki {
		to.BesideLoki.Store(true)
	}
	for _, a := range f.causes {
		to.MissMember(fmt.Sprintf("%s (%s)", a.id, a.describe().Remedy))
	}
	if f.incomplete() || f.unsettled {
		to.Missing.Add(1)
	}
}
