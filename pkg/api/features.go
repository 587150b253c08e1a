package api

import (
	"net/http"
	"slices"

	"logstore/pkg/auth"
	"logstore/pkg/model/tenant"
)

// featureReport tells the web page what it can offer to a user.
type featureReport struct {
	// Tenant has the tenants of the request, which may be the user's default. It is empty if the store has only one.
	Tenant string `json:"tenant,omitempty"`
	// Manage is true if the user may change rules and saved queries.
	Manage bool `json:"manage"`
	// Alertmanager is true if the alerts of the tenants are sent to an Alertmanager.
	Alertmanager bool `json:"alertmanager"`
	// DeleteRequests is true if the routes of delete requests exist.
	DeleteRequests bool `json:"delete_requests"`
}

func (a *API) features(w http.ResponseWriter, r *http.Request) error {
	ids, err := tenant.IDs(r.Context())
	if err != nil {
		return err
	}
	user := auth.From(r.Context())
	report := featureReport{
		Manage:         user == nil || user.May(auth.Manage),
		Alertmanager:   a.deps.HasAlertmanager != nil && slices.ContainsFunc(ids, a.deps.HasAlertmanager),
		DeleteRequests: a.deps.Deletes != nil,
	}
	if a.cfg.AuthEnabled {
		if report.Tenant, err = tenant.Raw(r.Context()); err != nil {
			return err
		}
	}
	return writeJSON(w, http.StatusOK, report)
}
