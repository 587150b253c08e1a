package api

import (
	"net/http"
	"slices"

	"logstore/pkg/auth"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model/tenant"
)

// featureReport tells the web page what it can offer to a user.
type featureReport struct {
	// Tenant has the tenants of the request, which may be the user's default. It is empty if the store has only one.
	Tenant string `json:"tenant,omitempty"`
	// Manage is true if the user has the scope manage in the tenants.
	Manage bool `json:"manage"`
	// Alertmanager is true if the alerts of the tenants are sent to an Alertmanager.
	Alertmanager bool `json:"alertmanager"`
	// AlertmanagerURL is the address of its web page. Only users who may manage the rules of a single tenant get it.
	AlertmanagerURL string `json:"alertmanager_url,omitempty"`
	// DeleteRequests is true if the routes of delete requests exist.
	DeleteRequests bool `json:"delete_requests"`
	// User is the name of the user. It is empty without built-in authentication.
	User string `json:"user,omitempty"`
	// Proxy is true if a trusted proxy has signed the user in.
	Proxy bool `json:"proxy,omitempty"`
	// Tenants are the tenants that such a user may read, where * stands for all.
	Tenants []string `json:"tenants,omitempty"`
	// Restricted is true if a label policy may hide streams of the tenants. The selectors are not reported, because
	// they can name what they hide.
	Restricted bool `json:"restricted"`
	// Admin is true if the routes for operators accept the request.
	Admin bool `json:"admin"`
	// WritableRules is true if the store has a ruler whose rules the API can change.
	WritableRules bool `json:"writable_rules"`
}

func (a *API) features(w http.ResponseWriter, r *http.Request) error {
	ids, err := tenant.IDs(r.Context())
	if err != nil {
		return err
	}
	user, policy := auth.From(r.Context()), labelpolicy.From(r.Context())
	hasAlertmanager := func(id string) bool { return a.deps.AlertmanagerURL != nil && a.deps.AlertmanagerURL(id) != "" }
	report := featureReport{
		Manage:         user == nil || user.MayIn(auth.Manage, ids),
		Alertmanager:   slices.ContainsFunc(ids, hasAlertmanager),
		DeleteRequests: a.deps.Deletes != nil,
		Restricted:     slices.ContainsFunc(ids, policy.Restricts),
		WritableRules:  a.deps.Ruler != nil && a.deps.Ruler.Writable() && !a.cfg.ReadOnly,
	}
	if managesRules := report.Manage && !report.Restricted && len(ids) == 1; managesRules && report.Alertmanager {
		report.AlertmanagerURL = a.deps.AlertmanagerURL(ids[0])
	}
	if user == nil || user.May(auth.Admin) {
		// The routes for operators have no tenant, and a user's selectors for reading do not apply to them.
		narrower, err := a.headerPolicy(r)
		report.Admin = err == nil && narrower == nil
	}
	if user != nil {
		report.User = user.Name
		report.Proxy = user.ViaProxy()
	}
	if a.cfg.AuthEnabled {
		if report.Proxy {
			report.Tenants = user.Tenants
		}
		if report.Tenant, err = tenant.Raw(r.Context()); err != nil {
			return err
		}
	}
	return writeJSON(w, http.StatusOK, report)
}
