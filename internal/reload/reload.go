package reload

import (
	"bytes"
	"context"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// File loads a text whenever it has changed. It is safe for concurrent use.
type File struct {
	// Read returns the text.
	Read func() ([]byte, error)
	// Apply puts a text into effect. If it fails, it must leave the previous text in effect.
	Apply func(text []byte) error
	// Successful is 1 if the last Load has succeeded, and 0 otherwise.
	Successful prometheus.Gauge

	mu   sync.Mutex // serializes Load
	last []byte     // the text in effect
}

// Load reads the text, and applies it unless it is in effect already.
func (f *File) Load() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	text, err := f.Read()
	if err == nil && (f.last == nil || !bytes.Equal(text, f.last)) {
		err = f.Apply(text)
	}
	if err != nil {
		f.Successful.Set(0)
		return err
	}
	f.last = text
	f.Successful.Set(1)
	return nil
}

// Every calls load in each period and on each signal, until the context ends.
func Every(ctx context.Context, period time.Duration, signals <-chan os.Signal, load func()) {
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		case <-signals:
		}
		load()
	}
}
