package client

import (
	"flag"
	"fmt"
	"slices"
	"strings"
)

// With returns a copy of the flags in which each setting, written NAME=VALUE, replaces the flag of that name. Its
// errors quote no value, because a value may be a secret.
func (f *Flags) With(settings ...string) (*Flags, error) {
	changed, set := &Flags{}, flag.NewFlagSet("", flag.ContinueOnError)
	changed.Register(set)
	*changed = *f
	changed.headers = slices.Clone(f.headers)

	for _, setting := range settings {
		name, value, ok := strings.Cut(strings.TrimLeft(setting, "-"), "=")
		if !ok || set.Lookup(name) == nil {
			return nil, fmt.Errorf("expected NAME=VALUE with the name of a connection flag, such as org-id=acme")
		}
		if set.Set(name, value) != nil {
			return nil, fmt.Errorf("the value of %s is invalid", name)
		}
	}
	return changed, nil
}

// WithDefaultTenant returns a client that sends tenant, unless a tenant is configured.
func (c *Client) WithDefaultTenant(tenant string) *Client {
	other := *c
	if other.cfg.Tenant == "" {
		other.cfg.Tenant = tenant
	}
	return &other
}
