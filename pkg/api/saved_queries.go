package api

import (
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"logstore/internal/truncate"
	"logstore/pkg/auth"
	"logstore/pkg/savedqueries"
)

func (a *API) savedQueryRoutes() {
	const path = "/logstore/api/v1/saved_queries"
	a.tenantRoute(path, auth.Read, a.withGzip(forTenant(a.listSavedQueries)), http.MethodGet)
	a.tenantRoute(path, auth.Manage, forTenant(a.saveQuery), http.MethodPut)
	a.tenantRoute(path, auth.Manage, forTenant(a.deleteSavedQuery), http.MethodDelete)
}

func (a *API) listSavedQueries(w http.ResponseWriter, r *http.Request, id string) error {
	queries, warnings, err := a.deps.SavedQueries.List(r.Context(), id)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, struct {
		Queries  []savedqueries.Query `json:"queries"`
		Warnings []string             `json:"warnings,omitempty"`
	}{queries, warnings})
}

func (a *API) saveQuery(w http.ResponseWriter, r *http.Request, id string) error {
	// JSON writes a byte with up to six, and the names of the fields need some room, too.
	maxBody := 6*int64(a.deps.SavedQueries.MaxSize()) + 1024
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBody))
	decoder.DisallowUnknownFields()
	var q savedqueries.Query
	if err := decoder.Decode(&q); err != nil {
		if tooLarge := new(http.MaxBytesError); errors.As(err, &tooLarge) {
			return badRequest("%s: the query is larger than logstore.saved_queries.max_size", savedqueries.ErrLimit)
		}
		return badRequest(`%s: expected JSON such as {"name":"…","query":"…"}: %s`,
			savedqueries.ErrInvalid, truncate.Short(err.Error()))
	}
	q.SavedAt, q.SavedBy = a.deps.Now().UTC().Truncate(time.Second), ""
	if user := auth.From(r.Context()); user != nil {
		q.SavedBy = user.Name
	}
	return answerSavedQuery(w, a.deps.SavedQueries.Save(r.Context(), id, &q))
}

// deleteSavedQuery takes the name from a parameter, because proxies change paths that have slashes or dots in a name.
func (a *API) deleteSavedQuery(w http.ResponseWriter, r *http.Request, id string) error {
	name := r.URL.Query().Get("name")
	if name == "" {
		return badRequest(`the "name" parameter is required: it specifies the saved query to delete`)
	}
	return answerSavedQuery(w, a.deps.SavedQueries.Delete(r.Context(), id, name))
}

// answerSavedQuery answers a change that has succeeded, or maps its error to a status code.
func answerSavedQuery(w http.ResponseWriter, err error) error {
	switch {
	case err == nil:
		w.WriteHeader(http.StatusNoContent)
	case errors.Is(err, savedqueries.ErrNotFound):
		return &statusError{status: http.StatusNotFound, text: err.Error()}
	case errors.Is(err, savedqueries.ErrInvalid), errors.Is(err, savedqueries.ErrLimit):
		return badRequest("%s", err)
	}
	return err
}
