package comparetool

import (
	"cmp"
	"time"

	"github.com/prometheus/prometheus/promql/parser"

	"logstore/pkg/logql/syntax"
)

var promQL = parser.NewParser(parser.Options{EnableExperimentalFunctions: true})

// ruleOf returns the name and the expression of an object that is a rule of Loki or Prometheus.
func ruleOf(object map[string]any) (name string, expr any, ok bool) {
	if kind := textAt(object, "type"); kind == "alerting" || kind == "recording" { // the listing of /api/v1/rules
		return textAt(object, "name"), object["query"], object["query"] != nil
	}
	name = cmp.Or(textAt(object, "alert"), textAt(object, "record"))
	return name, object["expr"], name != "" && object["expr"] != nil
}

// addRule adds a rule unless it is meant for Prometheus, whose rules have the same form and often the same file.
func (c *collector) addRule(expr any, s scope) {
	q := query{source: s.source(), kind: ruleQuery, tenant: s.tenant}
	written := texts(expr)
	if len(written) != 1 {
		q.problem = "the expression is not a string: put it in quotes"
		c.add(q)
		return
	}

	q.text = written[0]
	if _, err := syntax.Parse(q.text); err != nil {
		if _, promErr := promQL.ParseExpr(q.text); promErr == nil {
			c.foreign++
			return
		}
		q.problem = err.Error()
	}
	c.add(q)
}

// isAlertQuery reports whether an object is one of the queries of an alert rule of Grafana.
func isAlertQuery(object map[string]any) bool {
	return object["model"] != nil && (object["datasourceUid"] != nil || object["datasourceUID"] != nil)
}

// relativeTime returns how long before an evaluation the time range of such a query begins ("from") or ends ("to").
func relativeTime(alertQuery map[string]any, bound string) time.Duration {
	value := at(alertQuery, "relativeTimeRange", bound)
	if seconds, ok := value.(float64); ok {
		return time.Duration(seconds * float64(time.Second))
	}
	d, _ := time.ParseDuration(textAt(value)) // Without a time range, the one of the comparison applies.
	return d
}
