package api

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"logstore/internal/membudget"
	"logstore/internal/truncate"
	"logstore/pkg/auth"
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/rules"
)

func (a *API) ruleRoutes() {
	if a.deps.Ruler == nil {
		return
	}
	for _, path := range []string{"/loki/api/v1/rules", "/api/prom/rules", "/api/v1/rules"} {
		a.tenantRoute(path, auth.Read, forTenant(a.listRules), http.MethodGet)
		a.tenantRoute(path+"/{namespace}", auth.Read, forTenant(a.listRules), http.MethodGet)
		a.tenantRoute(path+"/{namespace}/{group}", auth.Read, forTenant(a.getRuleGroup), http.MethodGet)
		a.tenantRoute(path+"/{namespace}", auth.Manage, forTenant(a.setRuleGroup), http.MethodPost)
		a.tenantRoute(path+"/{namespace}/{group}", auth.Manage, forTenant(a.deleteRuleGroup), http.MethodDelete)
		a.tenantRoute(path+"/{namespace}", auth.Manage, forTenant(a.deleteRuleNamespace), http.MethodDelete)
	}
	// Single rules are served under Loki's path, so that a gateway routes and guards them as it does whole groups.
	a.tenantRoute("/loki/api/v1/rules/{namespace}", auth.Manage, forTenant(a.changeRule), http.MethodPatch)
	a.tenantRoute("/loki/api/v1/rules/{namespace}/{group}/test", auth.Manage, forTenant(a.testAlert), http.MethodPost)
	a.tenantRoute("/prometheus/api/v1/rules", auth.Read, a.withForm(a.ruleStatus), http.MethodGet)
	a.tenantRoute("/prometheus/api/v1/alerts", auth.Read, a.withForm(a.alertStatus), http.MethodGet)
}

// ruleError maps the errors of the ruler to status codes.
func ruleError(err error) error {
	status := 0
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ruler.ErrNoGroups), errors.Is(err, ruler.ErrGroupNotFound), errors.Is(err, ruler.ErrNamespaceNotFound):
		status = http.StatusNotFound
	case errors.Is(err, ruler.ErrInvalid):
		status = http.StatusBadRequest
	case errors.Is(err, ruler.ErrNotShared), errors.Is(err, ruler.ErrConflict):
		status = http.StatusConflict
	case errors.Is(err, ruler.ErrNoRuler):
		status = http.StatusServiceUnavailable
	case errors.Is(err, ruler.ErrReadOnly):
		status = http.StatusInternalServerError // as in Loki; clients match the text
	default:
		return err
	}
	return &statusError{status: status, text: err.Error()}
}

func (a *API) listRules(w http.ResponseWriter, r *http.Request, id string) error {
	if r.URL.Query().Get("format") == "json" {
		return a.listSingleRules(w, r, id)
	}
	var want map[string]string
	if text := r.URL.Query().Get("labels"); text != "" {
		want = map[string]string{}
		for pair := range strings.SplitSeq(text, ",") {
			name, value, ok := strings.Cut(strings.TrimSpace(pair), ":")
			if !ok || name == "" {
				return badRequest("invalid labels parameter %q: expected name:value,name:value", truncate.Short(text))
			}
			want[name] = value
		}
	}
	groups, err := a.deps.Ruler.Groups(r.Context(), id, r.PathValue("namespace"), want)
	warnings := a.deps.Ruler.RuleWarnings(r.Context(), id)
	if err != nil {
		return withRuleWarnings(ruleError(err), warnings)
	}
	var comments []string
	marksFiles := r.URL.Query().Has(rules.MarkFiles)
	for _, namespace := range slices.Sorted(maps.Keys(groups)) {
		for _, g := range groups[namespace] {
			if g.InFile && marksFiles {
				comments = append(comments, rules.FileComment(namespace, g.Name))
			} else if g.IsUnread && marksFiles {
				comments = append(comments, rules.UnreadComment(namespace, g.Name))
			}
		}
	}
	return writeRules(w, groups, append(warnings, a.deps.Ruler.DeliveryWarnings(r.Context(), id)...), comments...)
}

func (a *API) getRuleGroup(w http.ResponseWriter, r *http.Request, id string) error {
	g, err := a.deps.Ruler.Group(r.Context(), id, r.PathValue("namespace"), r.PathValue("group"))
	warnings := a.deps.Ruler.RuleWarnings(r.Context(), id)
	if err != nil {
		return withRuleWarnings(ruleError(err), warnings)
	}
	return writeRules(w, g, append(warnings, a.deps.Ruler.DeliveryWarnings(r.Context(), id)...))
}

// takeDecoding takes the memory for decoding a rule group. An ordinary group needs none, so that it can be saved while
// queries hold the budget. The estimate is that of the worst text: for the largest group that the quota admits, it is
// almost three times what a request may take. Such a request takes all it may, and only a larger one is refused.
func takeDecoding(r *http.Request, text []byte) error {
	const free, overestimate = 1 << 20, 3
	memory, bytes := membudget.Of(r.Context()), rules.DecodingBytes(text)-free
	if bytes/overestimate <= memory.Limit() {
		bytes = min(bytes, memory.Limit()-memory.Held())
	}
	return memory.Take(bytes)
}

// readGroup returns the body of a request that changes a rule group, and takes the memory for decoding it.
func readGroup(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	limited := http.MaxBytesReader(w, r.Body, rules.MaxGroupSize)
	body, err := io.ReadAll(&countedForm{ReadCloser: limited, memory: membudget.Of(r.Context()), free: freeFormBytes})
	if err == nil {
		err = takeDecoding(r, body)
	}
	switch {
	case errors.As(err, new(*http.MaxBytesError)):
		return nil, &statusError{status: http.StatusRequestEntityTooLarge, text: "the rule group is larger than 10 MiB"}
	case errors.Is(err, membudget.ErrTooLarge):
		return nil, &statusError{status: http.StatusRequestEntityTooLarge,
			text: "the rule group needs too much memory to be parsed: split it, or give the process more memory"}
	case err != nil && !errors.Is(err, membudget.ErrFull):
		return nil, badRequest("unable to read rule group: %v", err)
	}
	return body, err
}

func (a *API) setRuleGroup(w http.ResponseWriter, r *http.Request, id string) error {
	body, err := readGroup(w, r)
	if err := cmp.Or(err, a.checkNotAllTenants(r.Context())); err != nil {
		return err
	}
	return a.accepted(w, a.deps.Ruler.SetGroup(r.Context(), id, r.PathValue("namespace"), body))
}

func (a *API) deleteRuleGroup(w http.ResponseWriter, r *http.Request, id string) error {
	return a.accepted(w, a.deps.Ruler.DeleteGroup(r.Context(), id, r.PathValue("namespace"), r.PathValue("group")))
}

func (a *API) deleteRuleNamespace(w http.ResponseWriter, r *http.Request, id string) error {
	return a.accepted(w, a.deps.Ruler.DeleteNamespace(r.Context(), id, r.PathValue("namespace")))
}

// accepted answers a request that changed rules.
func (a *API) accepted(w http.ResponseWriter, err error) error {
	if err != nil {
		return ruleError(err)
	}
	return writeJSON(w, http.StatusAccepted, envelope{Status: "success"})
}

// withRuleWarnings adds warnings to the text of an error: what was not found may be on an unreachable member.
func withRuleWarnings(err error, warnings []string) error {
	if refused := (*statusError)(nil); errors.As(err, &refused) && len(warnings) > 0 {
		return &statusError{status: refused.status, text: refused.text + "; " + strings.Join(warnings, "; ")}
	}
	return err
}

// writeRules answers with YAML. Warnings are comments before it, and other comments follow it.
func writeRules(w http.ResponseWriter, v any, warnings []string, comments ...string) error {
	text, err := rules.Marshal(v)
	if err != nil {
		return err
	}
	for _, warning := range warnings {
		text = append([]byte(rules.WarningComment+warning+"\n"), text...)
	}
	text = append(text, strings.Join(comments, "")...)
	w.Header().Set("Content-Type", "application/yaml")
	_, err = w.Write(text)
	return ignoreGone(err)
}
