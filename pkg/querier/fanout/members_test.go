package fanout

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/ring"
)

// namesSource has one label name, or fails.
type namesSource struct {
	logql.Queryable
	name string
	err  error
}

func (s namesSource) LabelNames(context.Context, logql.Selection) ([]string, error) {
	if s.err != nil {
		return nil, s.err
	}
	return []string{s.name}, nil
}

// TestMembersFail queries three to five members at replication factor 2, some of which fail. The others always answer
// the query, with a warning if something may be missing: more members failed than there are replicas to spare, or one
// that may have lines that no other has.
func TestMembersFail(t *testing.T) {
	for _, tc := range []struct {
		// members has a letter for each peer: a responds, d is down, g is down but still healthy in the ring, o is like
		// g and had hints to replay, s is unresponsive, f returns an error, c has a connection that was closed, x
		// refuses the call, y refuses even pings.
		members      string
		answered     string // members that responded
		keep         bool   // the result may be cached
		incomplete   bool   // more members failed than there are replicas to spare
		unreplicated bool   // a failed member may have lines that no other has
	}{
		{"aa", "0aa", true, false, false},
		{"ac", "0ac", true, false, false},
		{"ad", "0a", true, false, false},
		{"ag", "0a", true, false, false},
		{"af", "0a", false, false, false},
		{"as", "0a", true, false, false},
		{"ao", "0a", false, false, true},
		{"ss", "0", false, true, false},
		{"sf", "0", false, true, false},
		{"so", "0", false, true, true},
		{"dd", "0", false, true, false},
		{"ds", "0", false, true, false},
		{"df", "0", false, true, false},
		{"aadd", "0aa", false, true, false},
		{"aasf", "0aa", false, true, false},
		{"ax", "0a", false, false, false},
		{"ay", "0a", false, false, false},
	} {
		t.Run(tc.members, func(t *testing.T) {
			members := []ring.Member{{ID: "self", Self: true, Healthy: true}}
			for i, kind := range tc.members {
				members = append(members, ring.Member{ID: string(rune('0' + i)), Addr: string(kind), Healthy: kind != 'd'})
			}
			var calls atomic.Int32
			readable := func(dst []ring.Member) []ring.Member { return append(dst, members...) }
			m := NewMembers(MembersDeps{
				Own: namesSource{name: "0"},
				Remote: func(m ring.Member) logql.Queryable {
					switch m.Addr {
					case "a":
						return namesSource{name: "a" + m.ID}
					case "c":
						return &endedSource{Queryable: namesSource{name: "c" + m.ID}, calls: &calls}
					}
					if m.Addr == "x" {
						return namesSource{err: rpc.ErrSecret}
					}
					return namesSource{err: errors.New("no")}
				},
				PeerState: letterPeers{}.PeerState, Ledger: ledgerOf(readable),
				Logger: slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry(),
			})
			fetches := &logql.FetchStats{}
			names, err := m.LabelNames(logql.WithFetchStats(t.Context(), fetches), logql.Selection{})
			require.NoError(t, err)
			require.Equal(t, tc.keep, fetches.Missing.Load() == 0)
			require.Equal(t, tc.incomplete, fetches.Incomplete.Load())
			require.Equal(t, tc.unreplicated, fetches.Unreplicated.Load())
			require.Equal(t, strings.ContainsAny(tc.members, "xy"), fetches.Refused.Load())
			answered := ""
			for _, name := range names {
				answered += name[:1]
			}
			require.Equal(t, tc.answered, answered)
		})
	}
}

// endedSource fails the first call, as with a connection that was closed.
type endedSource struct {
	logql.Queryable
	calls *atomic.Int32
}

func (s *endedSource) LabelNames(ctx context.Context, sel logql.Selection) ([]string, error) {
	if s.calls.Add(1) == 1 {
		return nil, rpc.ErrUnreachable
	}
	return s.Queryable.LabelNames(ctx, sel)
}

// TestNobodyAnswers checks the only case in which failed members make a query fail: no member responds.
func TestNobodyAnswers(t *testing.T) {
	readable := func(dst []ring.Member) []ring.Member {
		return append(dst, ring.Member{ID: "0", Self: true}, ring.Member{ID: "1", Healthy: true})
	}
	m := NewMembers(MembersDeps{
		Ledger:    ledgerOf(readable),
		Own:       namesSource{err: errors.New("still reading its log")},
		Remote:    func(ring.Member) logql.Queryable { return namesSource{} },
		PeerState: func(context.Context, string) rpc.PeerState { return rpc.Unresponsive },
		Logger:    slog.New(slog.DiscardHandler), Registerer: prometheus.NewRegistry(),
	})
	_, err := m.LabelNames(t.Context(), logql.Selection{})
	require.ErrorIs(t, err, rpc.ErrUnreachable)
	require.ErrorContains(t, err, "still reading its log")
}

// TestOwnSourceLacksMemory checks that a query which exceeds its memory fails, and does not go on without this member.
func TestOwnSourceLacksMemory(t *testing.T) {
	readable := func(dst []ring.Member) []ring.Member {
		return append(dst, ring.Member{ID: "0", Self: true}, ring.Member{ID: "1", Healthy: true})
	}
	m := NewMembers(MembersDeps{
		Ledger:     ledgerOf(readable),
		Own:        namesSource{err: membudget.New(1, 1).Open().Take(2)},
		Remote:     func(ring.Member) logql.Queryable { return namesSource{} },
		PeerState:  func(context.Context, string) rpc.PeerState { return rpc.Up },
		Logger:     slog.New(slog.DiscardHandler),
		Registerer: prometheus.NewRegistry(),
	})
	_, err := m.LabelNames(t.Context(), logql.Selection{})
	require.ErrorIs(t, err, membudget.ErrTooLarge)
}
