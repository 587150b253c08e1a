package fanout

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/ring"
)

// DataVersions surveys the members: for their write counters, so that results of queries can be cached, and for the
// times of which they hold lines, so that reads can skip the others (survey.go).
type DataVersions struct {
	// Log is nil if this member holds no lines.
	Log     *dataversion.WriteCounters
	Members *cluster.Members
	// Ledger decides whether the counters of the members that answer are enough.
	Ledger *completeness.Ledger
	// Ready fails while this member's own counters are incomplete.
	Ready func() error
	// Readable appends the members with lines.
	Readable func(dst []ring.Member) []ring.Member
	// Unindexed returns the times of which a tenant has lines in the memory of this member, and its number of streams.
	Unindexed func(tenant string) (model.Intervals, int)
	Index     Index
	// MissedUploads, if not nil, is called when the index finds that it was not told of some uploads.
	MissedUploads func()

	memory memoryHoldings
}

// callChanges requests the write counters of an interval, where members of earlier releases do not know callSurvey.
// Without an answer results are not cached.
var callChanges = cluster.Call[model.Interval, dataversion.State]{Name: "changes.state", Question: intervalCodec, Answer: changesCodec, Timeout: time.Second}

var errInterval = errors.New("an interval is sixteen bytes")

var intervalCodec = cluster.Codec[model.Interval]{
	Encode: func(i model.Interval) ([]byte, error) {
		return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, uint64(i.Start)), uint64(i.End)), nil
	},
	Decode: func(b []byte) (model.Interval, error) {
		if len(b) != 16 {
			return model.Interval{}, errInterval
		}
		return model.Interval{Start: int64(binary.LittleEndian.Uint64(b)), End: int64(binary.LittleEndian.Uint64(b[8:]))}, nil
	},
}

var changesCodec = cluster.Codec[dataversion.State]{
	Encode: func(s dataversion.State) ([]byte, error) { return s.Append(nil), nil },
	Decode: dataversion.ParseState,
}

// Serve registers the handler for calls of other members.
func (w *DataVersions) Serve(s *rpc.Server) {
	callChanges.Serve(s, w.own)
	callSurvey.Serve(s, w.state)
}

// own returns the write counters of this member for an interval.
func (w *DataVersions) own(ctx context.Context, span model.Interval) (dataversion.State, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return dataversion.State{}, err
	}
	if err := w.Ready(); err != nil {
		return dataversion.State{}, err // the replay is not counted
	}
	return w.Log.State(id, span), nil
}

// errUnsettled keeps a query from using and filling the cache.
var errUnsettled = errors.New("members that do not answer may have stored entries")

// Of returns the write counters for an interval of each member that answers. It fails unless an answer without the
// other members may be cached: the same holds for using a cached one.
func (w *DataVersions) Of(ctx context.Context, id string, span model.Interval) ([]dataversion.State, error) {
	s := inquiryOf(w.Begin(ctx, span)).of(ctx, id, span)
	if s.counters == nil {
		return nil, errUnsettled
	}
	return slices.Clone(s.counters), nil
}

// countersAlone returns the write counters of the context's tenant by callChanges, nil if results may not be cached.
func (w *DataVersions) countersAlone(ctx context.Context, span model.Interval) []dataversion.State {
	fetches := &logql.FetchStats{}
	read := w.Ledger.Begin(fetches)
	answers := callChanges.Ask(ctx, w.Members, cluster.Everybody, span)
	states := make([]dataversion.State, 0, len(answers)+1)
	for i := range answers {
		switch other := &answers[i]; {
		case other.Err == nil:
			states = append(states, other.Value)
		case errors.Is(other.Err, rpc.ErrUnreachable):
			read.Miss(ctx, &other.Member, nil)
		default:
			read.Miss(ctx, &other.Member, other.Err)
		}
	}
	if !completeness.Of(fetches).Cacheable {
		return nil
	}
	if w.Log == nil {
		return states
	}
	// The own state is read last: its epoch changes before one of the members is missing.
	own, err := w.own(ctx, span)
	if err != nil {
		return nil
	}
	return append(states, own)
}
