package logline

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestALevelMayFollowPairs(t *testing.T) {
	for line, want := range map[string]Level{
		"request_id=GBx1 [debug] lookup gave {:error, :not_found}":     Debug,
		"request_id=GBx1 [error] card refused":                         Error,
		"pid=1 tid=9kx class=BillJob jid=ab12 elapsed=0.2 DEBUG: done": Debug,
		"[main] trace_id=ab span_id= DEBUG c.e.Shop - error budget":    Debug,
		"user=ann asked for the DEBUG dump":                            Unknown,
		"user=ann SET DEBUG on":                                        Unknown,
		"user=ann debug: on":                                           Unknown,
		"switching mode=1 DEBUG":                                       Unknown,
		`op="set DEBUG on"`:                                            Unknown,
		"args=[a, DEBUG, b]":                                           Unknown,
		"msg=set DEBUG on":                                             Unknown,
		"level=error code=5 DEBUG dump follows":                        Error,
		"ip=192.0.2.1 TRACE /cart HTTP/1.1 405":                        Unknown,
	} {
		assert.Equal(t, want, DefaultDetector.OfLine([]byte("03:00:33.211 "+line)), line)
	}
}

func TestPairsBeforeTheLevelStayInTheMessage(t *testing.T) {
	for _, message := range []string{"class=PayJob INFO: fail", "request_id=GBx1 [info] sent"} {
		assert.Equal(t, message, string(Parse([]byte("03:00:33.211 "+message)).Message))
	}
}

func TestAClassAfterTheTimeIsAnErrorWithAFrame(t *testing.T) {
	const frame = "\n\tapp.rb:8:in `block in <class:App>'"
	for line, want := range map[string]Level{
		"- ArgumentError - invalid postcode:" + frame:            Error,
		"- PG::ConnectionBad - no server\nIs it up?:" + frame:    Error,
		"- Mailer - sent to:\n\tann@example.org":                 Unknown,
		"- WARN - slow query, called from:" + frame:              Warn,
		"- ArgumentError - is the name of the class that we use": Unknown,
	} {
		assert.Equal(t, want, DefaultDetector.OfLine([]byte("2026-03-14 08:00:00 "+line)), line)
	}
}
