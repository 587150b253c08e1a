package alertmanager

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"logstore/internal/httpclient"
	"logstore/internal/redact"
)

// Status is the result of probing an Alertmanager.
type Status struct {
	// Address is without user and password.
	Address string
	Version string
	Took    time.Duration
	Err     error
}

// Probe requests the status of each Alertmanager. A failed look-up of an address is returned as a Status with Err.
func Probe(ctx context.Context, cfg Config) ([]Status, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	client, err := cfg.Client.Client("check")
	if err != nil {
		return nil, err
	}
	defer client.CloseIdleConnections()
	var out []Status
	for _, raw := range cfg.URLs {
		addresses, err := lookup(ctx, net.DefaultResolver, raw, cfg.Discovery)
		if err != nil {
			out = append(out, Status{Address: redact.URL(raw), Err: err})
		}
		for _, address := range addresses {
			out = append(out, probe(ctx, client, cfg, address))
		}
	}
	return out, nil
}

func probe(ctx context.Context, client *http.Client, cfg Config, address string) Status {
	s := Status{Address: redact.URL(strings.TrimSuffix(address, alertsPath))}
	ctx, cancel := context.WithTimeout(ctx, cfg.Timeout)
	defer cancel()
	start := time.Now()
	s.Version, s.Err = fetchStatus(ctx, client, cfg, strings.TrimSuffix(address, alertsPath))
	s.Took = time.Since(start)
	return s
}

func fetchStatus(ctx context.Context, client *http.Client, cfg Config, address string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address+"/api/v2/status", nil)
	if err != nil {
		return "", err
	}
	httpclient.SetHeaders(req, cfg.Headers)
	resp, err := client.Do(req)
	if err != nil {
		return "", redact.Error(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("it answers %s", resp.Status)
	}
	var answer struct {
		VersionInfo struct{ Version string }
	}
	if err := json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&answer); err != nil {
		return "", fmt.Errorf("it is not an Alertmanager: %w", err)
	}
	return answer.VersionInfo.Version, nil
}
