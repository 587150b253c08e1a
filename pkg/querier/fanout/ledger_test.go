package fanout

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/ring"
)

// letterPeers is a failure detector of members whose address is a letter of TestMembersFail.
type letterPeers struct{}

func (letterPeers) PeerState(_ context.Context, addr string) rpc.PeerState {
	switch addr {
	case "s", "y":
		return rpc.Unresponsive
	case "d", "g", "o":
		return rpc.Down
	}
	return rpc.Up
}

func (letterPeers) Health(string) rpc.Health           { return rpc.Healthy }
func (letterPeers) Refuses(addr string) bool           { return addr == "y" }
func (letterPeers) Ping(context.Context, string) error { return nil }

// ledgerOf returns the ledger of a cluster with two replicas, to which all members have just reported. A member at the
// address "o" has reported lines that it alone has.
func ledgerOf(readable func([]ring.Member) []ring.Member) *completeness.Ledger {
	l := completeness.New(completeness.Config{Factor: 2, Horizon: time.Hour}, completeness.Deps{
		Members: readable,
		Peers:   letterPeers{},
		Log:     slog.New(slog.DiscardHandler),
	})
	for _, m := range readable(nil) {
		exposed := ""
		if m.Addr == "o" {
			exposed = fmt.Sprintf(`{"members":[%q]}`, m.ID)
		}
		report := fmt.Appendf(nil, `{"id":%q,"factor":2,"exposed":[%s]}`, m.ID, exposed)
		l.Answered(m.Addr, time.Now().Add(time.Hour), 0, report) // the lease outlasts the test
	}
	return l
}
