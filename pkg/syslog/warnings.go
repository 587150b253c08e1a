package syslog

import (
	"log/slog"
	"sync"
	"time"
)

// warningPeriod is the shortest time between two log lines with the same message.
const warningPeriod = 10 * time.Second

// warnings is a log that senders cannot flood. The metrics have the exact numbers.
type warnings struct {
	log *slog.Logger

	mu   sync.Mutex
	last map[string]time.Time
}

func (w *warnings) warn(msg string, args ...any) {
	w.mu.Lock()
	due := time.Since(w.last[msg]) >= warningPeriod
	if due {
		w.last[msg] = time.Now()
	}
	w.mu.Unlock()
	if due {
		w.log.Warn(msg, args...)
	}
}
