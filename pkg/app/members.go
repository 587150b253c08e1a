package app

import (
	"context"
	"log/slog"
	"time"

	"logstore/pkg/cluster"
	"logstore/pkg/shipper"
)

// Calls between members, except for pushes and recent logs. Names and codecs are the same in all versions.
var (
	// callPart runs a part of a query on a member.
	callPart = cluster.Call[[]byte, []byte]{Name: "query.part", Question: cluster.Bytes, Answer: cluster.Bytes}
	// callRunning lists a member's queries, or stops the given one. Members that exceed the time-out are left out of
	// the list.
	callRunning = cluster.Call[[]byte, []byte]{Name: "query.running", Question: cluster.Bytes, Answer: cluster.Bytes, Timeout: 2 * time.Second}
	// callIndexFile transfers an index file that the bucket does not take.
	callIndexFile = cluster.Call[shipper.Transferred, cluster.None]{Name: "index-file", Question: indexFileCodec, Answer: cluster.Nothing, Timeout: 20 * time.Second}
)

var indexFileCodec = cluster.Codec[shipper.Transferred]{
	Encode: func(f shipper.Transferred) ([]byte, error) { return f.Append(nil), nil },
	Decode: shipper.ParseTransferred,
}

// listRemoteQueries returns the answers of the other members that are reachable.
func (a *App) listRemoteQueries(ctx context.Context, req []byte) [][]byte {
	var out [][]byte
	for _, other := range callRunning.Ask(ctx, a.members, cluster.Reachable, req) {
		if other.Err != nil {
			a.logger.Warn("cannot list the running queries of a peer", slog.String("member", other.Member.ID), slog.Any("err", other.Err))
			continue
		}
		out = append(out, other.Value)
	}
	return out
}
