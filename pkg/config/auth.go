package config

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"time"

	"logstore/pkg/auth"
	"logstore/pkg/model/tenant"
)

// Auth is `logstore.auth`: the built-in authentication.
type Auth struct {
	// File is the users file; empty: there is no authentication, and X-Scope-OrgID is trusted.
	File string `loki:"file"`
	// ReloadPeriod is how often the file is read again. SIGHUP triggers a reload at once.
	ReloadPeriod time.Duration `loki:"reload_period,positive" default:"10s"`
	// OpenMetrics allows requests to /metrics without credentials, although its labels have the IDs of all tenants.
	OpenMetrics bool `loki:"open_metrics"`
	// ClusterSecret authenticates members to each other in every call; empty: none is required. It is only as secret as the
	// connection: use it with TLS.
	ClusterSecret string `loki:"cluster_secret,secret"`
	// OldClusterSecret is the previous secret. During a rotation it is sent and accepted, too.
	OldClusterSecret string `loki:"old_cluster_secret,secret"`
}

// Users returns the source of the users. If auth_enabled is false, users without a tenant belong to the default tenant.
func (c *Config) Users() auth.UserSource {
	file := c.Logstore.Auth.File
	return auth.UserSource{
		Name: file, Period: c.Logstore.Auth.ReloadPeriod,
		Read:  func() ([]byte, error) { return os.ReadFile(file) },
		Parse: func(text []byte) (auth.File, error) { return parseUsers(file, text, !c.AuthEnabled) },
	}
}

// CheckUsers validates the users file, if there is one.
func (c *Config) CheckUsers() error {
	if c.Logstore.Auth.File == "" {
		return nil
	}
	s := c.Users()
	text, err := s.Read()
	if os.IsNotExist(err) && !filepath.IsAbs(s.Name) {
		err = fmt.Errorf("%w (the path is relative to the working directory, not to the configuration file)", err)
	}
	if err == nil {
		var users auth.File
		if users, err = s.Parse(text); err == nil {
			err = auth.Check(users)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot use logstore.auth.file: %w", err)
	}
	return nil
}

func parseUsers(file string, text []byte, single bool) (auth.File, error) {
	d := newDecoder(file)
	var out auth.File
	d.document(text, reflect.ValueOf(&out).Elem(), nil)
	if len(d.errs) > 0 {
		return auth.File{}, d.errs.Sorted()
	}
	for i := range out.Users {
		u := &out.Users[i]
		if _, set := d.set[fmt.Sprintf("users[%d].scopes", i)]; set && u.Scopes == nil {
			u.Scopes = []auth.Scope{} // the key has no value, which is invalid
		}
		if _, set := d.set[fmt.Sprintf("users[%d].selectors", i)]; set && u.Selectors == nil {
			u.Selectors = []string{}
		}
		if single && len(u.Tenants) == 0 {
			u.Tenants = []string{tenant.Default}
		}
	}
	if _, set := d.set["proxy.token_hashes"]; set && out.Proxy.TokenHashes == nil {
		out.Proxy.TokenHashes = []string{}
	}
	return out, nil
}

// authWarnings warns about access that the authentication of the HTTP API does not protect.
func (c *Config) authWarnings(warn func(format string, args ...any)) {
	s, a := &c.Server, &c.Logstore.Auth
	if a.File == "" {
		return
	}
	if !s.HTTPTLSConfig.Enabled() {
		warn("logstore.auth without server.http_tls_config: passwords and tokens can be read on the network unless a " +
			"proxy in front of the store terminates TLS")
	}
}
