package api

import (
	"net/http"
	"time"
)

// withDeadlines lets an answer take as long as its limits allow, which for queries is limits_config.query_timeout. The
// server's time-outs begin with the request, so a request that runs longer would end without an answer: the read
// time-out looks as if the client had left, the write time-out closes the connection. Here the request has been read,
// so the read deadline is removed, and the write deadline begins with the first byte of the answer. A client that does
// not read its answer is still disconnected.
func (a *API) withDeadlines(h handlerFunc) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		rec, ok := w.(*responseRecorder)
		if !ok {
			return h(w, r)
		}
		// A writer that does not support deadlines has none.
		_ = http.NewResponseController(rec).SetReadDeadline(time.Time{})
		rec.begin = a.suspendWriteTimeout(rec)
		return h(w, r)
	}
}

// inParts returns a function that sends a part of an answer, and one to call after the last part. Each part has the
// whole write time-out, and the work between two parts does not count.
func (a *API) inParts(w http.ResponseWriter) (send func(write func() error) error, end func()) {
	restart := a.suspendWriteTimeout(w)
	return func(write func() error) error {
		restart()
		err := write()
		_ = http.NewResponseController(w).Flush() // Without flushing it is sent at the end.
		a.suspendWriteTimeout(w)
		return err
	}, restart
}

// suspendWriteTimeout stops the server's write time-out until restart is called. When that time-out expires, HTTP/2
// resets the stream with INTERNAL_ERROR, which gRPC clients do not retry.
func (a *API) suspendWriteTimeout(w http.ResponseWriter) (restart func()) {
	conn := http.NewResponseController(w)
	if a.cfg.WriteTimeout <= 0 || conn.SetWriteDeadline(time.Time{}) != nil {
		return func() {}
	}
	return func() {
		_ = conn.SetWriteDeadline(time.Now().Add(a.cfg.WriteTimeout)) // fails only if the connection is closed
	}
}
