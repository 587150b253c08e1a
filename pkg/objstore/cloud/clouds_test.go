package cloud

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/httpclient"
	"logstore/pkg/objstore"
	"logstore/pkg/objstore/objstoretest"
)

func TestAzureTargets(t *testing.T) {
	f := func(cfg AzureConfig, want string) {
		t.Helper()
		cfg.HTTPConfig, cfg.Container = defaultHTTPConfig(), "c"
		target, err := cfg.target()
		if err == nil {
			err = cfg.Validate()
		}
		got := fmt.Sprintf("%s %s %q %v", target.endpoint, target.account, target.key, target.sas.Get("sig"))
		if err != nil {
			got = err.Error()
		}
		require.Equal(t, want, got)
	}
	f(AzureConfig{Account: "a", AccountKey: "a2V5"}, `https://a.blob.core.windows.net a "key" `)
	f(AzureConfig{Account: "a", Environment: "AzureChinaCloud"}, `https://a.blob.core.chinacloudapi.cn a "" `)
	f(AzureConfig{Account: "a", EndpointSuffix: "blob.example.org"}, `https://a.blob.example.org a "" `)
	f(AzureConfig{ConnectionString: "DefaultEndpointsProtocol=https;AccountName=a;AccountKey=a2V5;EndpointSuffix=core.windows.net"}, `https://a.blob.core.windows.net a "key" `)
	f(AzureConfig{ConnectionString: "BlobEndpoint=https://a.example.org/;SharedAccessSignature=sv=1&sig=a%2Bb%3D"}, `https://a.example.org  "" a+b=`)
	f(AzureConfig{ConnectionString: "UseDevelopmentStorage=true"}, fmt.Sprintf("http://127.0.0.1:10000/%s %[1]s %q ", emulatorAccount, mustKey(t)))
	f(AzureConfig{ConnectionString: "AccountName=a"}, "connection_string has neither AccountKey nor SharedAccessSignature")
	f(AzureConfig{Account: "a.b/c"}, `account_name "a.b/c" is not a valid account name`)
	f(AzureConfig{Account: "a", AccountKey: "hush!"}, "account_key is not valid base64")
	f(AzureConfig{Account: "a", Environment: "Moon"}, `environment "Moon" must be AzureGlobal, AzureChinaCloud, AzureGermanCloud or AzureUSGovernment`)
	f(AzureConfig{Account: "a", Identity: httpclient.AzureAD{Method: httpclient.AzureOAuth}}, "use_service_principal needs tenant_id, client_id and client_secret")
}

func mustKey(t *testing.T) []byte {
	target, err := AzureConfig{ConnectionString: "UseDevelopmentStorage=true"}.target()
	require.NoError(t, err)
	return target.key
}

// A SAS token is sent with every request, and is in no error.
func TestAzureSAS(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("sig") != "hu+sh=" || r.Header.Get("Authorization") != "" {
			t.Errorf("wrong credentials: %s", r.URL)
		}
		w.Header().Set("X-Ms-Error-Code", "AuthorizationFailure")
		w.WriteHeader(http.StatusForbidden)
	}))
	cfg := DefaultAzureConfig()
	cfg.Container, cfg.ConnectionString = "c", "BlobEndpoint="+server.URL+";SharedAccessSignature=sv=1&sig=hu%2Bsh%3D"
	cfg.Backoff.MaxRetries, cfg.Backoff.MinPeriod = 1, 1
	b, err := NewAzure(cfg, slog.New(slog.DiscardHandler), nil)
	require.NoError(t, err)
	defer func() { require.NoError(t, objstore.Close(b)) }()
	_, err = b.Get(t.Context(), "key")
	require.EqualError(t, err, "cannot get object key: HTTP 403 AuthorizationFailure")
	server.Close()
	_, err = b.Get(t.Context(), "key")
	require.ErrorContains(t, err, "connection refused")
	require.NotContains(t, err.Error(), "sh%3D")
}

func TestGCSTargets(t *testing.T) {
	f := func(endpoint, env, want string) {
		t.Helper()
		t.Setenv("STORAGE_EMULATOR_HOST", env)
		got, err := GCSConfig{Endpoint: endpoint}.endpoint()
		if err != nil {
			got = err.Error()
		}
		require.Equal(t, want, got)
	}
	f("", "", googleEndpoint)
	f("", "localhost:4443", "http://localhost:4443")
	f("https://storage.googleapis.com/storage/v1/", "localhost:4443", googleEndpoint)
	f("private.example.org", "", "https://private.example.org")
	f("https://user:hush@example.org", "", "endpoint must be an http or https URL without credentials or parameters")
	cfg := DefaultGCSConfig()
	cfg.Bucket, cfg.ServiceAccount = "b", "/etc/key.json"
	require.ErrorContains(t, cfg.Validate(), "GOOGLE_APPLICATION_CREDENTIALS")
}

// A token is fetched with the service account, and sent with each request.
func TestGCSServiceAccount(t *testing.T) {
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("assertion") == "" {
			t.Error("a request for a token without a signature")
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"access_token": "t0ken", "token_type": "Bearer", "expires_in": 3600}`)
	}))
	defer tokens.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.Header.Get("Authorization"))
	}))
	defer server.Close()
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	account, err := json.Marshal(map[string]string{
		"type": "service_account", "client_email": "logs@example.org", "token_uri": tokens.URL,
		"private_key": string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(private)})),
	})
	require.NoError(t, err)
	cfg := DefaultGCSConfig()
	cfg.Bucket, cfg.ServiceAccount = "b", string(account)
	require.NoError(t, cfg.Validate())
	sign := (&httpclient.Google{JSON: cfg.ServiceAccount}).Sign
	b := newHTTPBucket(storeGCS, "b", server.URL, gcs{bucket: "b"}, cfg.HTTPConfig, sign, slog.New(slog.DiscardHandler), nil)
	got, err := b.Get(t.Context(), "key")
	require.NoError(t, err)
	require.Equal(t, "Bearer t0ken", string(got))
	require.NoError(t, objstore.Close(b))
	http.DefaultTransport.(*http.Transport).CloseIdleConnections() // those to the token server
}

// dialectServer returns a bucket of a store that responds with a function.
func dialectServer(t *testing.T, d provider, answer http.HandlerFunc) objstore.Bucket {
	t.Helper()
	server := httptest.NewServer(answer)
	plain := func(t http.RoundTripper) http.RoundTripper { return t }
	b := newHTTPBucket(objstore.StoreKind{Name: "cloud"}, "b", server.URL, d, defaultHTTPConfig(), plain, slog.New(slog.DiscardHandler), nil)
	t.Cleanup(func() {
		require.NoError(t, objstore.Close(b))
		server.Close()
	})
	return b
}

// The clock skew is determined from any response of the store, errors included.
func TestCloudClocks(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Date", time.Now().Add(time.Hour).UTC().Format(http.TimeFormat))
		w.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	plain := func(t http.RoundTripper) http.RoundTripper { return t }
	for _, d := range []provider{gcs{bucket: "b"}, azure{container: "b"}} {
		b := newHTTPBucket(objstore.StoreKind{Name: "cloud"}, "b", server.URL, d, defaultHTTPConfig(), plain, slog.New(slog.DiscardHandler), nil)
		_, ok := objstore.ClockSkew(b)
		require.False(t, ok)
		_, err := b.Get(t.Context(), "key")
		require.Error(t, err)
		off, ok := objstore.ClockSkew(objstoretest.NewMemory(), objstore.Prefixed(b, "p/"))
		require.True(t, ok)
		require.InDelta(t, -time.Hour, off, float64(time.Minute))
		require.NoError(t, objstore.Close(b))
	}
}

// A missing bucket does not count as a missing object, throttling is detected, and errors contain the store's message.
func TestHTTPRefusals(t *testing.T) {
	f := func(d provider, status int, header, body, want string) error {
		t.Helper()
		b := &httpBucket{provider: d}
		resp := &http.Response{StatusCode: status, Header: http.Header{}}
		resp.Header.Set("X-Ms-Error-Code", header)
		err := b.refused(resp, []byte(body))
		require.EqualError(t, err, want)
		return err
	}
	require.ErrorIs(t, f(gcs{}, 404, "", "No such object: b/k", "object not found"), objstore.ErrNotFound)
	f(gcs{}, 404, "", `{"error": {"message": "The specified bucket does not exist.", "errors": [{"reason": "notFound"}]}}`, "HTTP 404 notFound: The specified bucket does not exist.")
	require.True(t, throttled(f(gcs{}, 429, "", `{"error": {"message": "slow", "errors": [{"reason": "rateLimitExceeded"}]}}`, "HTTP 429 rateLimitExceeded: slow")))
	require.ErrorIs(t, f(azure{}, 404, "BlobNotFound", "", "object not found"), objstore.ErrNotFound)
	f(azure{}, 404, "ContainerNotFound", "\xef\xbb\xbf<Error><Message>It is gone.\nRequestId:1</Message></Error>", "HTTP 404 ContainerNotFound: It is gone.")
	require.True(t, objstore.IsTemporary(f(azure{}, 500, "InternalError", "", "HTTP 500 InternalError")))
}

func throttled(err error) bool {
	e, ok := errors.AsType[*objstore.RequestError](err)
	return ok && e.Throttled
}
