package deploy

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// identityProvider is an OpenID Connect provider that signs every visitor in as bob@example.com of the group dev.
type identityProvider struct {
	url string
	// tokenSize is the length of access tokens, which determines the size of sessions.
	tokenSize atomic.Int64
}

func startIdentityProvider(t *testing.T) *identityProvider {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	mux := http.NewServeMux()
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p := &identityProvider{url: server.URL}

	type object = map[string]any
	answer := func(path string, body func() object) {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			assert.NoError(t, json.NewEncoder(w).Encode(body()))
		})
	}
	answer("/.well-known/openid-configuration", func() object {
		return object{
			"issuer":                 p.url,
			"authorization_endpoint": p.url + "/authorize",
			"token_endpoint":         p.url + "/token",
			"jwks_uri":               p.url + "/keys",
		}
	})
	answer("/keys", func() object {
		modulus := base64.RawURLEncoding.EncodeToString(key.N.Bytes())
		return object{"keys": []object{{"kty": "RSA", "e": "AQAB", "n": modulus}}}
	})
	answer("/token", func() object {
		id, err := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.MapClaims{
			"iss":    p.url,
			"aud":    "logstore",
			"exp":    time.Now().Add(time.Hour).Unix(),
			"sub":    "108177263541",
			"email":  "bob@example.com",
			"groups": []string{"staff", "dev"},
		}).SignedString(key)
		assert.NoError(t, err)
		// The token is random, since oauth2-proxy compresses sessions.
		access := rand.Text()
		for int64(len(access)) < p.tokenSize.Load() {
			access += rand.Text()
		}
		return object{"id_token": id, "access_token": access, "refresh_token": rand.Text(), "expires_in": 3600}
	})
	mux.HandleFunc("/authorize", func(w http.ResponseWriter, r *http.Request) {
		grant := url.Values{"code": {"granted"}, "state": {r.FormValue("state")}}
		http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+grant.Encode(), http.StatusFound)
	})
	return p
}
