package server

import (
	"io"
	"log/slog"
	"strings"

	"logstore/internal/redact"
)

// NewLogger returns a logger that writes lines of logfmt, or of JSON, as Loki does.
func NewLogger(w io.Writer, level slog.Leveler, asJSON bool) *slog.Logger {
	opts := &slog.HandlerOptions{Level: level, ReplaceAttr: lokiKeys}
	if asJSON {
		return slog.New(slog.NewJSONHandler(w, opts))
	}
	return slog.New(slog.NewTextHandler(w, opts))
}

// lokiKeys names time and level as Loki's log does, so that its dashboards and parsers keep working.
//
// Errors of clients contain the URL that they called, so secrets in it are redacted.
func lokiKeys(groups []string, attr slog.Attr) slog.Attr {
	if attr.Value.Kind() == slog.KindAny {
		if err, ok := attr.Value.Any().(error); ok {
			attr.Value = slog.StringValue(redact.Text(err.Error()))
		}
	}
	if len(groups) > 0 {
		return attr
	}
	switch attr.Key {
	case slog.TimeKey:
		attr.Key = "ts"
	case slog.LevelKey:
		attr.Value = slog.StringValue(strings.ToLower(attr.Value.String()))
	}
	return attr
}
