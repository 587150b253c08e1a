package api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/redact"
	"logstore/internal/truncate"
	"logstore/pkg/auth"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model/tenant"
	"logstore/pkg/querier"
	"logstore/pkg/querier/tail"
)

const (
	maxTailDelay = 5
	tailPing     = time.Second
	tailWrite    = 10 * time.Second
	// maxCloseReason is how long the text of a close frame may be.
	maxCloseReason = 120
)

// tail streams entries over a websocket. Errors of the request are reported before the upgrade if possible.
func (a *API) tail(legacy bool) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		if !a.sameSite(r) {
			return errOtherSite // browsers let any page open a websocket to any server, and read it
		}
		req, err := a.tailRequest(r)
		if err != nil {
			return err
		}
		if !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
			return badRequest("Bad Request: tail requires a websocket connection, but the Upgrade header is missing")
		}
		var flags []string
		if !legacy {
			flags, req.Categorize = encodingFlags(r)
			// A browser cannot set the header of the flags on a websocket.
			req.Categorize = req.Categorize || r.Form.Get("categorize_labels") == "true"
		}
		conn, err := websocket.Accept(w, r, &websocket.AcceptOptions{InsecureSkipVerify: true})
		if err != nil {
			return nil //nolint:nilerr // Accept has answered
		}
		a.serveTail(r, conn, req, func(e *encoder, f *tail.Frame) {
			if legacy {
				e.legacyFrame(f)
				return
			}
			e.reads = readingsOf(flags)
			e.reads.requests = e.reads.requests || r.Form.Get("read_requests") == "true"
			e.frame(f, flags, req.Categorize)
		})
		return nil
	}
}

func (a *API) tailRequest(r *http.Request) (tail.Request, error) {
	req := tail.Request{Text: r.Form.Get("query")}
	ids, err := tenant.IDs(r.Context())
	if err != nil {
		return req, err
	}
	if len(ids) > 1 && !a.cfg.MultiTenantQueries {
		return req, tenant.ErrTooManyOrgIDs
	}
	in := a.params(r)
	req.Expr, req.Limit = in.query().Expr, in.limit("limit", defaultLimit)
	req.Start = in.time("start", in.now-int64(defaultSince))
	seconds := in.int("delay_for", 0)
	if seconds > maxTailDelay {
		in.fail(badRequest("delay_for can't be greater than %d", maxTailDelay))
	}
	if seconds < 0 {
		in.fail(badRequest("delay_for can't be negative"))
	}
	req.Delay = time.Duration(seconds) * time.Second
	return req, in.err
}

// serveTail runs the tail until the client disconnects, the process stops or the tail fails. The close frame has the
// error of a failure. When the process stops, the connection is dropped without one, because then clients reconnect.
func (a *API) serveTail(r *http.Request, conn *websocket.Conn, req tail.Request, encode func(*encoder, *tail.Frame)) {
	defer conn.CloseNow() //nolint:errcheck // may be closed already
	var pings sync.WaitGroup
	defer pings.Wait()
	ctx, cancel := context.WithCancel(context.WithoutCancel(r.Context()))
	defer cancel()
	// A client may come back when its tail is stopped, so the list of running queries says whose it is.
	client := clientOf(r, auth.From(ctx))
	ctx = querier.WithSource(ctx, cmp.Or(querier.SourceOf(ctx), client.User, client.String()))
	defer context.AfterFunc(a.tails, cancel)()
	ctx = conn.CloseRead(ctx)
	pings.Go(func() {
		defer cancel()
		keepAlive(ctx, conn)
	})
	// The end of ctx closes the connection, so the tail has a context of its own:
	// the client of a revoked user still receives the reason.
	query, stop := context.WithCancel(ctx)
	defer stop()
	defer context.AfterFunc(r.Context(), func() {
		if revoked(r.Context()) != nil {
			stop()
		}
	})()
	e := &encoder{}
	err := a.deps.Tailer.Tail(query, req, func(f *tail.Frame) error {
		e.buf = e.buf[:0]
		encode(e, f)
		write, done := context.WithTimeout(ctx, tailWrite)
		defer done()
		return conn.Write(write, websocket.MessageText, e.buf)
	})
	if cause := revoked(r.Context()); cause != nil {
		_ = conn.Close(websocket.StatusPolicyViolation, cause.Error()) // the client may be disconnected
		return
	}
	if a.tails.Err() != nil || errors.Is(err, context.Canceled) {
		return
	}
	reason := redact.Places(err.Error())
	_ = conn.Close(websocket.StatusInternalError, truncate.Prefix(reason, maxCloseReason)) // the client may be disconnected
}

// keepAlive sends pings, so that proxies keep the connection and a lost client is detected. It returns when the tail is
// to end. A client that has never answered, such as curl, cannot answer: its tail goes on until a write fails.
func keepAlive(ctx context.Context, conn *websocket.Conn) {
	answered := false
	tick := time.NewTicker(tailPing)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		wait, done := context.WithTimeout(ctx, tailWrite)
		err := conn.Ping(wait)
		done()
		switch {
		case err == nil:
			answered = true
		case !errors.Is(err, context.DeadlineExceeded):
			return
		case answered:
			_ = conn.Close(websocket.StatusPolicyViolation, "the client has stopped answering pings") // it may be gone
			return
		}
	}
}

// CloseTails ends all tails; new ones end at once.
func (a *API) CloseTails() { a.closeTails() }

func (e *encoder) frame(f *tail.Frame, flags []string, categorize bool) {
	e.raw(`{"streams":`)
	e.streams(f.Streams, categorize)
	if len(f.Dropped) > 0 {
		e.raw(`,"dropped_entries":`)
		e.dropped(f.Dropped, e.labels)
	}
	if len(flags) > 0 {
		e.raw(`,"encodingFlags":`)
		e.strings(flags)
	}
	e.raw("}")
}

func (e *encoder) dropped(entries []tail.DroppedEntry, lbs func(labels.Labels)) {
	e.raw("[")
	for i, d := range entries {
		e.comma(i)
		e.raw(`{"labels":`)
		lbs(d.Labels)
		e.raw(`,"timestamp":"`)
		e.buf = strconv.AppendInt(e.buf, d.Timestamp, 10)
		e.raw(`"}`)
	}
	e.raw("]")
}

func (e *encoder) legacyFrame(f *tail.Frame) {
	e.raw(`{"streams":[`)
	for i := range f.Streams {
		e.comma(i)
		e.legacyStream(&f.Streams[i])
	}
	e.raw(`],"dropped_entries":`)
	if len(f.Dropped) == 0 {
		e.raw("null}")
		return
	}
	e.dropped(f.Dropped, func(l labels.Labels) { e.string(l.String()) })
	e.raw("}")
}

// legacyStream writes a stream in the form of Loki's first API.
func (e *encoder) legacyStream(s *engine.LogStream) {
	e.raw(`{"labels":`)
	e.string(s.Labels.String())
	e.raw(`,"entries":[`)
	for j, en := range s.Entries {
		e.comma(j)
		e.raw(`{"ts":"` + time.Unix(0, en.Timestamp).UTC().Format(time.RFC3339Nano) + `","line":`)
		e.string(en.Line)
		e.raw("}")
		e.flushIfFull()
	}
	e.raw("]}")
}
