package api

import (
	"cmp"
	"net/http"
	"strconv"

	"logstore/pkg/analysis/detected"
	"logstore/pkg/logql/engine"
	"logstore/pkg/querier"
)

// defaultFieldLimit is how many fields, or values of one, are returned.
const defaultFieldLimit = 1000

func (a *API) detector() detected.Finder {
	return detected.Finder{Querier: a.deps.Querier, Memory: a.deps.Memory}
}

// fieldParams reads the parameters of the field endpoints: a log query over the newest line_limit lines. A request
// that does not choose this limit gets the catalogue of the whole time range as well, unless it says otherwise.
func (a *API) fieldParams(r *http.Request) (p engine.LogRequest, limit int, opts detected.Options, err error) {
	in := a.params(r)
	p.Text = r.Form.Get("query")
	p.Start, p.End = in.bounds(defaultSince)
	p.Limit = in.limit("line_limit", defaultLimit)
	opts.Catalogue = r.Form.Get("line_limit") == ""
	if value := r.Form.Get("catalogue"); value != "" {
		if opts.Catalogue, err = strconv.ParseBool(value); err != nil {
			in.fail(badRequest("catalogue must be true or false"))
		}
	}
	limit = in.limit("limit", in.int("field_limit", defaultFieldLimit))
	p.Step, p.Expr = in.step(p.Start, p.End), in.query().Expr
	if in.err != nil {
		return p, 0, opts, in.err
	}
	if opts.Arrays, err = strconv.ParseBool(cmp.Or(r.Form.Get("arrays"), "false")); err != nil {
		return p, 0, opts, badRequest("arrays must be true or false")
	}
	if opts.AsSearch, err = strconv.ParseBool(cmp.Or(r.Form.Get("as_search"), "false")); err != nil {
		return p, 0, opts, badRequest("as_search must be true or false")
	}
	return p, limit, opts, nil
}

func (a *API) detectedFields(w http.ResponseWriter, r *http.Request) error {
	p, limit, opts, err := a.fieldParams(r)
	if err != nil {
		return err
	}
	r, warnings := withWarnings(r)
	fields, err := a.detector().Fields(r.Context(), p, limit, opts)
	if err != nil {
		return err
	}
	return writeFields(w, fieldAnswer{Fields: fields}, len(fields), limit, warnings)
}

func (a *API) detectedFieldValues(w http.ResponseWriter, r *http.Request) error {
	p, limit, opts, err := a.fieldParams(r)
	if err != nil {
		return err
	}
	r, warnings := withWarnings(r)
	values, err := a.detector().FieldValues(r.Context(), p, r.PathValue("name"), limit, opts)
	if err != nil {
		return err
	}
	return writeFields(w, fieldAnswer{Values: values}, len(values), limit, warnings)
}

// fieldAnswer is the JSON of fields, or of the values of one.
type fieldAnswer struct {
	Fields   []detected.Field `json:"fields,omitempty"`
	Values   []string         `json:"values,omitempty"`
	Limit    int              `json:"limit,omitempty"`
	Warnings []string         `json:"warnings,omitempty"`
}

// writeFields answers with n fields or values. Without any there is no limit either, as in Loki.
func writeFields(w http.ResponseWriter, answer fieldAnswer, n, limit int, warnings *querier.Warnings) error {
	if n > 0 {
		answer.Limit = limit
	}
	answer.Warnings = warnings.List()
	return writeJSON(w, http.StatusOK, answer)
}

func (a *API) detectedLabels(w http.ResponseWriter, r *http.Request) error {
	req, err := a.labelRequest(r)
	if err != nil {
		return err
	}
	r, warnings := withWarnings(r)
	found, err := a.detector().Labels(r.Context(), req)
	if err != nil {
		return err
	}
	type answer struct {
		DetectedLabels []detected.Label `json:"detectedLabels,omitempty"`

		Warnings []string `json:"warnings,omitempty"`
	}
	return writeJSON(w, http.StatusOK, answer{DetectedLabels: found, Warnings: warnings.List()})
}
