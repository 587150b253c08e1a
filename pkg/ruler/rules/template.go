package rules

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	texttemplate "text/template"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/template"
)

// templateVariables is prepended to every template, as in Prometheus.
const templateVariables = "{{$labels := .Labels}}{{$externalLabels := .ExternalLabels}}{{$externalURL := .ExternalURL}}{{$value := .Value}}"

// IsTemplate reports whether the text of a label or an annotation has anything to expand.
func IsTemplate(text string) bool { return strings.Contains(text, "{{") }

// checkTemplate returns an error if text is not a valid template of an annotation.
func checkTemplate(alert, text string) error {
	return parseTemplate(alert, text, texttemplate.FuncMap{linesFunction: func(int) []Line { return nil }})
}

// checkLabelTemplate returns an error if text is not a valid template of a label.
func checkLabelTemplate(alert, text string) error {
	if err := checkTemplate(alert, text); err != nil || parseTemplate(alert, text, nil) == nil {
		return err
	}
	return errors.New("the template function lines is for annotations only: " +
		"in a label it would create a new alert at each evaluation")
}

func parseTemplate(alert, text string, funcs texttemplate.FuncMap) error {
	data := template.AlertTemplateData(nil, nil, "", promql.Sample{})
	expander := template.NewTemplateExpander(context.Background(), templateVariables+text, "__alert_"+alert, data, 0, nil, nil, nil)
	expander.Funcs(funcs)
	return expander.ParseTest()
}

// expander expands the templates of one alert.
type expander struct {
	name     string
	data     any
	now      model.Time
	query    template.QueryFunc
	external *url.URL
	lines    alertLines
	sample   Sample
	// withoutLines is filled by annotationsOf, for Alert.WithoutLines.
	withoutLines map[string]string
	// known is nil, except in a replay.
	known map[expansion]string
}

func newExpander(alert string, s Sample, opts *Options, ts time.Time, query QueryFunc) *expander {
	data := template.AlertTemplateData(s.Labels.Map(), opts.ExternalLabels.Map(), opts.ExternalURL.String(), promql.Sample{F: s.Value})
	return &expander{
		name: "__alert_" + alert, data: data, now: model.TimeFromUnixNano(ts.UnixNano()), external: opts.ExternalURL,
		sample: s, known: opts.expansions,
		query: func(ctx context.Context, text string, ts time.Time) (promql.Vector, error) {
			samples, err := query(ctx, text, ts)
			if !hasSamples(err) {
				return nil, errors.New(withoutValues(err))
			}
			vector := make(promql.Vector, len(samples))
			for i, s := range samples {
				vector[i] = promql.Sample{Metric: s.Labels, F: s.Value, T: s.Time}
			}
			return vector, nil
		},
	}
}

// expand returns the expanded text. If that fails, it returns the error, and a text with its message.
func (e *expander) expand(ctx context.Context, text string) (string, error) {
	if !IsTemplate(text) { // Most labels are plain, and a replay expands them at each step.
		return text, nil
	}
	key, isRepeatable := e.expansionOf(text)
	if out, ok := e.known[key]; ok {
		return out, nil
	}
	expander := template.NewTemplateExpander(ctx, metered(e.name, templateVariables+text), e.name, e.data, e.now, e.query, e.external, nil)
	expander.Funcs(new(templateMeter).funcs())
	expander.Funcs(e.lineFuncs(ctx))
	out, err := expander.Expand()
	if err != nil {
		out = fmt.Sprintf("<error expanding template: %s>", err)
	}
	if isRepeatable {
		e.known[key] = out
	}
	return out, err
}

// expandAll expands the values of a map into labels.
func (e *expander) expandAll(ctx context.Context, texts map[string]string, set func(name, value string)) error {
	var first error
	for name, text := range texts {
		out, err := e.expand(ctx, text)
		if err != nil && first == nil {
			first = err
		}
		set(name, out)
	}
	return first
}

func annotationsOf(ctx context.Context, e *expander, texts map[string]string) (labels.Labels, error) {
	b := labels.NewScratchBuilder(len(texts))
	e.lines.asked = false // A label may have run a log query.
	err := e.expandAll(ctx, texts, func(name, value string) {
		b.Add(name, value)
		if e.lines.asked {
			e.expandWithoutLines(ctx, name, texts[name])
		}
		e.lines.asked = false
	})
	b.Sort()
	return b.Labels(), err
}
