package api

import (
	"bytes"
	"encoding/json"
	"net/http"
	"slices"

	"logstore/internal/truncate"
	"logstore/pkg/ruler"
)

// listSingleRules answers with the rules as they are written, in the form that changeRule takes.
func (a *API) listSingleRules(w http.ResponseWriter, r *http.Request, id string) error {
	listed, err := a.deps.Ruler.Rules(r.Context(), id)
	if err != nil {
		return err
	}
	if namespace := r.PathValue("namespace"); namespace != "" {
		listed = slices.DeleteFunc(listed, func(rule ruler.ListedRule) bool { return rule.Namespace != namespace })
	}
	return writeJSON(w, http.StatusOK, map[string]any{"rules": listed})
}

func (a *API) changeRule(w http.ResponseWriter, r *http.Request, id string) error {
	body, err := readGroup(w, r)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	var change ruler.RuleChange
	if err := decoder.Decode(&change); err != nil {
		return badRequest(`expected JSON such as {"group":"…","old":{…},"new":{"alert":"…","expr":"…"}}: %s`,
			truncate.Short(err.Error()))
	}
	if change.New != nil {
		if err := a.checkNotAllTenants(r.Context()); err != nil {
			return err
		}
	}
	return a.accepted(w, a.deps.Ruler.ChangeRule(r.Context(), id, r.PathValue("namespace"), change))
}
