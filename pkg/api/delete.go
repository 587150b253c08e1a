package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"

	"logstore/internal/epoch"
	"logstore/internal/truncate"
	"logstore/pkg/analysis/search"
	"logstore/pkg/auth"
	"logstore/pkg/deletes"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/objstore/home"
)

// requestIDHeader has the ID of a new request, since the answer has no body.
const requestIDHeader = "X-Delete-Request-ID"

func (a *API) deleteRoutes() {
	if a.deps.Deletes == nil {
		return
	}
	const path = "/loki/api/v1/delete"
	create, preview := a.guardDeleteRequest(a.makeDelete), a.guardDeleteRequest(a.previewDelete)
	a.tenantRoute(path, auth.Manage, create, http.MethodPost, http.MethodPut)
	a.tenantRoute(path, auth.Read, forTenant(a.listDeletes), http.MethodGet)
	a.tenantRoute(path, auth.Manage, a.guardDeleteRequest(a.cancelDelete), http.MethodDelete)
	a.tenantRoute(pathDeletePreview, auth.Read, a.withDeadlines(preview), http.MethodGet)
	a.tenantRoute("/loki/api/v1/cache/generation_numbers", auth.Read, forTenant(a.generationNumbers), http.MethodGet)
	a.route("/compactor/ui/api/v1/deletes", auth.Admin, a.listAllDeletes, http.MethodGet)
	a.tenantRoute("/compactor/ui/api/v1/deletes", auth.Manage, create, http.MethodPost)
}

// guardDeleteRequest wraps the handlers that preview, create and cancel a delete request. It refuses a new request for
// all tenants, and logs who has made a change.
func (a *API) guardDeleteRequest(h func(http.ResponseWriter, *http.Request, string) error) handlerFunc {
	return forTenant(func(w http.ResponseWriter, r *http.Request, id string) error {
		if r.Method != http.MethodDelete {
			if err := a.checkNotAllTenants(r.Context()); err != nil {
				return err
			}
		}
		if err := h(w, r, id); err != nil || r.Method == http.MethodGet || auth.From(r.Context()) == nil {
			return err
		}
		a.deps.Logger.Info("delete requests changed by a user", auth.LogAttr(r.Context()), "tenant", id,
			"method", r.Method, "request", cmp.Or(w.Header().Get(requestIDHeader), r.URL.Query().Get("request_id")))
		return nil
	})
}

// deleteError maps the errors of delete requests to status codes.
func deleteError(r *http.Request, err error) error {
	switch {
	case errors.Is(err, deletes.ErrDisabled):
		return &statusError{status: http.StatusForbidden, text: err.Error()}
	case errors.Is(err, deletes.ErrNotFound):
		return &statusError{status: http.StatusNotFound, text: err.Error()}
	case errors.Is(err, home.ErrNotShared):
		return err
	case errors.Is(err, deletes.ErrInvalid), errors.Is(err, deletes.ErrStarted):
		return badRequest("%s", err)
	}
	return unreadRequests(r, err)
}

// unreadRequests is the error when the bucket cannot list the requests: a list of those in memory could be incomplete.
func unreadRequests(r *http.Request, err error) error {
	if clientGone(r, err) {
		return err
	}
	return &statusError{status: http.StatusServiceUnavailable, text: err.Error()}
}

// makeDelete creates a delete request. As in Loki its parameters are those of the query string alone.
func (a *API) makeDelete(w http.ResponseWriter, r *http.Request, id string) error {
	if err := a.deps.Deletes.Allowed(id); err != nil {
		return deleteError(r, err)
	}
	p, _, err := a.deleteParams(r.URL.Query())
	if err != nil {
		return err
	}
	request, err := a.deps.Deletes.Add(r.Context(), id, p)
	if err != nil {
		return deleteError(r, err)
	}
	w.Header().Set(requestIDHeader, request)
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// maxDeleteParts limits the number of parts into which max_interval splits a request.
const maxDeleteParts = 100_000

// deleteParams reads the parameters of a new request. The search is nil if the request has a query.
func (a *API) deleteParams(q url.Values) (deletes.Params, *search.Query, error) {
	p, err := a.deleteSpan(q)
	switch p.Query, p.IsSearch = q.Get("query"), q.Has("search"); {
	case p.IsSearch && len(q["search"])+len(q["query"]) > 1:
		return p, nil, badRequest("a delete request takes either one search or one query")
	case !p.IsSearch && p.Query == "":
		return p, nil, badRequest("query not set")
	case err != nil:
		return p, nil, err
	case !p.IsSearch:
		if _, err := syntax.ParseLog(p.Query); err != nil && !search.IsLogQL(p.Query) {
			return p, nil, badRequest("invalid query expression: %s\n%s", err, deletes.UseSearch)
		}
		return p, nil, nil
	}
	parsed, err := search.ParseForDeletion(q.Get("search"))
	if err != nil {
		return p, nil, badRequest("invalid search: %s", err)
	}
	p.Query = parsed.LogQL()
	if q.Get("end") != "" {
		p.End-- // A search does not find the lines at the end of its range, of which logs in whole seconds have many.
	}
	return p, parsed, nil
}

func (a *API) deleteSpan(q url.Values) (p deletes.Params, err error) {
	if q.Get("start") == "" {
		return p, badRequest("start time not set")
	}
	if p.Start, err = deleteTime(q.Get("start")); err != nil {
		return p, badRequest("invalid start time: %s", err)
	}
	if p.End, err = deleteEnd(q.Get("end"), a.deps.Now()); err != nil {
		return p, badRequest("invalid end time: %s", err)
	}
	if text := q.Get("max_interval"); text != "" {
		d, err := model.ParseDuration(truncate.Short(text))
		if err != nil {
			return p, badRequest("invalid max_interval: %s", err)
		}
		p.MaxInterval = time.Duration(d)
	}
	if most := time.Duration(p.End-p.Start) / maxDeleteParts; p.MaxInterval > 0 && p.MaxInterval < most {
		return p, badRequest("max_interval is too short for the time between start and end: it must be at least %s", most)
	}
	return p, nil
}

var (
	errDeleteTime  = errors.New("require unix seconds or RFC3339 format")
	errDeleteRange = errors.New("the time is out of range")
)

// deleteTime reads ten digits of seconds, or RFC 3339, to nanoseconds. Other numbers are rejected: in another unit
// than the user meant they would delete the wrong lines.
func deleteTime(text string) (int64, error) {
	const digits = 10
	var at time.Time
	if n, err := strconv.ParseInt(text, 10, 64); err == nil {
		if unit, ok := epoch.UnitOf(float64(n)); ok && unit.Length != time.Second {
			return 0, fmt.Errorf("%w: %d looks like %s", errDeleteTime, n, unit.Name)
		}
		if len(text) != digits || n < 0 {
			return 0, errDeleteTime
		}
		at = time.Unix(n, 0)
	} else if at, err = time.Parse(time.RFC3339Nano, text); err != nil {
		return 0, errDeleteTime
	}
	if at.Before(time.Unix(0, earliest)) || at.After(time.Unix(0, latest)) {
		return 0, errDeleteRange
	}
	return at.UnixNano(), nil
}

// deleteEnd reads the end of a new request. A client that counts whole seconds can say "now" only by the current
// second, and means the lines that it has just pushed, too. Every other end is exact.
func deleteEnd(text string, now time.Time) (int64, error) {
	if text == "" {
		return deletes.UpTo(now), nil
	}
	end, err := deleteTime(text)
	hasFraction := strings.ContainsAny(text, ".,")
	if err == nil && !hasFraction && end == now.Truncate(time.Second).UnixNano() {
		return deletes.UpTo(now), nil
	}
	return end, err
}

// deleteRequest is the JSON of a request. Times are seconds.
type deleteRequest struct {
	RequestID string      `json:"request_id"`
	StartTime json.Number `json:"start_time"`
	EndTime   json.Number `json:"end_time"`
	Query     string      `json:"query"`
	Status    string      `json:"status"`
	CreatedAt json.Number `json:"created_at"`
	UserID    string      `json:"user_id"`
	// HiddenLines is the number of lines that the request hides until it is applied; absent if it is applied, or if
	// counting takes too long.
	HiddenLines *int64 `json:"hidden_lines,omitempty"`
}

func shownRequest(r deletes.Request, tenant string) deleteRequest {
	seconds := func(nanos int64) json.Number { // A float64 has too few digits.
		text := big.NewRat(nanos, int64(time.Second)).FloatString(9)
		return json.Number(strings.TrimSuffix(strings.TrimRight(text, "0"), "."))
	}
	return deleteRequest{
		RequestID: r.ID, StartTime: seconds(r.First), EndTime: seconds(r.Last), Query: r.Query, Status: r.Status(),
		CreatedAt: seconds(r.Created * int64(time.Millisecond)), UserID: tenant,
	}
}

// listDeletes lists the tenant's requests, or those that overlap a time range.
func (a *API) listDeletes(w http.ResponseWriter, r *http.Request, id string) error {
	if err := a.deps.Deletes.Allowed(id); err != nil {
		return deleteError(r, err)
	}
	q := r.URL.Query()
	startText, endText := q.Get("start"), q.Get("end")
	ranged := startText != "" || endText != ""
	var start, end int64
	if ranged {
		if startText == "" || endText == "" {
			return badRequest("start and end must be set together")
		}
		var err error
		if start, err = deleteTime(startText); err != nil {
			return badRequest("invalid start time: %s", err)
		}
		if end, err = deleteTime(endText); err != nil {
			return badRequest("invalid end time: %s", err)
		}
	}
	if err := a.deps.Deletes.Refresh(r.Context()); err != nil {
		return unreadRequests(r, err)
	}
	out := []deleteRequest{}
	var waiting []deletes.Request
	for _, request := range a.deps.Deletes.Requests(id) {
		if !ranged || (request.First <= end && request.Last >= start) {
			out = append(out, shownRequest(request, ""))
			waiting = append(waiting, request)
		}
	}
	a.countHidden(r.Context(), out, waiting)
	return writeJSON(w, http.StatusOK, out)
}

const (
	// maxCounted is the number of the newest requests whose hidden lines are counted, maxCounting the time limit for
	// all of them.
	maxCounted  = 20
	maxCounting = 3 * time.Second
)

// countHidden sets HiddenLines of the newest requests that are not applied yet.
func (a *API) countHidden(ctx context.Context, shown []deleteRequest, requests []deletes.Request) {
	if a.deps.DeletedLines == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, maxCounting)
	defer cancel()
	for i, n := len(requests)-1, 0; i >= 0 && n < maxCounted && ctx.Err() == nil; i-- {
		if requests[i].Status() == deletes.Processed {
			continue
		}
		n++
		if lines, ok := a.deps.DeletedLines(ctx, requests[i]); ok {
			shown[i].HiddenLines = &lines
		}
	}
}

// listAllDeletes lists the requests of all tenants, for operators.
func (a *API) listAllDeletes(w http.ResponseWriter, r *http.Request) error {
	status := r.URL.Query().Get("status")
	if err := a.deps.Deletes.Refresh(r.Context()); err != nil {
		return unreadRequests(r, err)
	}
	out := []deleteRequest{}
	for _, request := range a.deps.Deletes.Requests("") {
		if status == "" || request.Status() == status {
			out = append(out, shownRequest(request, request.Tenant))
		}
	}
	return writeJSON(w, http.StatusOK, out)
}

// cancelDelete cancels one request. Without an ID it returns an error: Loki would then cancel all requests.
func (a *API) cancelDelete(w http.ResponseWriter, r *http.Request, id string) error {
	q := r.URL.Query()
	request := q.Get("request_id")
	if request == "" {
		return badRequest("request_id not set")
	}
	force := false
	if text := q.Get("force"); text != "" {
		var err error
		if force, err = strconv.ParseBool(text); err != nil {
			return badRequest("invalid force: %q is not a boolean", truncate.Short(text))
		}
	}
	if err := a.deps.Deletes.Cancel(r.Context(), id, request, force); err != nil {
		return deleteError(r, err)
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// generationNumbers returns the cache generation: when the tenant's delete requests changed last.
func (a *API) generationNumbers(w http.ResponseWriter, r *http.Request, id string) error {
	return writeJSON(w, http.StatusOK, a.deps.Deletes.Generation(id))
}

// compactorStatus returns the status of the last compaction, and whether this member is the leader.
func (a *API) compactorStatus(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, a.deps.Compactor())
}
