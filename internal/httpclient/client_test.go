package httpclient

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	promconfig "github.com/prometheus/common/config"
	"github.com/prometheus/sigv4"
	"github.com/stretchr/testify/require"
)

// server starts an HTTP server on loopback.
func server(t *testing.T, h http.HandlerFunc) *httptest.Server {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s
}

// post sends "body" and returns the status and the text of the response.
func post(t *testing.T, c Config, address string) (int, string, error) {
	t.Helper()
	require.NoError(t, c.Validate())
	client, err := c.Client("test")
	require.NoError(t, err)
	defer client.CloseIdleConnections()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, address, strings.NewReader("body"))
	require.NoError(t, err)
	resp, err := client.Do(req)
	if err != nil {
		return 0, "", err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(text), nil
}

// echo responds with method, body and authorization.
func echo(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	fmt.Fprintf(w, "%s %s %s", r.Method, body, r.Header.Get("Authorization"))
}

func TestRedirectsKeepMethodAndBody(t *testing.T) {
	target := server(t, echo)
	for status, want := range map[int]string{301: "POST body ", 302: "POST body ", 307: "POST body ", 308: "POST body ", 303: ""} {
		from := server(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, target.URL, status) })
		_, text, err := post(t, DefaultConfig, from.URL)
		if want == "" {
			require.ErrorIs(t, err, ErrIntercepted)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, want, text, status)
		stays := DefaultConfig
		stays.HTTP.FollowRedirects = false
		got, _, err := post(t, stays, from.URL)
		require.NoError(t, err)
		require.Equal(t, status, got)
	}
	circle := server(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, "/", http.StatusFound) })
	_, _, err := post(t, DefaultConfig, circle.URL)
	require.ErrorContains(t, err, "too many redirects")
	secure := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, target.URL, http.StatusFound) }))
	defer secure.Close()
	trusting := DefaultConfig
	trusting.HTTP.TLSConfig.InsecureSkipVerify = true
	_, _, err = post(t, trusting, secure.URL)
	require.ErrorContains(t, err, "from https to http")
}

func TestWritesFollowOnlyTheSameRoute(t *testing.T) {
	target := server(t, echo)
	for path, follows := range map[string]bool{
		"/api/v1/write":                      true,
		"/api/v1/write/":                     true,
		"/prometheus/api/v1/write":           true,
		"/":                                  false,
		"/api/v1/login":                      false,
		"/login?next=/api/v1/write?key=hush": false,
	} {
		for _, status := range []int{301, 302, 307, 308} {
			from := server(t, http.RedirectHandler(target.URL+path, status).ServeHTTP)
			_, text, err := post(t, DefaultConfig, from.URL+"/api/v1/write")
			if follows {
				require.NoError(t, err, path)
				require.Equal(t, "POST body ", text, path)
				continue
			}
			require.ErrorIs(t, err, ErrIntercepted, path)
			named, _, _ := strings.Cut(target.Listener.Addr().String()+path, "?")
			require.ErrorContains(t, err, named)
			require.NotContains(t, err.Error(), "hush")
		}
	}
}

func TestPagesAreNoAcknowledgement(t *testing.T) {
	for _, c := range []struct {
		kind, body string
		isPage     bool
	}{
		{"text/html; charset=utf-8", "<!DOCTYPE html><title>Sign in</title>", true},
		{"text/html", "\ufeffPlease <a href=/login>sign in</a>", true},
		{"application/xhtml+xml", `<?xml version="1.0"?><html/>`, true},
		{"text/plain", "\n<HTML><body>", true},
		{"text/html", "", false},
		{"text/html", "OK", false},
		{"text/html", `{"line":"<b>"}`, false},
		{"application/json", strings.Repeat(" ", 5000) + "{}", false},
	} {
		target := server(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", c.kind)
			_, _ = io.WriteString(w, c.body)
		})
		_, text, err := post(t, DefaultConfig, target.URL)
		if c.isPage {
			require.ErrorIs(t, err, ErrIntercepted, c.body)
			continue
		}
		require.NoError(t, err, c.body)
		require.Equal(t, c.body, text)
	}
}

// Credentials of each kind are sent after a redirect to the same host, and not to another one.
func TestCredentialsStayHome(t *testing.T) {
	token := server(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"access_token":"hush","token_type":"Bearer","expires_in":3600}`)
	})
	basic, oauth, aws := DefaultConfig, DefaultConfig, DefaultConfig
	basic.HTTP.BasicAuth = &promconfig.BasicAuth{Username: "u", Password: "hush"}
	oauth.HTTP.OAuth2 = &promconfig.OAuth2{ClientID: "id", ClientSecret: "s", TokenURL: token.URL}
	aws.SigV4 = &sigv4.SigV4Config{Region: "eu-west-1", AccessKey: "AK", SecretKey: "hush"}
	for name, c := range map[string]Config{"basic": basic, "oauth2": oauth, "sigv4": aws} {
		target := server(t, echo)
		near := server(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, target.URL, http.StatusFound) })
		_, text, err := post(t, c, near.URL)
		require.NoError(t, err)
		require.NotEqual(t, "POST body ", text, name)
		far := server(t, func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, strings.Replace(target.URL, "127.0.0.1", "localhost", 1), http.StatusFound)
		})
		_, text, err = post(t, c, far.URL)
		require.NoError(t, err)
		require.Equal(t, "POST body ", text, name)
	}
}

func TestFilesOfCredentialsAreReadAgain(t *testing.T) {
	target := server(t, echo)
	file := filepath.Join(t.TempDir(), "token")
	c := DefaultConfig
	c.HTTP.Authorization = &promconfig.Authorization{CredentialsFile: file}
	require.NoError(t, c.Validate())
	client, err := c.Client("test")
	require.NoError(t, err)
	defer client.CloseIdleConnections()
	for _, token := range []string{"one", "two"} {
		require.NoError(t, os.WriteFile(file, []byte(token+"\n"), 0o600))
		resp, err := client.Post(target.URL, "text/plain", strings.NewReader("x"))
		require.NoError(t, err)
		text, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, "POST x Bearer "+token, string(text))
	}
}

// The token server checks a client's id and secret, as real ones do.
func TestOAuth2(t *testing.T) {
	tokens := server(t, func(w http.ResponseWriter, r *http.Request) {
		id, secret, _ := r.BasicAuth()
		if r.FormValue("grant_type") != "client_credentials" || id != "id" || secret != "hush" || r.FormValue("scope") != "a b" || r.FormValue("audience") != "x" {
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"access_token":"T","token_type":"Bearer","expires_in":3600}`)
	})
	target := server(t, echo)
	c := DefaultConfig
	c.HTTP.OAuth2 = &promconfig.OAuth2{ClientID: "id", ClientSecret: "hush", TokenURL: tokens.URL, Scopes: []string{"a", "b"}, EndpointParams: map[string]string{"audience": "x"}}
	_, text, err := post(t, c, target.URL)
	require.NoError(t, err)
	require.Equal(t, "POST body Bearer T", text)
	c.HTTP.OAuth2.ClientSecret = "wrong"
	_, _, err = post(t, c, target.URL)
	require.ErrorContains(t, err, "invalid_client")
}

// The receiver signs the request with the same keys, and compares the signatures.
func TestSigV4(t *testing.T) {
	target := server(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		got := r.Header.Get("Authorization")
		if want := signature(t, r, body, "hush"); got != want {
			http.Error(w, got+"\n"+want, http.StatusForbidden)
		}
	})
	c := DefaultConfig
	c.SigV4 = &sigv4.SigV4Config{Region: "eu-west-1", AccessKey: "AK", SecretKey: "hush"}
	status, text, err := post(t, c, target.URL+"/workspaces/a/api/v1/remote_write")
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, status, text)
	c.SigV4 = &sigv4.SigV4Config{Region: "eu-west-1", AccessKey: "AK", SecretKey: "wrong"}
	status, _, err = post(t, c, target.URL)
	require.NoError(t, err)
	require.Equal(t, http.StatusForbidden, status)
}

// signature returns AWS' Signature Version 4 of a request, written after its public description.
func signature(t *testing.T, r *http.Request, body []byte, secret string) string {
	t.Helper()
	hash := func(b []byte) string { s := sha256.Sum256(b); return hex.EncodeToString(s[:]) }
	sign := func(key []byte, text string) []byte {
		m := hmac.New(sha256.New, key)
		m.Write([]byte(text))
		return m.Sum(nil)
	}
	auth := r.Header.Get("Authorization")
	_, signed, _ := strings.Cut(auth, "SignedHeaders=")
	signed, _, _ = strings.Cut(signed, ",")
	headers := ""
	for name := range strings.SplitSeq(signed, ";") {
		value := r.Header.Get(name)
		switch name {
		case "host":
			value = r.Host
		case "content-length":
			value = fmt.Sprint(r.ContentLength)
		}
		headers += name + ":" + strings.TrimSpace(value) + "\n"
	}
	at := r.Header.Get("X-Amz-Date")
	require.Len(t, at, 16)
	scope := at[:8] + "/eu-west-1/aps/aws4_request"
	canonical := strings.Join([]string{r.Method, r.URL.EscapedPath(), r.URL.RawQuery, headers, signed, hash(body)}, "\n")
	key := sign(sign(sign(sign([]byte("AWS4"+secret), at[:8]), "eu-west-1"), "aps"), "aws4_request")
	text := strings.Join([]string{"AWS4-HMAC-SHA256", at, scope, hash([]byte(canonical))}, "\n")
	return "AWS4-HMAC-SHA256 Credential=AK/" + scope + ", SignedHeaders=" + signed + ", Signature=" + hex.EncodeToString(sign(key, text))
}

// loopback returns a client for Azure's SDK that only connects to the server of the test.
func loopback(t *testing.T, s *httptest.Server) *http.Client {
	t.Helper()
	client := s.Client()
	tr := client.Transport.(*http.Transport)
	dialer := net.Dialer{}
	tr.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		if address != s.Listener.Addr().String() {
			return nil, fmt.Errorf("%s is not the server of the test", address)
		}
		return dialer.DialContext(ctx, network, address)
	}
	return client
}

func TestAzureAD(t *testing.T) {
	const tenant = "11111111-2222-3333-4444-555555555555"
	file := filepath.Join(t.TempDir(), "workload")
	require.NoError(t, os.WriteFile(file, []byte("projected"), 0o600))
	authority := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		self := "https://" + r.Host + "/" + tenant
		answer := map[string]any{"access_token": "T", "token_type": "Bearer", "expires_in": 3600}
		switch {
		case strings.HasSuffix(r.URL.Path, "/openid-configuration"):
			answer = map[string]any{"issuer": self + "/v2.0", "token_endpoint": self + "/oauth2/v2.0/token", "authorization_endpoint": self + "/oauth2/v2.0/authorize"}
		case r.URL.Path == "/identity": // the endpoint of App Service
			if r.Header.Get("X-IDENTITY-HEADER") != "machine" || r.URL.Query().Get("resource") != "https://monitor.azure.com/" {
				w.WriteHeader(http.StatusUnauthorized)
				answer = map[string]any{"error": "invalid_request"}
				break
			}
			answer["expires_on"] = fmt.Sprint(time.Now().Add(time.Hour).Unix())
		case r.URL.Path != "/"+tenant+"/oauth2/v2.0/token", r.FormValue("client_id") != "app", !strings.Contains(r.FormValue("scope"), "https://monitor.azure.com//.default"),
			r.FormValue("client_secret") != "hush" && r.FormValue("client_assertion") != "projected":
			w.WriteHeader(http.StatusUnauthorized)
			answer = map[string]any{"error": "invalid_client"}
		}
		_ = json.NewEncoder(w).Encode(answer)
	}))
	defer authority.Close()
	target := server(t, echo)
	f := func(a AzureAD, want string) {
		t.Helper()
		a.Authority, a.Transport = authority.URL+"/", loopback(t, authority)
		c := DefaultConfig
		c.AzureAD = &a
		_, text, err := post(t, c, target.URL)
		if want != "" {
			require.ErrorContains(t, err, want)
			return
		}
		require.NoError(t, err)
		require.Equal(t, "POST body Bearer T", text)
	}
	f(AzureAD{Method: AzureOAuth, TenantID: tenant, ClientID: "app", ClientSecret: "hush"}, "")
	f(AzureAD{Method: AzureOAuth, TenantID: tenant, ClientID: "app", ClientSecret: "wrong"}, "invalid_client")
	f(AzureAD{Method: AzureWorkloadIdentity, TenantID: tenant, ClientID: "app", TokenFile: file}, "")
	t.Setenv("IDENTITY_ENDPOINT", authority.URL+"/identity")
	t.Setenv("IDENTITY_HEADER", "machine")
	f(AzureAD{Method: AzureManagedIdentity}, "")
}

// The token server checks the signature with the account's key, and the scope.
func TestGoogle(t *testing.T) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	tokens := server(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		claims := jwt.MapClaims{}
		_, err := jwt.ParseWithClaims(r.FormValue("assertion"), claims, func(*jwt.Token) (any, error) { return &key.PublicKey, nil })
		if err != nil || claims["iss"] != "ruler@example.com" || claims["scope"] != monitoringScope {
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, `{"error":"invalid_grant"}`)
			return
		}
		_, _ = io.WriteString(w, `{"access_token":"T","token_type":"Bearer","expires_in":3600}`)
	})
	write := func(key *rsa.PrivateKey) string {
		der, err := x509.MarshalPKCS8PrivateKey(key)
		require.NoError(t, err)
		text, err := json.Marshal(map[string]string{
			"type": "service_account", "client_email": "ruler@example.com", "private_key_id": "1", "token_uri": tokens.URL,
			"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})),
		})
		require.NoError(t, err)
		file := filepath.Join(t.TempDir(), "account.json")
		require.NoError(t, os.WriteFile(file, text, 0o600))
		return file
	}
	target := server(t, echo)
	c := DefaultConfig
	c.Google = &Google{File: write(key)}
	_, text, err := post(t, c, target.URL)
	require.NoError(t, err)
	require.Equal(t, "POST body Bearer T", text)
	other, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	c.Google = &Google{File: write(other)}
	_, _, err = post(t, c, target.URL)
	require.ErrorContains(t, err, "invalid_grant")
}

func TestOnlyOneKindOfCredentials(t *testing.T) {
	c := DefaultConfig
	c.HTTP.BasicAuth, c.Google = &promconfig.BasicAuth{Username: "u"}, &Google{}
	require.ErrorContains(t, c.Validate(), "at most one of")
	c = DefaultConfig
	c.AzureAD = &AzureAD{}
	require.ErrorContains(t, c.Validate(), "exactly one of")
	c.AzureAD = &AzureAD{Method: AzureSDK, Cloud: "Elsewhere"}
	require.ErrorContains(t, c.Validate(), "AzurePublic")
}

func TestReservedHeaders(t *testing.T) {
	req := httptest.NewRequest(http.MethodPost, "/", nil)
	req.Header.Set("Content-Type", "ours")
	theirs := map[string]string{"content-type": "theirs", "X-Own": "theirs", "host": "theirs", "x-prometheus-remote-write-version": "9"}
	SetHeaders(req, theirs)
	require.Equal(t, http.Header{"Content-Type": {"ours"}, "X-Own": {"theirs"}}, req.Header)
	require.Equal(t, []string{"content-type", "host", "x-prometheus-remote-write-version"}, Reserved(theirs))
}

// Configured headers may be secret: after a redirect to another host, only the tenant is sent.
func TestHeadersStayHome(t *testing.T) {
	var got http.Header
	target := server(t, func(_ http.ResponseWriter, r *http.Request) { got = r.Header })
	elsewhere := strings.Replace(target.URL, "127.0.0.1", "localhost", 1)
	for place, want := range map[string]string{target.URL: "hush", elsewhere: ""} {
		from := server(t, func(w http.ResponseWriter, r *http.Request) { http.Redirect(w, r, place, http.StatusTemporaryRedirect) })
		c := DefaultConfig
		client, err := c.Client("test")
		require.NoError(t, err)
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, from.URL, strings.NewReader("body"))
		require.NoError(t, err)
		req.Header.Set("Content-Type", "application/json")
		SetHeaders(req, map[string]string{"X-Api-Key": "hush", "X-Scope-OrgID": "a"})
		resp, err := client.Do(req)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, want, got.Get("X-Api-Key"), place)
		require.Equal(t, "a", got.Get("X-Scope-OrgID"))
		require.Equal(t, "application/json", got.Get("Content-Type"))
	}
}
