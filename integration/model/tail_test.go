//go:build linux

package model

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/coder/websocket"
)

// tail follows the streams of a tenant at one member while a batch is pushed to another. The tail shows no deleted
// line. In a calm cluster it shows every line of the batch.
func (w *world) tail(at, pushTo *member, b *Batch) {
	ctx, cancel := context.WithTimeout(context.Background(), 8*time.Second)
	defer cancel()
	wasCalm := w.calm()
	from, _ := w.cfg.window(liveWindow)
	params := url.Values{"query": {"{app=~`.+`}"}, "start": {nanos(from)}, "limit": {"100"}}
	conn, _, err := websocket.Dial(ctx, urlOf(at, "/loki/api/v1/tail", params), &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: w.client.Transport},
		HTTPHeader: http.Header{"X-Scope-OrgID": {b.Tenant}},
	})
	if err != nil {
		if wasCalm && w.calm() {
			w.fail(unavailable, "%s refuses a tail: %v", at, err)
		}
		return
	}
	defer conn.CloseNow()
	conn.SetReadLimit(-1)
	time.Sleep(time.Second)
	pushed := w.push(pushTo, b)
	var shown []*line
	for {
		_, message, err := conn.Read(ctx)
		if err != nil {
			break
		}
		var frame struct{ Streams []jsonStream }
		w.must(json.Unmarshal(message, &frame))
		shown = append(shown, w.returned(at, b.Tenant, decodeStreams(frame.Streams), w.demandOf(at, w.calm()))...)
	}
	if !wasCalm || !w.calm() {
		return
	}
	for _, l := range pushed {
		if l.presence == required && !slices.Contains(shown, l) {
			w.fail(lost, "the tail at %s does not show %s", at, l)
		}
	}
	w.count("tails judged")
}
