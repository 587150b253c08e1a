package fanout

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/cespare/xxhash/v2"

	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
	"logstore/pkg/shipper"
)

// Index is the index of the bucket, as this member sees it. *shipper.Shipper implements it.
type Index interface {
	Unannounced(tenant string) (model.Intervals, shipper.Position)
	Observe(at shipper.Position) (missed bool)
	Versions(ctx context.Context, tenant string, span model.Interval) map[int64]uint64
	Lineage(day int64) uint64
	CatchUp(ctx context.Context, tenant string, span model.Interval, theirs map[int64]uint64)
	LacksDay(ctx context.Context, tenant string, span model.Interval, theirs map[int64]uint64) bool
}

// callSurvey asks a member for its write counters of an interval, and for the times of which it holds lines.
var callSurvey = cluster.Call[model.Interval, statement]{
	Name:     "survey",
	Question: intervalCodec,
	Answer:   cluster.Codec[statement]{Encode: encodeStatement, Decode: decodeStatement},
	Timeout:  time.Second,
}

// holding is what one member holds of a tenant.
type holding struct {
	// held has the times of the lines that only a read of the member finds. A lookup in the bucket finds all its other
	// lines, once the index has observed position.
	held     model.Intervals
	position shipper.Position
}

// statement is the answer of a member to a survey.
type statement struct {
	holding
	counters dataversion.State
	exposed  bool
}

// survey is what the members had of a tenant at some time after a request began. It is immutable.
type survey struct {
	scope completeness.Scope
	// holdings has the members that have answered, by ID.
	holdings map[string]holding
	// counters are the write counters of the interval counted. They are nil if results may not be cached.
	counters []dataversion.State
	counted  model.Interval
}

// holds reports whether any member holds lines of an interval, or may do so.
func (s *survey) holds(span model.Interval) bool {
	for _, h := range s.holdings {
		if h.held.Overlaps(span) {
			return true
		}
	}
	return s.scope == completeness.AskAll
}

// state returns the statement of this member. Its parts are read in the order in which a line passes them, so a line
// that the counters have is held, or is in an announced index file.
func (w *DataVersions) state(ctx context.Context, span model.Interval) (statement, error) {
	// A member renews its epoch before it loses a peer, but a reader may learn of the loss first. With the peers in the
	// epoch, the counters differ in both cases from those before the peer had joined.
	var peers uint64
	for _, m := range w.Readable(nil) {
		peers += xxhash.Sum64String(m.ID)
	}
	counters, err := w.own(ctx, span)
	if err != nil {
		return statement{}, err
	}
	counters.Epoch ^= peers
	id, _ := tenant.ID(ctx) // own has checked it.
	inMemory := w.memory.of(id, w.Log, w.Unindexed)
	inFiles, position := w.Index.Unannounced(id)
	return statement{
		holding:  holding{held: append(inMemory, inFiles...).Merged(), position: position},
		counters: counters,
		exposed:  w.Ledger.Exposed(),
	}, w.Ready() // A member that has begun to stop may have handed lines to others.
}

// askAll asks all members with lines. This member answers last, by the function own.
func askAll[A any](
	ctx context.Context, call cluster.Call[model.Interval, A], peers *cluster.Members, members []ring.Member,
	span model.Interval, own func(context.Context, model.Interval) (A, error),
) []cluster.Answer[A] {
	answers := call.AskEach(ctx, peers, members, span)
	for i := range members {
		if members[i].Self {
			value, err := own(ctx, span)
			answers = append(answers, cluster.Answer[A]{Member: members[i], Value: value, Err: err})
		}
	}
	return answers
}

// survey asks all members what they have of a tenant.
func (w *DataVersions) survey(ctx context.Context, id string, span model.Interval) *survey {
	ctx = tenant.Inject(ctx, id)
	fetches := &logql.FetchStats{}
	read := beginRead(ctx, w.Ledger, math.MinInt64, fetches) // The holdings serve reads of any time.
	s, exposed := &survey{holdings: map[string]holding{}, counted: span}, false
	// The epoch of this member changes before one of the others is missing, so it is read last.
	for _, a := range askAll(ctx, callSurvey, w.Members, read.Members(), span, w.state) {
		switch {
		case a.Err == nil:
			s.holdings[a.Member.ID], s.counters = a.Value.holding, append(s.counters, a.Value.counters)
			exposed = exposed || a.Value.exposed
			w.observe(a.Value.position)
		case errors.Is(a.Err, rpc.ErrUnreachable):
			read.Miss(ctx, &a.Member, nil)
		default:
			read.Miss(ctx, &a.Member, a.Err)
		}
	}
	if s.scope = read.Scope(exposed); !completeness.Of(fetches).Cacheable {
		s.counters = nil
	} else if version := read.Version(); version != 0 {
		s.counters = append(s.counters, dataversion.State{Epoch: version})
	}
	return s
}

// observe makes the index find what a member had announced at a position.
func (w *DataVersions) observe(at shipper.Position) {
	if w.Index.Observe(at) && w.MissedUploads != nil {
		w.MissedUploads()
	}
}
