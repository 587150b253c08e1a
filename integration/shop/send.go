package shop

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
)

// Story returns the recordings for half an hour whose last five minutes are an incident.
func Story(incident string) []string { return append(slices.Repeat([]string{Calm}, 5), incident) }

// Replay sends recordings to the store at a URL, so that the last one ends now. It returns what it has sent.
func Replay(t testing.TB, url string, names ...string) Exports {
	t.Helper()
	exports, err := Load(time.Now(), names...)
	if err == nil {
		err = exports.Send(t.Context(), url)
	}
	if err != nil {
		t.Fatal(err)
	}
	return exports
}

// Send sends the exports to the stores in turn. Like an SDK, it retries after a rate limit, and goes on after a partial
// success.
func (e Exports) Send(ctx context.Context, urls ...string) error {
	for i, export := range e {
		body, err := proto.Marshal(export)
		if err == nil {
			err = post(ctx, urls[i%len(urls)]+"/otlp/v1/logs", body)
		}
		if err != nil {
			return fmt.Errorf("cannot send export %d of %d: %w", i+1, len(e), err)
		}
	}
	return nil
}

const (
	maxAttempts = 100
	retryDelay  = 200 * time.Millisecond
)

func post(ctx context.Context, url string, body []byte) error {
	for attempt := 1; ; attempt++ {
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
		if err != nil {
			return err
		}
		req.Header.Set("Content-Type", "application/x-protobuf")
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return err
		}
		answer, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if err != nil || resp.StatusCode/100 == 2 {
			return err
		}
		if resp.StatusCode != http.StatusTooManyRequests || attempt == maxAttempts {
			return fmt.Errorf("%s: %q", resp.Status, answer)
		}
		time.Sleep(retryDelay)
	}
}
