package httpclient

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
)

// Google are credentials of Google Cloud.
type Google struct {
	// File or JSON has the credentials in the format of Google's console; both empty: Application Default Credentials.
	File, JSON string
	// Scope is what they are for; empty: to write metrics.
	Scope string
}

const monitoringScope = "https://www.googleapis.com/auth/monitoring.write"

// Sign returns a round tripper that adds a token to each request, and sends it with next. Credentials are loaded with
// the first request.
func (g *Google) Sign(next http.RoundTripper) http.RoundTripper {
	return &lazyTransport{build: func() (http.RoundTripper, error) { return g.roundTripper(next) }}
}

func (g *Google) roundTripper(next http.RoundTripper) (http.RoundTripper, error) {
	// Tokens are requested with the context of the credentials, not with that of a request: so the client needs a
	// time-out.
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Timeout: tokenTimeout})
	found, err := g.credentials(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot use the Google credentials: %w", err)
	}
	return &oauth2.Transport{Source: found.TokenSource, Base: next}, nil
}

// tokenTimeout bounds a request for a token.
const tokenTimeout = 15 * time.Second

func (g *Google) credentials(ctx context.Context) (*google.Credentials, error) {
	scope := cmp.Or(g.Scope, monitoringScope)
	text := []byte(g.JSON)
	switch {
	case g.File != "":
		var err error
		if text, err = os.ReadFile(g.File); err != nil {
			return nil, err
		}
	case g.JSON == "":
		return google.FindDefaultCredentials(ctx, scope)
	}
	kind, err := googleKind(text)
	if err != nil {
		return nil, err
	}
	return google.CredentialsFromJSONWithType(ctx, text, kind, scope)
}

// Validate returns an error if JSON is set and has no credentials. It sends no request.
func (g *Google) Validate() error {
	if g.JSON == "" {
		return nil
	}
	kind, err := googleKind([]byte(g.JSON))
	if err == nil {
		_, err = google.CredentialsFromJSONWithType(context.Background(), []byte(g.JSON), kind, monitoringScope)
	}
	return err
}

func googleKind(text []byte) (google.CredentialsType, error) {
	var head struct{ Type google.CredentialsType }
	if json.Unmarshal(text, &head) != nil || head.Type == "" {
		return "", errors.New("not valid Google credentials in JSON format")
	}
	return head.Type, nil
}
