package labelpolicy

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"logstore/internal/truncate"
	"logstore/pkg/model/tenant"
)

// Header is the HTTP header in which a gateway sends the policy of a request.
const Header = "X-Prom-Label-Policy"

// ParseHeader reads the values of Header. Each value is a list of TENANT:SELECTOR with commas between them, and each
// selector is URL-encoded. The selectors of one tenant are alternatives. Those of the tenant * apply to every tenant.
func ParseHeader(values []string) (*Policy, error) {
	var rules []rule
	for _, value := range values {
		for item := range strings.SplitSeq(value, ",") {
			id, selector, err := parseItem(strings.TrimSpace(item))
			if err != nil {
				return nil, fmt.Errorf("%w in the header %s: %q: %w", ErrInvalid, Header, truncate.Short(item), err)
			}
			i := slices.IndexFunc(rules, func(r rule) bool { return r.Tenant == id })
			if i < 0 {
				i, rules = len(rules), append(rules, rule{Tenant: id})
			}
			rules[i].Selectors = append(rules[i].Selectors, selector)
		}
	}
	return compile(rules)
}

func parseItem(item string) (id, selector string, err error) {
	id, encoded, ok := strings.Cut(item, ":")
	if !ok || !tenant.Valid(id) {
		return "", "", fmt.Errorf("write one tenant, a colon and a URL-encoded selector, such as %s",
			"acme:"+url.QueryEscape(`{env="dev"}`))
	}
	// Encoders of forms write + for a space, and escape both = and +. Encoders of paths escape neither.
	unescape := url.PathUnescape
	if strings.Contains(strings.ToUpper(encoded), "%3D") {
		unescape = url.QueryUnescape
	}
	selector, err = unescape(encoded)
	return id, selector, err
}
