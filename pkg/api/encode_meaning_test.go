package api

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/engine"
)

func TestMeaningOfAnEntry(t *testing.T) {
	f := func(want, line string, metadata ...string) {
		t.Helper()
		var e encoder
		e.meaning(labels.EmptyLabels(), &engine.LogEntry{Line: line, Metadata: labels.FromStrings(metadata...)}, false)
		require.JSONEq(t, want, "{"+string(e.buf)+"}")
	}
	f(`{}`, "paid", "detected_level", "info", "process_pid", "7")
	f(`{"meaning":{"level":"error"}}`, "paid", "detected_level", "50")
	f(`{"meaning":{"duration":{"field":"duration","value":"7"}}}`, "paid", "duration", "7")
	f(`{"meaning":{"duration":{"field":"took_ms","value":"0","seconds":0}}}`, "paid", "took_ms", "0")
	f(`{"meaning":{
		"message": "failed",
		"message_field": "msg",
		"title": "full · failed · /cart",
		"exception": {"lines": ["full"], "fields": ["exception_message"]},
		"same_error": "| exception_message=\"full\"",
		"request": {"path": "/cart", "fields": ["url_path"]},
		"attributes": ["user"]
	}}`, "msg=failed", "exception_message", "full", "url_path", "/cart", "user", "ann")
}
