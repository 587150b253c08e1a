package deploy

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/auth"
)

const (
	signInSite   = "https://127.0.0.1:8080"
	oauth2Proxy  = "http://127.0.0.1:4180"
	savedQueries = "/logstore/api/v1/saved_queries"
)

// browser keeps cookies and follows redirects. It also sends identity headers, which the proxies must replace.
type browser struct {
	*testing.T
	client *http.Client
	site   string
}

// visited is the end of a chain of redirects.
type visited struct {
	status  int
	uri     string
	body    string
	cookies []*http.Cookie
}

func newBrowser(t *testing.T, transport http.RoundTripper, site string) browser {
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	return browser{T: t, client: &http.Client{Transport: transport, Jar: jar, Timeout: time.Minute}, site: site}
}

func (b browser) visit(method, uri, body string) visited {
	b.Helper()
	req, err := http.NewRequestWithContext(b.Context(), method, b.site+uri, strings.NewReader(body))
	require.NoError(b, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Origin", b.site)
	for _, name := range []string{"Remote-", "X-Forwarded-", "X-Auth-Request-"} {
		req.Header.Set(name+"User", "ann")
		req.Header.Set(name+"Email", "ann")
		req.Header.Set(name+"Groups", "dev")
	}

	resp, err := b.client.Do(req)
	require.NoError(b, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(b, err)
	return visited{resp.StatusCode, resp.Request.URL.RequestURI(), string(text), resp.Cookies()}
}

func (b browser) get(uri string) visited { return b.visit(http.MethodGet, uri, "") }

// worksAs checks that the person can tail and save a query, and under which name.
func (b browser) worksAs(name string) {
	b.Helper()
	saved := b.visit(http.MethodPut, savedQueries, `{"name":"all","query":"{app=\"shop\"}"}`)
	require.Equal(b, http.StatusNoContent, saved.status, saved.body)
	require.Contains(b, b.get(savedQueries).body, `"`+name+`"`)

	options := &websocket.DialOptions{HTTPClient: b.client, HTTPHeader: http.Header{"Origin": {b.site}}}
	tail, _, err := websocket.Dial(b.Context(), b.site+"/loki/api/v1/tail?query=%7Ba%3D%22b%22%7D", options)
	require.NoError(b, err)
	require.NoError(b, tail.CloseNow())
}

// awaitRefresh requests a URI until the answer has cookies, and returns them.
func (b browser) awaitRefresh(uri string) (cookies []*http.Cookie) {
	require.Eventually(b, func() bool {
		cookies = b.get(uri).cookies
		return len(cookies) > 0
	}, time.Minute, 100*time.Millisecond)
	return cookies
}

func startStoreWithUsers(t *testing.T, users string) {
	dir := t.TempDir()
	harness.WriteFile(t, dir, "users.yaml", "users:\n"+users)
	harness.WriteFile(t, dir, "logstore.yaml", "auth_enabled: false\nlogstore: {auth: {file: users.yaml}}")
	store := harness.NewBareProcess(t, dir, "-config.file=logstore.yaml")
	store.URL = "http://127.0.0.1:3100"
	store.Start()
}

func startOAuth2Proxy(t *testing.T, provider *identityProvider, flags ...string) {
	serve(t, "oauth2-proxy", append(flags, "--provider=oidc", "--oidc-issuer-url="+provider.url, "--email-domain=*",
		"--client-id=logstore", "--client-secret=secret", "--cookie-secret="+strings.Repeat("s", 32))...)
	require.Eventually(t, func() bool {
		resp, err := http.Get(oauth2Proxy + "/ping")
		return err == nil && resp.Body.Close() == nil
	}, time.Minute, 50*time.Millisecond)
}

// startSignInRecipe starts the store and nginx of the recipe, with TLS. It returns a transport that trusts nginx.
func startSignInRecipe(t *testing.T) http.RoundTripper {
	const page = "docs/recipes.md"
	token := auth.NewToken()
	startStoreWithUsers(t, strings.Replace(blockWith(t, page, "user_header"), "HASH", auth.HashToken([]byte(token)), 1))

	// nginx borrows the certificate of httptest.
	lender := httptest.NewTLSServer(nil)
	defer lender.Close()
	key, err := x509.MarshalPKCS8PrivateKey(lender.TLS.Certificates[0].PrivateKey)
	require.NoError(t, err)
	file := harness.WriteFile(t, t.TempDir(), "tls.pem", string(append(
		pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: lender.Certificate().Raw}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)))

	listen := fmt.Sprintf("listen 8080 ssl; ssl_certificate %s; ssl_certificate_key %[1]s;", file)
	config := strings.NewReplacer("TOKEN", token, "listen 8080;", listen).Replace(blockWith(t, page, "auth_request"))
	testservers.StartNginx(t, "127.0.0.1:8080", config)
	return lender.Client().Transport
}

// TestRealSignIn follows the recipe for sign-in with nginx and oauth2-proxy.
func TestRealSignIn(t *testing.T) {
	if !beside(t, "nginx", "oauth2-proxy") {
		return
	}
	provider, transport := startIdentityProvider(t), startSignInRecipe(t)
	const link = "/ui/?a=1&b=x%20y"

	for cookies, tokenSize := range map[int]int64{1: 100, 2: 4000, 3: 7000} {
		t.Run(fmt.Sprintf("session of %d cookies", cookies), func(t *testing.T) {
			provider.tokenSize.Store(tokenSize)
			startOAuth2Proxy(t, provider, "--set-xauthrequest", "--skip-provider-button", "--cookie-refresh=1s")
			b := newBrowser(t, transport, signInSite)
			page := b.get(link)
			require.Equal(t, http.StatusOK, page.status)
			require.Equal(t, link, page.uri)

			// Errors must bring the new session, too: a provider may accept each refresh token only once.
			for _, uri := range []string{"/ui/", savedQueries, "/loki/api/v1/query?query=invalid"} {
				refreshed := b.awaitRefresh(uri)
				require.Len(t, refreshed, cookies)
				for _, c := range refreshed {
					require.True(t, c.Secure && c.HttpOnly && c.Path == "/", c.Raw)
					require.Equal(t, 1, strings.Count(c.Raw, "_oauth2_proxy"), "cookies are joined")
				}
				b.worksAs("bob@example.com")
			}
		})
	}

	t.Run("button and sign-out", func(t *testing.T) {
		startOAuth2Proxy(t, provider, "--set-xauthrequest")
		b := newBrowser(t, transport, signInSite)
		require.Contains(t, b.get("/").body, `action="/oauth2/start"`)
		require.Equal(t, http.StatusOK, b.get("/oauth2/start").status)
		b.worksAs("bob@example.com")

		require.Contains(t, b.get("/oauth2/sign_out").body, `action="/oauth2/start"`)
		require.Equal(t, http.StatusUnauthorized, b.get(savedQueries).status)
		require.Equal(t, http.StatusUnauthorized, b.visit(http.MethodPost, "/loki/api/v1/push", "{}").status)
	})

	hash, err := auth.HashPassword([]byte("secret"), 4)
	require.NoError(t, err)
	passwords := "--htpasswd-file=" + harness.WriteFile(t, t.TempDir(), "htpasswd", "carol:"+hash)
	const form = "rd=/ui/&username=carol&password=secret"

	t.Run("password form", func(t *testing.T) {
		startOAuth2Proxy(t, provider, "--set-xauthrequest", passwords, "--htpasswd-user-group=dev")
		b := newBrowser(t, transport, signInSite)
		require.Contains(t, b.get("/ui/").body, `name="password"`)
		require.Equal(t, http.StatusUnauthorized, b.visit(http.MethodPost, "/oauth2/sign_in", form+"x").status)
		require.Equal(t, "/ui/", b.visit(http.MethodPost, "/oauth2/sign_in", form).uri)
		b.worksAs("carol")
	})

	t.Run("person without groups", func(t *testing.T) {
		startOAuth2Proxy(t, provider, "--set-xauthrequest", passwords)
		page := newBrowser(t, transport, signInSite).visit(http.MethodPost, "/oauth2/sign_in", form)
		require.Equal(t, http.StatusForbidden, page.status)
		require.Contains(t, page.body, `signed in as "carol"`)
	})
}

// TestRealSignInWithoutNginx checks that oauth2-proxy replaces the headers that the manual offers for it.
func TestRealSignInWithoutNginx(t *testing.T) {
	if !beside(t, "oauth2-proxy") {
		return
	}
	require.Contains(t, projectFile(t, "docs/security.md"), "| `X-Forwarded-User` | `X-Forwarded-Groups` |")
	provider := startIdentityProvider(t)
	startStoreWithUsers(t, `- {name: developers, proxy_groups: [dev]}
proxy: {peers: [127.0.0.1], user_header: X-Forwarded-User, groups_header: X-Forwarded-Groups}`)

	for name, preferEmail := range map[string]string{"bob@example.com": "true", "108177263541": "false"} {
		t.Run(name, func(t *testing.T) {
			startOAuth2Proxy(t, provider, "--upstream=http://127.0.0.1:3100", "--cookie-secure=false",
				"--skip-provider-button", "--skip-auth-route=/labels$", "--prefer-email-to-user="+preferEmail)
			b := newBrowser(t, http.DefaultTransport, oauth2Proxy)
			require.Equal(t, http.StatusUnauthorized, b.get("/loki/api/v1/labels").status)
			require.Equal(t, http.StatusOK, b.get("/ui/").status)
			b.worksAs(name)
		})
	}
}
