package api

import (
	"io"
	"net/http"
	"time"
)

// Limits for draining the body of a rejected request.
const (
	maxUnread  = 64 << 20
	unreadTime = 5 * time.Second
)

// drainBody reads the rest of the body of a rejected request. Many clients read the answer only after they have sent
// everything, and otherwise see a broken connection.
func drainBody(w http.ResponseWriter, r *http.Request) {
	if r.Body == nil || r.ContentLength == 0 || r.Header.Get("Expect") != "" { // with Expect: 100-continue the client waits for the answer
		return
	}
	if r.Context().Err() != nil {
		// A failed read cancels all later requests of an HTTP/1 connection. The unread body makes the server close it.
		return
	}
	if http.NewResponseController(w).SetReadDeadline(time.Now().Add(unreadTime)) == nil {
		_, _ = io.CopyN(io.Discard, r.Body, maxUnread) // best effort
	}
}
