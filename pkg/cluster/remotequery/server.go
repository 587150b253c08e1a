package remotequery

import (
	"context"
	"encoding/binary"
	"sync"

	"logstore/internal/membudget"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/logql"
)

// Source is what a member offers to the queries of other members. Its functions may be nil.
type Source struct {
	// Logs are the lines that the member has not flushed, or whose index files it has not uploaded.
	Logs logql.Queryable
	// Uploaded reports whether Logs may have stopped returning the chunks of uploaded index files.
	Uploaded func() bool
	// HandedOver returns an error once the member may have given lines to other members. Reads then fail, because the
	// member that asks may have read the receiver before the lines arrived there.
	HandedOver func() error
	// Enter returns the context in which a search takes turns with the queries of this member.
	Enter func(context.Context) context.Context
}

// handlers answers the calls of a Querier.
type handlers struct {
	src   logql.Queryable
	enter func(context.Context) context.Context
	open  *selections
}

// Serve registers the handlers for the queries of other members over src.
func Serve(s *rpc.Server, src Source) {
	h := &handlers{
		src:   reportingSource{logs: src.Logs, uploaded: src.Uploaded, handedOver: src.HandedOver},
		enter: src.Enter,
		open:  newSelections(),
	}
	if h.enter == nil {
		h.enter = func(ctx context.Context) context.Context { return ctx }
	}
	s.HandleStream(selectSlices, h.serveSelect)
	s.Handle(openName, h.open.serveChunk)
	s.Handle(openBlocks, h.open.serveBlocks)
	s.Handle(openSlices, h.open.serveSlices)
	s.Handle(labelNamesName, h.serveLabelNames)
	s.Handle(labelValuesName, h.serveLabelValues)
	s.Handle(seriesName, h.serveSeries)
	handleStreamSizes(s, src.Logs)
}

func (h *handlers) serveSelect(ctx context.Context, req []byte, send func([]byte) error) error {
	d := newDecoder(req)
	sel, filters := d.selection(), d.Text()
	sel.Share = ReadShare(&d.Buf)
	held := d.digests()
	if err := d.end(); err != nil {
		return err
	}
	newFinder := func() *matchFinder { return newMatchFinder(filterStages(filters), sel.Interval) }
	return h.sendSelection(ctx, sel, &selectEncoder{
		lackingRoom: int(membudget.Scaled(lackingTotal)),
		held:        held,
		ctx:         h.enter(ctx),
		send:        send,
		interval:    sel.Interval,
		finder:      sync.OnceValue(newFinder),
	})
}

// sendSelection sends the streams, and keeps the chunks that were not sent with them until the caller ends the call.
func (h *handlers) sendSelection(ctx context.Context, sel logql.Selection, e *selectEncoder) error {
	streams, err := e.held.selectOthers(ctx, h.src, sel)
	if err != nil {
		return err
	}
	streams = sel.Share.Keep(streams)
	for i := range streams {
		if err := e.stream(&streams[i], len(streams)-i); err != nil {
			return err
		}
	}
	if err := e.flush(); err != nil {
		return err
	}
	if len(e.later) == 0 {
		return e.send(binary.AppendUvarint([]byte{formatVersion, messageEnd}, 0))
	}
	id := h.open.put(e.later)
	defer h.open.drop(id)
	if err := e.send(binary.AppendUvarint([]byte{formatVersion, messageEnd}, id)); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

func (h *handlers) serveLabelNames(ctx context.Context, req []byte) ([]byte, error) {
	d := newDecoder(req)
	sel := d.selection()
	if err := d.end(); err != nil {
		return nil, err
	}
	names, err := h.src.LabelNames(ctx, sel)
	if err != nil {
		return nil, err
	}
	return appendStrings([]byte{formatVersion}, names), nil
}

func (h *handlers) serveLabelValues(ctx context.Context, req []byte) ([]byte, error) {
	d := newDecoder(req)
	sel, name := d.selection(), d.Text()
	if err := d.end(); err != nil {
		return nil, err
	}
	values, err := h.src.LabelValues(ctx, name, sel)
	if err != nil {
		return nil, err
	}
	return appendStrings([]byte{formatVersion}, values), nil
}

func (h *handlers) serveSeries(ctx context.Context, req []byte) ([]byte, error) {
	d := newDecoder(req)
	sel := d.selection()
	if err := d.end(); err != nil {
		return nil, err
	}
	found, err := h.src.Series(ctx, sel)
	if err != nil {
		return nil, err
	}
	b := binary.AppendUvarint([]byte{formatVersion}, uint64(len(found)))
	for _, l := range found {
		b = appendLabels(b, l)
	}
	return b, nil
}
