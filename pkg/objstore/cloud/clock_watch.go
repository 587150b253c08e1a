package cloud

import (
	"net/http"
	"sync/atomic"
	"time"
)

// clockWatch is a transport that compares the header Date of each response with the local clock. All
// requests to a store pass through it, so it also rejects pages of HTML.
type clockWatch struct {
	*http.Transport
	off atomic.Pointer[time.Duration]
}

// RoundTrip implements http.RoundTripper.
func (w *clockWatch) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := w.Transport.RoundTrip(r)
	if err == nil {
		err = rejectPage(r, answer)
	}
	if err != nil {
		return nil, err
	}
	if answer.Header.Get("Age") != "" { // a cached response has the Date of the original one
		return answer, nil
	}
	if date, err := http.ParseTime(answer.Header.Get("Date")); err == nil {
		off := time.Since(date)
		w.off.Store(&off)
	}
	return answer, nil
}

// ClockSkew returns the clock skew by the last response with a Date; ok is false if there was none.
func (w *clockWatch) ClockSkew() (time.Duration, bool) {
	if off := w.off.Load(); off != nil {
		return *off, true
	}
	return 0, false
}
