package ruler

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"logstore/internal/redact"
	"logstore/internal/truncate"
	"logstore/pkg/cluster"
	"logstore/pkg/model/tenant"
)

// Rules that a member cannot load are not evaluated, or only in an earlier version. The log, the metric
// logstore_ruler_bad_rules and the warnings of the API all report the errors of the member's last synchronisation.

const (
	// retryPeriod is how soon a store is read again after a failure, whatever the poll interval. It keeps a single
	// failed poll from lasting until the shipped alert fires.
	retryPeriod = time.Minute
	// maxLoadWarnings and maxLoadWarningBytes bound the warnings of one response. The log has all errors in full.
	maxLoadWarnings     = 3
	maxLoadWarningBytes = 500
)

// callLoadWarnings returns the load warnings of a member for the context's tenant.
var callLoadWarnings = cluster.Call[cluster.None, []string]{
	Name:     "ruler.load_warnings",
	Question: cluster.Nothing,
	Answer:   cluster.JSON[[]string](),
	Timeout:  deliveryTimeout,
}

// These stand for the tenant of an error that concerns a whole source, or a file that belongs to no tenant. Neither is
// a valid tenant ID.
const (
	allTenants = ""
	noTenant   = "/"
)

// loadError is the reason why rules were not loaded.
type loadError struct {
	error
	// tenant owns the rules, and is the only one that may see the error.
	tenant string
	// unreadable is set if the storage has failed, as opposed to the rules being invalid.
	unreadable bool
	// kept is set if unreadable rules were read before, and that version stays in force.
	kept bool
}

// Unwrap returns the reason.
func (e loadError) Unwrap() error { return e.error }

// asLoadError returns the loadError in an error of loaded.errs.
func asLoadError(err error) loadError {
	e := loadError{error: err}
	errors.As(err, &e)
	return e
}

// invalidRules assigns the errors of invalid rules to their tenant.
func invalidRules(id string, errs ...error) []error {
	var out []error
	for _, err := range errs {
		out = append(out, loadError{error: err, tenant: id})
	}
	return out
}

func isUnreadable(err error) bool { return asLoadError(err).unreadable }

// logMessage says what has happened to the rules.
func (e loadError) logMessage() string {
	switch {
	case !e.unreadable:
		return "invalid rules skipped"
	case e.kept:
		return "cannot read rules, keeping the last ones"
	}
	return "cannot read rules, not evaluating them"
}

// warning is the error for clients. It is one line, because it may become a comment in YAML.
func (e loadError) warning() string {
	what := "invalid rules are skipped"
	if e.unreadable {
		what = "rules cannot be read, so they are out of date or not evaluated"
	}
	reason := strings.Join(strings.Fields(redact.Places(e.Error())), " ")
	return what + ": " + truncate.Prefix(reason, maxLoadWarningBytes)
}

// ownLoadWarnings returns a warning for each error of the last synchronisation that concerns a tenant.
func (r *Ruler) ownLoadWarnings(id string) []string {
	r.mu.Lock()
	errs := r.loadErrs
	r.mu.Unlock()
	var warnings []string
	for _, err := range errs {
		switch e := asLoadError(err); e.tenant {
		case allTenants, id:
			warnings = append(warnings, e.warning())
		case noTenant: // The file may be any tenant's, so only the log names it.
			warnings = append(warnings, "a rule file is skipped, because it is not in the directory of a tenant: "+
				"the store's log names it")
		}
	}
	return warnings
}

// loadWarnings returns the load warnings of all members that answer. This member may evaluate no rules, or may be able
// to read what the owner of a group cannot.
func (m *Cluster) loadWarnings(ctx context.Context, id string) []string {
	warnings := m.ownLoadWarnings(id)
	ctx = tenant.Inject(ctx, id)
	for _, other := range callLoadWarnings.Ask(ctx, m.deps.Members, cluster.Backends, cluster.None{}) {
		warnings = append(warnings, other.Value...)
	}
	slices.Sort(warnings)
	warnings = slices.Compact(warnings)
	if more := len(warnings) - maxLoadWarnings; more > 0 {
		return append(warnings[:maxLoadWarnings], fmt.Sprintf("more errors of rules are in the store's log: %d", more))
	}
	return warnings
}

// serveLoadWarnings answers callLoadWarnings.
func (m *Cluster) serveLoadWarnings(ctx context.Context, _ cluster.None) ([]string, error) {
	id, err := tenant.ID(ctx)
	if err != nil {
		return nil, err
	}
	return m.ownLoadWarnings(id), nil
}
