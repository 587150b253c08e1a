package api

import (
	"net/http"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/querier"
)

// labelRequest reads the parameters of the label endpoints.
func (a *API) labelRequest(r *http.Request) (querier.LabelRequest, error) {
	in := a.params(r)
	req := querier.LabelRequest{Interval: in.interval(labelsSince)}
	if r.Form.Get("query") != "" {
		req.Matchers = in.selector()
	}
	return req, in.err
}

// withWarnings returns the request whose context collects warnings.
func withWarnings(r *http.Request) (*http.Request, *querier.Warnings) {
	ctx, warnings := querier.WithWarnings(r.Context())
	return r.WithContext(ctx), warnings
}

// writeNames answers with a list; "data" is absent when it is empty, as in Loki.
func writeNames(w http.ResponseWriter, names []string, warnings *querier.Warnings) error {
	type answer struct {
		Status   string   `json:"status"`
		Data     []string `json:"data,omitempty"`
		Warnings []string `json:"warnings,omitempty"`
	}
	return writeJSON(w, http.StatusOK, answer{Status: "success", Data: names, Warnings: warnings.List()})
}

// names answers with the result of list, encoded by write.
func names(list func(*http.Request) ([]string, error), write func(http.ResponseWriter, []string, *querier.Warnings) error) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		r, warnings := withWarnings(r)
		found, err := list(r)
		if err != nil {
			return err
		}
		return write(w, found, warnings)
	}
}

func (a *API) labelNames(r *http.Request) ([]string, error) {
	req, err := a.labelRequest(r)
	if err != nil {
		return nil, err
	}
	return a.deps.Querier.LabelNames(r.Context(), req)
}

func (a *API) labelValues(r *http.Request) ([]string, error) {
	req, err := a.labelRequest(r)
	if err != nil {
		return nil, err
	}
	return a.deps.Querier.LabelOrMetadataValues(r.Context(), r.PathValue("name"), req)
}

func (a *API) series(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	interval := in.seriesInterval()
	if in.err != nil {
		return in.err
	}
	selectors, err := seriesSelectors(append(r.Form["match[]"], r.Form["match"]...))
	if err != nil {
		return err
	}
	r, warnings := withWarnings(r)
	series, err := a.deps.Querier.Series(r.Context(), selectors, interval)
	if err != nil {
		return err
	}
	w.Header().Set("Content-Type", jsonType)
	e := &encoder{w: w, cpu: a.slotOf(r)}
	defer e.cpu.Release()
	e.raw(`{"status":"success","data":[`)
	for i := 0; i < len(series) && e.err == nil; i++ {
		e.comma(i)
		e.labels(series[i])
		e.flushIfFull()
	}
	e.raw(`]`)
	if list := warnings.List(); len(list) > 0 {
		e.raw(`,"warnings":`)
		e.strings(list)
	}
	e.raw(`}`)
	e.flush()
	return ignoreGone(e.err)
}

// seriesSelectors parses the match parameters: none, or a lone {}, means all series.
func seriesSelectors(texts []string) ([][]*labels.Matcher, error) {
	selectors := make([][]*labels.Matcher, 0, len(texts))
	var budget syntax.Budget
	for _, text := range texts {
		matchers, err := budget.ParseMatchers(text)
		if err != nil {
			return nil, err
		}
		if len(matchers) == 0 {
			if len(texts) > 1 {
				return nil, badRequest("0 matchers in group: %s", truncate.Short(text))
			}
			return nil, nil
		}
		if err := syntax.CheckSelective(text, matchers); err != nil {
			return nil, err
		}
		selectors = append(selectors, matchers)
	}
	return selectors, nil
}
