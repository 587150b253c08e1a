package api

import (
	"errors"
	"net/http"

	"logstore/pkg/ruler/alertmanager"
)

// testAlert sends a test alert of a rule, and responds with the answer of each Alertmanager.
func (a *API) testAlert(w http.ResponseWriter, r *http.Request, id string) error {
	namespace, group := r.PathValue("namespace"), r.PathValue("group")
	alert, err := a.deps.Ruler.TestAlert(r.Context(), id, namespace, group, r.URL.Query().Get("rule"))
	if err != nil {
		return ruleError(err)
	}

	answers, err := a.deps.TryAlert(r.Context(), id, &alert)
	if errors.Is(err, alertmanager.ErrNotConfigured) || errors.Is(err, alertmanager.ErrDropped) {
		return &statusError{status: http.StatusConflict, text: err.Error()}
	}
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, map[string]any{"alertmanagers": answers})
}
