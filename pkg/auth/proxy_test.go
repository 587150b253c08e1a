package auth

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model/tenant"
)

const proxyPeer = "127.0.0.2:4000"

func proxyFile() *File {
	return &File{
		Proxy: &Proxy{Peers: []string{"127.0.0.2", "127.1.0.0/16", "::1"}, UserHeader: "user", GroupsHeader: "Groups"},
		Users: []User{
			{Name: "developers", ProxyGroups: []string{"dev"}, Tenants: []string{"a"}},
			{Name: "guests", ProxyUsers: []string{"bob"}, Tenants: []string{"b"}},
			{Name: "shipper", TokenHashes: []string{HashToken([]byte("token"))}, Tenants: []string{"a"}},
		},
	}
}

// authOf returns an Authenticator that takes what file holds at each reload.
func authOf(t testing.TB, file *File) *Authenticator {
	t.Helper()
	source := UserSource{
		Read:  func() ([]byte, error) { return []byte(NewToken()), nil },
		Parse: func([]byte) (File, error) { return *file, nil },
	}
	a, err := New(source, slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	require.NoError(t, err)
	return a
}

func requestFrom(peer string, headers ...string) *http.Request {
	return request(func(r *http.Request) {
		r.RemoteAddr = peer
		for pair := range slices.Chunk(headers, 2) {
			r.Header.Add(pair[0], pair[1])
		}
	})
}

func TestProxyHeaders(t *testing.T) {
	file := proxyFile()
	a := authOf(t, file)
	is := func(want, peer string, headers ...string) {
		t.Helper()
		u, err := a.Identify(requestFrom(peer, headers...))
		require.NoError(t, err)
		require.Equal(t, want, fmt.Sprint(u.Name, u.For(Read).Tenants))
	}
	refused := func(want error, peer string, headers ...string) {
		t.Helper()
		_, err := a.Identify(requestFrom(peer, headers...))
		require.ErrorIs(t, err, want)
	}

	for _, peer := range []string{proxyPeer, "127.1.2.3:1", "[::1]:1", "[::1%lo]:1", "[::ffff:127.0.0.2]:1"} {
		is("Zoë[a]", peer, "User", "Zoë", "Groups", "staff, dev,")
	}
	is("bob[a b]", proxyPeer, "User", "bob", "Groups", "dev")
	is("bob[b]", proxyPeer, "User", "bob", "Authorization", "Bearer of the identity provider")
	is("shipper[a]", proxyPeer, "User", "", "Authorization", "Bearer token")
	is("shipper[a]", "127.0.0.1:1", "User", "bob", "Authorization", "Bearer token")
	refused(ErrBadCredentials, "127.0.0.1:1", "User", "bob", "X-Forwarded-For", "127.0.0.2")
	refused(ErrBadCredentials, "@", "User", "bob")
	refused(ErrNoCredentials, proxyPeer, "Groups", "dev")
	refused(ErrScope, proxyPeer, "User", "", "User", "bob")
	refused(ErrScope, proxyPeer, "User", "bob", "Groups", "dev", "Groups", "dev")
	for _, name := range []string{"shipper", "developers", "dev", "Bob", "*", "bob,ann"} {
		refused(ErrScope, proxyPeer, "User", name, "Groups", "developers,Dev,bob,*,dev\u00a0")
	}
	for _, name := range []string{"a\tb", "\xff", strings.Repeat("n", maxNameBytes+1)} {
		refused(ErrScope, proxyPeer, "User", name, "Groups", "dev")
	}
	_, err := a.Identify(basic("developers", ""))
	require.ErrorIs(t, err, ErrBadCredentials)

	file.Proxy.TokenHashes = []string{HashToken([]byte("secret"))}
	file.Proxy.GroupSeparator = "|"
	file.Users[1].ProxyUsers = []string{everybody}
	require.NoError(t, a.Reload())
	is("ann[a b]", proxyPeer, "User", "ann", "Groups", "staff|dev", proxyTokenHeader, "secret")
	is("ann[b]", proxyPeer, "User", "ann", "Groups", "staff,dev", proxyTokenHeader, "secret")
	refused(ErrBadCredentials, proxyPeer, "User", "ann")
	refused(ErrBadCredentials, proxyPeer, "User", "ann", proxyTokenHeader, "token")
	refused(ErrBadCredentials, "127.0.0.1:1", "User", "ann", proxyTokenHeader, "secret")

	*file = File{Users: file.Users[2:]}
	require.NoError(t, a.Reload())
	refused(ErrNoCredentials, proxyPeer, "User", "bob", proxyTokenHeader, "secret")
}

func TestInvalidProxy(t *testing.T) {
	for want, change := range map[string]func(*File){
		"require a proxy block in the users file": func(f *File) { f.Proxy = nil },
		"proxy.peers is missing":                  func(f *File) { f.Proxy.Peers = nil },
		"not an IP address":                       func(f *File) { f.Proxy.Peers = []string{"localhost"} },
		"anybody could sign in":                   func(f *File) { f.Proxy.Peers = []string{"::/0"} },
		"token_hashes[0]":                         func(f *File) { f.Proxy.TokenHashes = []string{"plain"} },
		`user_header ""`:                          func(f *File) { f.Proxy.UserHeader = "" },
		`user_header "cookie"`:                    func(f *File) { f.Proxy.UserHeader = "cookie" },
		`groups_header "My Groups"`:               func(f *File) { f.Proxy.GroupsHeader = "My Groups" },
		`groups_header "User"`:                    func(f *File) { f.Proxy.GroupsHeader = "User" },
		"needs proxy.groups_header":               func(f *File) { f.Proxy.GroupsHeader = "" },
		"nobody could sign in":                    func(f *File) { f.Users = f.Users[2:] },
		`invalid group ""`:                        func(f *File) { f.Users[0].ProxyGroups = []string{""} },
		`invalid group "cn=a,o=b"`:                func(f *File) { f.Users[0].ProxyGroups = []string{"cn=a,o=b"} },
	} {
		file := proxyFile()
		change(file)
		require.ErrorContains(t, Check(*file), want)
	}
}

func TestPersonIsRevoked(t *testing.T) {
	f := func(want error, change func(*File)) {
		t.Helper()
		file := proxyFile()
		a := authOf(t, file)
		r := requestFrom(proxyPeer, "User", "bob", "Groups", "dev").WithContext(tenant.Inject(t.Context(), "a"))
		u, err := a.Identify(r)
		require.NoError(t, err)
		ctx, done := a.Watch(r, u, Read)
		defer done()

		*file = *proxyFile()
		change(file)
		require.NoError(t, a.Reload())
		require.ErrorIs(t, context.Cause(ctx), want)
	}
	f(nil, func(f *File) { f.Users[1].Selectors = []string{`{env="dev"}`} })
	f(ErrScope, func(f *File) { f.Users[0].Selectors = []string{`{env="dev"}`} })
	f(ErrTenant, func(f *File) { f.Users[0].Scopes = []Scope{Write} })
	f(ErrTenant, func(f *File) { f.Users[0].ProxyGroups = []string{"other"} })
	f(ErrBadCredentials, func(f *File) { f.Proxy.Peers = []string{"::1"} })
	f(ErrBadCredentials, func(f *File) { *f = File{Users: f.Users[2:]} })
}

// TestPersonHasWhatSomeEntryGrants compares people in random groups with the entries of these groups, one by one.
func TestPersonHasWhatSomeEntryGrants(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	allows := func(u *User, scope Scope, ids []string, id, env string) bool {
		policy, err := labelpolicy.New(u.SelectorsFor(scope, ids))
		require.NoError(t, err)
		return u.MayIn(scope, []string{id}) && policy.Allows(id, labels.FromStrings("env", env))
	}
	for range 3000 {
		entries := make([]*User, 1+random.IntN(4))
		for i := range entries {
			entries[i] = &User{
				Tenants:   [][]string{{"a.b"}, {"c"}, {"a-b", "c"}, {"*"}}[random.IntN(4)],
				Scopes:    [][]Scope{nil, {Read}, {Manage}, {Write}}[random.IntN(4)],
				Selectors: [][]string{nil, {`{env="dev"}`}, {`{env!="dev"}`, `{__tenant_id__="c"}`}}[random.IntN(3)],
			}
		}
		scope := []Scope{Read, Manage}[random.IntN(2)]
		id := []string{"a.b", "a-b", "c", "d"}[random.IntN(4)]
		env := []string{"dev", "prod"}[random.IntN(2)]

		want := slices.ContainsFunc(entries, func(entry *User) bool { return allows(entry, scope, nil, id, env) })
		for _, ids := range [][]string{nil, {id}, {id, "c"}, {id, tenant.Nobody}, {tenant.All}} {
			require.Equal(t, want, allows(newPerson("ann", entries), scope, ids, id, env), "%s in %v", id, ids)
		}
	}
}

func TestPlaceholderIsNoUser(t *testing.T) {
	file := proxyFile()
	file.Users[1].ProxyUsers = []string{everybody, "$listed"}
	a := authOf(t, file)

	for _, name := range []string{
		"{http.reverse_proxy.header.Remote-User}", "{http.auth.user.id}@example.com", "{user}", "{>Remote-User}",
		"$remote_user", "${USER}", "$(USER)", "%{REMOTE_USER}e", "(null)", "%[var(txn.user)]", "%REQ(x-user)%",
		"{{ .User }}", "<no value>", "<nil>",
	} {
		t.Run("placeholder "+name, func(t *testing.T) {
			_, err := a.Identify(requestFrom(proxyPeer, "User", name, "Groups", "dev"))
			require.ErrorIs(t, err, ErrNoCredentials)
			u, err := a.Identify(requestFrom(proxyPeer, "User", name, "Authorization", "Bearer token"))
			require.NoError(t, err)
			require.Equal(t, "shipper", u.Name)
		})
	}
	for _, name := range []string{
		"{abcdefab-1234-4abc-8abc-0123456789ab}", `CORP\host$`, "ann%ops@example.com", "Ann {ops}", "null", "$listed",
	} {
		t.Run("name "+name, func(t *testing.T) {
			u, err := a.Identify(requestFrom(proxyPeer, "User", name))
			require.NoError(t, err)
			require.Equal(t, name, u.Name)
		})
	}
}
