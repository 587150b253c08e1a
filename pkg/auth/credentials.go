package auth

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"sync"

	"golang.org/x/crypto/bcrypt"
)

// credentialIndex finds users by their credentials. It is immutable except for checked: a reload builds a new one.
type credentialIndex struct {
	users map[string]*User
	// tokens and certs are keyed by secret hashes and by names.
	tokens map[tokenHash]*User
	certs  map[string]*User
	// proxy is nil unless a proxy signs people in.
	proxy *trustedProxy
	// key is the HMAC key for the keys of tokens and checked, so that the time of a look-up leaks nothing about them.
	key [32]byte
	// decoy is the hash that is compared if the user does not exist, so that the answer takes as long.
	decoy []byte

	mu sync.Mutex
	// checked caches whether a name and password are valid.
	checked map[tokenHash]bool
}

// maxChecked limits the size of checked.
const maxChecked = 4096

// newCredentialIndex builds the index. The error lists everything that is wrong with users.
func newCredentialIndex(file File) (*credentialIndex, error) {
	users := file.Users
	d := &credentialIndex{users: map[string]*User{}, tokens: map[tokenHash]*User{}, certs: map[string]*User{}, checked: map[tokenHash]bool{}}
	_, _ = rand.Read(d.key[:]) // never fails
	var errs []error
	cost := bcrypt.MinCost
	for i := range users {
		u := &users[i]
		if err := u.validate(); err != nil {
			errs = append(errs, fmt.Errorf("user %q: %w", u.Name, err))
			continue
		}
		if d.users[u.Name] != nil {
			errs = append(errs, fmt.Errorf("user %q is listed twice", u.Name))
		}
		d.users[u.Name] = u
		if c, err := bcrypt.Cost([]byte(u.PasswordHash)); err == nil {
			cost = max(cost, c)
		}
		errs = append(errs, d.index(u))
	}
	if len(users) == 0 {
		errs = append(errs, errors.New("there are no users, every request would be rejected"))
	}
	var err error
	d.proxy, err = newTrustedProxy(file)
	if err := errors.Join(append(errs, err)...); err != nil {
		return nil, err
	}
	d.decoy, err = bcrypt.GenerateFromPassword(d.key[:], cost)
	return d, err
}

// index adds the tokens and certificates of a user.
func (d *credentialIndex) index(u *User) error {
	var errs []error
	for _, h := range u.TokenHashes {
		sum, _ := hashOfToken(h)
		k := d.keyedHash(sum[:])
		if other := d.tokens[k]; other != nil {
			errs = append(errs, fmt.Errorf("user %q has the same token as user %q", u.Name, other.Name))
		}
		d.tokens[k] = u
	}
	for _, name := range u.Certificates {
		if other := d.certs[name]; other != nil {
			errs = append(errs, fmt.Errorf("user %q has the same certificate %q as user %q", u.Name, name, other.Name))
		}
		d.certs[name] = u
	}
	return errors.Join(errs...)
}

// keyedHash returns an HMAC with the key of this index.
func (d *credentialIndex) keyedHash(parts ...[]byte) (out tokenHash) {
	h := hmac.New(sha256.New, d.key[:])
	for _, p := range parts {
		h.Write(p)
		h.Write([]byte{0})
	}
	h.Sum(out[:0])
	return out
}

// byToken returns the user of a token, or nil.
func (d *credentialIndex) byToken(token string) *User {
	return d.byTokenHash(sha256.Sum256([]byte(token)))
}

func (d *credentialIndex) byTokenHash(sum tokenHash) *User { return d.tokens[d.keyedHash(sum[:])] }

// byCertificate returns the user of a verified certificate, or nil.
func (d *credentialIndex) byCertificate(c *x509.Certificate) *User {
	if len(d.certs) == 0 {
		return nil
	}
	names := []string{"CN=" + c.Subject.CommonName}
	for _, n := range c.DNSNames {
		names = append(names, "DNS:"+n)
	}
	for _, n := range c.URIs {
		names = append(names, "URI:"+n.String())
	}
	for _, n := range c.EmailAddresses {
		names = append(names, "EMAIL:"+n)
	}
	for _, n := range names {
		if u := d.certs[n]; u != nil {
			return u
		}
	}
	return nil
}

// byPassword returns the user of that name if the password is correct, else nil. sem limits concurrent checks; its error is
// returned.
func (d *credentialIndex) byPassword(ctx context.Context, name, password string, sem *semaphore) (*User, error) {
	u := d.users[name]
	if u != nil {
		if want, ok := hashOfToken(u.PasswordHash); ok {
			sum := sha256.Sum256([]byte(password))
			if subtle.ConstantTimeCompare(sum[:], want[:]) == 1 {
				return u, nil
			}
			return nil, nil
		}
	}
	k := d.keyedHash([]byte(name), []byte(password))
	good, known := d.remembered(k)
	if !known {
		if err := sem.enter(ctx); err != nil {
			return nil, err
		}
		defer sem.leave()
		// Another request may have checked the same password meanwhile.
		if good, known = d.remembered(k); !known {
			good = d.compare(u, password)
			sem.checks.Inc()
			d.remember(k, good)
		}
	}
	if !good {
		return nil, nil
	}
	return u, nil
}

func (d *credentialIndex) compare(u *User, password string) bool {
	hash := d.decoy
	if u != nil && u.PasswordHash != "" {
		hash = []byte(u.PasswordHash)
	}
	ok := bcrypt.CompareHashAndPassword(hash, []byte(password)) == nil
	return ok && u != nil && u.PasswordHash != ""
}

func (d *credentialIndex) remembered(k tokenHash) (good, known bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	good, known = d.checked[k]
	return good, known
}

// remember caches the result of a check. When the cache is full, invalid ones are evicted first: they may be brute-force
// attempts.
func (d *credentialIndex) remember(k tokenHash, good bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.checked) >= maxChecked {
		maps.DeleteFunc(d.checked, func(_ tokenHash, good bool) bool { return !good })
		if len(d.checked) >= maxChecked {
			clear(d.checked)
		}
	}
	d.checked[k] = good
}

// Check returns an error that lists everything that is wrong with a users file.
func Check(file File) error {
	_, err := newCredentialIndex(file)
	return err
}
