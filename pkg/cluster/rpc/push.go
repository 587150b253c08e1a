package rpc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"logstore/pkg/format/chunk"
	"logstore/pkg/model/tenant"
	"logstore/pkg/push/wire"
	"logstore/pkg/push/writeapi"
)

// pushName is the call that stores streams on a member.
const pushName = "push"

// transferName is the call that transfers what a member could not flush.
const transferName = "transfer"

// formatVersion is the version of all messages in FORMAT.md.
const formatVersion = 1

// runHead is the size of the header of a run, which is a writeapi.Batch in a message; runsEnd follows the last run.
const (
	runHead      = 1 + 4 + 4 + 4 + 8 + 8
	runsEnd byte = 2
)

// maxInflight bounds the bytes of unanswered pushes to one member.
const maxInflight = 64 << 20

// ErrBusy is wrapped by errors of pushes to a member with too many unanswered ones.
var ErrBusy = fmt.Errorf("%w: too many bytes are already in flight to that member", writeapi.ErrUnavailable)

// EncodePush returns the message that stores streams, which must be less than 4 GiB. It retains nothing of the streams.
func EncodePush(streams []*writeapi.Stream) []byte {
	size := 16
	for _, s := range streams {
		size += 24 + len(s.Text) + runHead
		if len(s.Batches) > 0 {
			for i := range s.Batches {
				size += runHead + len(s.Batches[i].Data)
			}
			continue
		}
		for i := range s.Entries {
			size += chunk.EntryBound + s.Entries[i].Size() + 4*len(s.Entries[i].Metadata)
		}
	}
	b := append(getMessage(size), formatVersion)
	b = binary.AppendUvarint(b, uint64(len(streams)))
	for _, s := range streams {
		b = binary.LittleEndian.AppendUint64(b, s.Hash)
		b = binary.AppendUvarint(b, uint64(len(s.Text)))
		b = append(b, s.Text...)
		if len(s.Batches) > 0 {
			for i := range s.Batches {
				b = appendRun(b, &s.Batches[i])
			}
		} else {
			b = appendRuns(b, s.Entries)
		}
		b = append(b, runsEnd)
	}
	return b
}

// appendRuns encodes entries as runs.
func appendRuns(b []byte, entries []wire.PushEntry) []byte {
	for len(entries) > 0 {
		head := len(b)
		var r writeapi.Batch
		b, r, entries = writeapi.AppendBatch(append(b, make([]byte, runHead)...), entries)
		putRunHead(b[head:], &r)
	}
	return b
}

// putRunHead writes the header of a run.
func putRunHead(h []byte, r *writeapi.Batch) {
	h[0] = r.Kind()
	binary.LittleEndian.PutUint32(h[1:], uint32(len(r.Data)))
	binary.LittleEndian.PutUint32(h[5:], uint32(r.Entries))
	binary.LittleEndian.PutUint32(h[9:], uint32(r.Size))
	binary.LittleEndian.PutUint64(h[13:], uint64(r.Oldest))
	binary.LittleEndian.PutUint64(h[21:], uint64(r.Newest))
}

// appendRun appends a batch that is encoded already.
func appendRun(b []byte, r *writeapi.Batch) []byte {
	head := len(b)
	b = append(b, make([]byte, runHead)...)
	putRunHead(b[head:], r)
	return append(b, r.Data...)
}

// readRunHead reads the header of a run after its kind.
func readRunHead(d *decoder, withMetadata bool) (r writeapi.Batch, length uint32) {
	length = d.Le32()
	r = writeapi.Batch{WithMetadata: withMetadata, Entries: int(d.Le32()), Size: int(d.Le32())}
	r.Oldest, r.Newest = int64(d.Le64()), int64(d.Le64())
	return r, length
}

// Transfers is a Pool whose pushes transfer what this member could not flush: the receiver applies no limits.
type Transfers struct{ *Pool }

// Send stores the streams of a message, as Pool.Send does.
func (t Transfers) Send(ctx context.Context, member, id string, message []byte, timeout time.Duration, done func(error)) {
	t.send(ctx, member, timeout, done, func(ctx context.Context) error {
		answer, err := t.Call(tenant.Inject(ctx, id), member, transferName, message)
		return pushError(member, answer, err)
	})
}

func pushError(member string, answer []byte, err error) error {
	if err != nil || len(answer) == 0 {
		return err
	}
	refused, err := readRejections(answer)
	if err != nil {
		return fmt.Errorf("cannot decode the response of member %s to a push: %w", member, err)
	}
	return refused
}

// HandlePush registers store for the pushes of other members. The streams, whose Batches are set, are valid until it
// returns, except for their labels, which may be retained. One call stores all pushes of a tenant in a message, so it
// may get a stream several times.
func (s *Server) HandlePush(store func(ctx context.Context, tenant string, streams []writeapi.Stream) error) {
	s.handlePush(pushName, store)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pushes = &pushStreamHandler{cfg: s.cfg, store: store, labels: peerLabels()}
}

// HandleTransfer is HandlePush for transfers: what other members could not flush.
func (s *Server) HandleTransfer(store func(ctx context.Context, tenant string, streams []writeapi.Stream) error) {
	s.handlePush(transferName, store)
}

func (s *Server) handlePush(name string, store func(ctx context.Context, tenant string, streams []writeapi.Stream) error) {
	s.Handle(name, func(ctx context.Context, req []byte) ([]byte, error) {
		id, err := tenant.ID(ctx)
		if err != nil {
			return nil, err
		}
		d := pushDecoders.Get().(*pushDecoder)
		defer d.release()
		if err := d.decode(req, peerLabels()); err != nil {
			return nil, err
		}
		err = store(ctx, id, d.streams)
		var refused *writeapi.RejectedError
		if errors.As(err, &refused) {
			return appendRejections(nil, refused), nil
		}
		return nil, err
	})
}

func appendRejections(b []byte, refused *writeapi.RejectedError) []byte {
	b = append(b, formatVersion)
	for i := range refused.Rejections {
		r := &refused.Rejections[i]
		b = binary.AppendUvarint(b, uint64(r.Stream))
		b = append(b, byte(r.Kind))
		for _, n := range [...]int{r.Entries, r.Bytes, r.Total, r.Limit, len(r.First)} {
			b = binary.AppendUvarint(b, uint64(n))
		}
		for _, e := range r.First {
			b = binary.AppendVarint(b, e.Timestamp)
			b = binary.AppendVarint(b, 0) // unused
			b = binary.AppendUvarint(b, uint64(e.Bytes))
		}
	}
	return b
}

// readRejections is the inverse of appendRejections. The labels are not sent: the caller has the streams.
func readRejections(b []byte) (*writeapi.RejectedError, error) {
	d := newDecoder(b)
	out := &writeapi.RejectedError{}
	for !d.Failed() && len(d.B) > 0 {
		r := writeapi.Rejection{Stream: d.int(), Kind: writeapi.RejectionKind(d.Byte()), Entries: d.int(), Bytes: d.int(), Total: d.int(), Limit: d.int()}
		n := d.int()
		if n > writeapi.MaxRejectedEntries {
			d.Fail("the response lists too many entries")
		}
		for ; n > 0 && !d.Failed(); n-- {
			timestamp, _ := d.Varint(), d.Varint()
			r.First = append(r.First, writeapi.RejectedEntry{Timestamp: timestamp, Bytes: d.int()})
		}
		out.Rejections = append(out.Rejections, r)
	}
	return out, d.err()
}
