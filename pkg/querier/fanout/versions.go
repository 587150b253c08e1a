package fanout

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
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

var errInterval = errors.New("invalid cache version request from a member: the encoded time range must be " +
	"16 bytes long")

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

// Serve registers the handler for calls of other members.
func (w *DataVersions) Serve(s *rpc.Server) {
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
var errUnsettled = errors.New("the results cache cannot be used: members that do not answer may have stored entries")

// Of returns the write counters for an interval of each member that answers. It fails unless an answer without the
// other members may be cached: the same holds for using a cached one.
func (w *DataVersions) Of(ctx context.Context, id string, span model.Interval) ([]dataversion.State, error) {
	s := inquiryOf(w.Begin(ctx, span)).of(ctx, id, span)
	if s.counters == nil {
		return nil, errUnsettled
	}
	return slices.Clone(s.counters), nil
}
