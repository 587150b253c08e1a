package auth

import (
	"cmp"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// proxyTokenHeader carries the token of the proxy. Authorization is left to the clients behind the proxy.
	proxyTokenHeader = "X-Proxy-Token"
	// everybody in ProxyUsers matches every name.
	everybody = "*"
	// maxNameBytes limits a name, which is logged and stored with saved queries. Every e-mail address fits.
	maxNameBytes = 256
)

// Proxy describes a reverse proxy that signs people in, and names them in headers.
type Proxy struct {
	// Peers are the addresses or networks from which the proxy connects.
	Peers []string `loki:"peers,list"`
	// TokenHashes, if there are any, tell the proxy from other programs that have its address.
	TokenHashes []string `loki:"token_hashes,list,secret"`
	UserHeader  string   `loki:"user_header"`
	// GroupsHeader has no default, because clients could set a header that the proxy does not replace.
	GroupsHeader string `loki:"groups_header"`
	// GroupSeparator is a comma if it is empty.
	GroupSeparator string `loki:"group_separator"`
}

// trustedProxy is a validated Proxy. The nil trustedProxy names nobody.
type trustedProxy struct {
	Proxy
	peers  []netip.Prefix
	tokens []tokenHash
	// entries are those with ProxyUsers or ProxyGroups, in the order of the file.
	entries []*User
}

// newTrustedProxy returns the proxy of a file. The error lists everything that is wrong with the proxy.
func newTrustedProxy(file File) (*trustedProxy, error) {
	p := &trustedProxy{}
	for i := range file.Users {
		if u := &file.Users[i]; u.matchesPeople() {
			p.entries = append(p.entries, u)
		}
	}
	if file.Proxy == nil {
		if len(p.entries) > 0 {
			return nil, fmt.Errorf("user %q: proxy_users and proxy_groups require a proxy block in the users file",
				p.entries[0].Name)
		}
		return nil, nil
	}

	p.Proxy = *file.Proxy
	p.GroupSeparator = cmp.Or(p.GroupSeparator, ",")
	return p, errors.Join(slices.Concat(p.parseTrust(), p.checkHeaders(), p.checkEntries())...)
}

// parseTrust sets peers and tokens.
func (p *trustedProxy) parseTrust() (errs []error) {
	if len(p.Peers) == 0 {
		errs = append(errs, errors.New("proxy.peers is missing: list the addresses from which the proxy connects"))
	}
	for _, peer := range p.Peers {
		network, err := netip.ParsePrefix(peer)
		if addr, addrErr := netip.ParseAddr(peer); addrErr == nil {
			network, err = addr.Unmap().Prefix(addr.Unmap().BitLen())
		}
		switch {
		case err != nil:
			errs = append(errs, fmt.Errorf("proxy.peers: %q is not an IP address or a network like 10.0.0.0/24", peer))
		case network.Bits() == 0 && len(p.TokenHashes) == 0:
			errs = append(errs, fmt.Errorf("proxy.peers: with %s anybody could sign in under any name: "+
				"list the addresses of the proxy, or set proxy.token_hashes", peer))
		}
		p.peers = append(p.peers, network)
	}

	if p.TokenHashes != nil && len(p.TokenHashes) == 0 {
		errs = append(errs, errors.New("proxy.token_hashes is empty: list a hash, or omit the key"))
	}
	for i, hash := range p.TokenHashes {
		sum, ok := hashOfToken(hash)
		if !ok {
			errs = append(errs, fmt.Errorf("proxy.token_hashes[%d] is not a hash from logstore auth token", i))
		}
		p.tokens = append(p.tokens, sum)
	}
	return errs
}

func (p *trustedProxy) checkHeaders() (errs []error) {
	if !isIdentityHeader(p.UserHeader) {
		errs = append(errs, fmt.Errorf("invalid proxy.user_header %q: expected a name like Remote-User", p.UserHeader))
	}
	if h := p.GroupsHeader; h != "" && (!isIdentityHeader(h) || strings.EqualFold(h, p.UserHeader)) {
		errs = append(errs, fmt.Errorf("invalid proxy.groups_header %q: expected a name like Remote-Groups", h))
	}
	return errs
}

// isIdentityHeader reports whether a header can name people. Names are logged, so a header with secrets cannot.
func isIdentityHeader(name string) bool {
	return name != "" && strings.Trim(strings.ToLower(name), "abcdefghijklmnopqrstuvwxyz0123456789-_") == "" &&
		!slices.Contains([]string{"Authorization", "Cookie", proxyTokenHeader}, http.CanonicalHeaderKey(name))
}

func (p *trustedProxy) checkEntries() (errs []error) {
	if len(p.entries) == 0 {
		errs = append(errs, errors.New("proxy: nobody could sign in: set proxy_users or proxy_groups for at "+
			"least one user"))
	}
	for _, u := range p.entries {
		if len(u.ProxyGroups) > 0 && p.GroupsHeader == "" {
			errs = append(errs, fmt.Errorf("user %q: proxy_groups needs proxy.groups_header", u.Name))
		}
		for _, group := range u.ProxyGroups {
			if group == "" || group == everybody || strings.Contains(group, p.GroupSeparator) {
				errs = append(errs, fmt.Errorf("user %q: invalid group %q: expected an exact name without the "+
					`separator %q; proxy_users: ["*"] matches everybody`, u.Name, group, p.GroupSeparator))
			}
		}
	}
	return errs
}

// claimed reports whether a request has a name in the proxy's header, whoever has put the name there.
func (p *trustedProxy) claimed(r *http.Request) bool {
	return p != nil && slices.ContainsFunc(r.Header.Values(p.UserHeader), p.namesSomebody)
}

// verify returns nil if the proxy has sent the request. Only the peer of the connection counts, since anybody can
// write X-Forwarded-For.
func (p *trustedProxy) verify(r *http.Request) error {
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // No network contains an invalid address.
	addr := peer.Addr().Unmap().WithZone("")
	if !slices.ContainsFunc(p.peers, func(network netip.Prefix) bool { return network.Contains(addr) }) {
		return fmt.Errorf("%w: %s is only accepted from the addresses in proxy.peers", ErrBadCredentials, p.UserHeader)
	}

	sum := sha256.Sum256([]byte(r.Header.Get(proxyTokenHeader)))
	matches := func(want tokenHash) bool { return subtle.ConstantTimeCompare(sum[:], want[:]) == 1 }
	if len(p.tokens) > 0 && !slices.ContainsFunc(p.tokens, matches) {
		return fmt.Errorf("%w: %s is only accepted with a valid %s", ErrBadCredentials, p.UserHeader, proxyTokenHeader)
	}
	return nil
}

// vouches reports whether the proxy has sent the request, and names a person in it.
func (p *trustedProxy) vouches(r *http.Request) bool { return p.claimed(r) && p.verify(r) == nil }

// person returns the person of a request for which the proxy vouches. The error wraps ErrScope, and not
// ErrBadCredentials, because the browser must not ask for a password.
func (p *trustedProxy) person(r *http.Request) (*User, error) {
	for _, header := range []string{p.UserHeader, p.GroupsHeader} {
		if len(r.Header.Values(header)) > 1 {
			return nil, fmt.Errorf("%w: the header %s is repeated: the proxy must replace it", ErrScope, header)
		}
	}
	name := r.Header.Get(p.UserHeader)
	if len(name) > maxNameBytes || !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl) {
		return nil, fmt.Errorf("%w: invalid header %s: expected at most %d bytes of UTF-8 without control characters",
			ErrScope, p.UserHeader, maxNameBytes)
	}

	groups := map[string]bool{}
	for group := range strings.SplitSeq(r.Header.Get(p.GroupsHeader), p.GroupSeparator) {
		groups[strings.Trim(group, " \t")] = true
	}
	var entries []*User
	for _, u := range p.entries {
		if slices.Contains(u.ProxyUsers, name) || slices.Contains(u.ProxyUsers, everybody) ||
			slices.ContainsFunc(u.ProxyGroups, func(group string) bool { return groups[group] }) {
			entries = append(entries, u)
		}
	}
	if len(entries) == 0 {
		return nil, fmt.Errorf("%w: you are signed in as %q, but the users file has neither this name in proxy_users "+
			"nor one of your groups in proxy_groups: ask your administrator for access", ErrScope, name)
	}
	return newPerson(name, entries), nil
}
