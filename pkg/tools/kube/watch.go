package kube

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	promconfig "github.com/prometheus/common/config"
	"golang.org/x/sync/errgroup"

	"logstore/internal/backoff"
	"logstore/internal/httpclient"
)

const (
	// accountDirectory has the credentials of a pod.
	accountDirectory = "/var/run/secrets/kubernetes.io/serviceaccount/"
	// watchTime is how long the API server is asked to keep a watch. A much longer one has lost its connection.
	watchTime = 2 * time.Minute
	// maxAge is the age beyond which a line is skipped. A pod shows its last death for as long as it exists.
	maxAge = 24 * time.Hour
)

// Watcher turns the Pods and Events of a cluster into lines.
type Watcher struct {
	address *url.URL
	client  *http.Client
}

// NewWatcher returns a Watcher of the API server at an address, which gets no credentials. Without an address, it
// watches the cluster in which the process runs, and reads the pod's token for each request, since that is renewed.
func NewWatcher(address string, env func(string) (string, bool)) (*Watcher, error) {
	cfg := httpclient.DefaultConfig
	if address == "" {
		host, inCluster := env("KUBERNETES_SERVICE_HOST")
		port, _ := env("KUBERNETES_SERVICE_PORT")
		if !inCluster {
			return nil, errors.New("this is no pod of a cluster: run kubectl proxy, and use " +
				"-kubernetes-events=http://127.0.0.1:8001")
		}
		address = "https://" + net.JoinHostPort(host, port)
		cfg.HTTP.TLSConfig.CAFile = accountDirectory + "ca.crt"
		cfg.HTTP.Authorization = &promconfig.Authorization{Type: "Bearer", CredentialsFile: accountDirectory + "token"}
	}
	base, err := url.Parse(address)
	if err != nil || base.Host == "" || base.Scheme != "http" && base.Scheme != "https" {
		return nil, errors.New("the address is not a URL such as http://127.0.0.1:8001") // It may hold a password.
	}
	client, err := cfg.Client("kubernetes")
	return &Watcher{address: base, client: client}, err
}

// status is an error of the API server.
type status struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

func (s *status) Error() string { return fmt.Sprintf("status %d: %s", s.Code, s.Message) }

// Run calls emit for the lines of the last day and for each new one, concurrently, and perhaps twice for a line. It
// tells its problems and tries again until ctx ends. Only a refusal of its first request is an error.
func (w *Watcher) Run(ctx context.Context, emit func(Line), tell func(error)) error {
	group, ctx := errgroup.WithContext(ctx)
	for resource, linesOf := range map[string]func(*object) []Line{"pods": linesOfPod, "events": linesOfEvent} {
		group.Go(func() error {
			return w.follow(ctx, resource, tell, func(o *object) {
				for _, line := range linesOf(o) {
					if time.Since(line.Time) < maxAge {
						emit(line)
					}
				}
			})
		})
	}
	return group.Wait()
}

// follow lists a resource, and watches it from the version of the list. It lists again if that version has expired.
func (w *Watcher) follow(ctx context.Context, resource string, tell func(error), visit func(*object)) (err error) {
	var version string
	for failures, hasListed := 0, false; ; {
		if version == "" {
			version, err = w.list(ctx, resource, visit)
		}
		if version != "" {
			hasListed = true
			err = w.watch(ctx, resource, &version, visit)
		}

		refused, _ := errors.AsType[*status](err)
		switch {
		case err == nil || ctx.Err() != nil:
			failures = 0
		case refused != nil && refused.Code == http.StatusGone:
			version = ""
		case refused != nil && refused.Code <= http.StatusNotFound && !hasListed:
			return fmt.Errorf("cannot list %s: %w; the account must list and watch pods and events", resource, err)
		default:
			tell(fmt.Errorf("cannot watch %s: %w; trying again", resource, err))
			failures++
		}
		if err := backoff.Sleep(ctx, backoff.Delay(time.Second, 15*time.Second, failures)); err != nil {
			return err
		}
	}
}

// list visits all objects, page by page, and returns their version.
func (w *Watcher) list(ctx context.Context, resource string, visit func(*object)) (string, error) {
	for query := (url.Values{"limit": {"500"}}); ; {
		var page struct {
			Metadata struct {
				ResourceVersion string `json:"resourceVersion"`
				Continue        string `json:"continue"`
			} `json:"metadata"`
			Items []*object `json:"items"`
		}
		err := w.get(ctx, resource, query, func(body io.Reader) error { return json.UnmarshalRead(body, &page) })
		if err != nil {
			return "", err
		}
		for _, o := range page.Items {
			visit(o)
		}
		if page.Metadata.Continue == "" {
			return page.Metadata.ResourceVersion, nil
		}
		query.Set("continue", page.Metadata.Continue)
	}
}

// watch visits the objects that have changed since a version, and advances that version.
func (w *Watcher) watch(ctx context.Context, resource string, version *string, visit func(*object)) error {
	query := url.Values{
		"watch":               {"true"},
		"resourceVersion":     {*version},
		"allowWatchBookmarks": {"true"},
		"timeoutSeconds":      {fmt.Sprint(watchTime.Seconds())},
	}
	return w.get(ctx, resource, query, func(body io.Reader) error {
		for changes := jsontext.NewDecoder(body); ; {
			var change struct {
				Type   string         `json:"type"`
				Object jsontext.Value `json:"object"`
			}
			if err := json.UnmarshalDecode(changes, &change); errors.Is(err, io.EOF) {
				return nil
			} else if err != nil {
				return err
			}
			var o object
			if change.Type == "ERROR" {
				refused := &status{Code: http.StatusInternalServerError}
				return errors.Join(refused, json.Unmarshal(change.Object, refused))
			} else if err := json.Unmarshal(change.Object, &o); err != nil {
				return err
			}
			visit(&o) // A bookmark has nothing but its version.
			*version = o.Metadata.ResourceVersion
		}
	})
}

func (w *Watcher) get(ctx context.Context, resource string, query url.Values, read func(io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, watchTime+time.Minute)
	defer cancel()
	address := w.address.JoinPath("api/v1", resource).String() + "?" + query.Encode()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return err
	}
	resp, err := w.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		refused := &status{Code: resp.StatusCode, Message: http.StatusText(resp.StatusCode)}
		_ = json.UnmarshalRead(resp.Body, refused) // A proxy may answer with any text.
		return refused
	}
	return read(resp.Body)
}
