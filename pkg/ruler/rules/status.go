package rules

import (
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/prometheus/model/labels"
)

// GroupStatus is a group with the results of its last evaluation, in the JSON of Prometheus' API. Members exchange it in
// this form, too.
type GroupStatus struct {
	Name           string       `json:"name"`
	File           string       `json:"file"`  // the namespace
	Rules          []RuleStatus `json:"rules"` // in the group's order
	Interval       float64      `json:"interval"`
	Limit          int          `json:"limit"`
	LastEvaluation time.Time    `json:"lastEvaluation"`
	EvaluationTime float64      `json:"evaluationTime"` // seconds
	// Undelivered is not in Prometheus' API. It is set if the member that evaluates the group cannot deliver alerts.
	Undelivered *Undelivered `json:"undelivered,omitempty"`
}

// Undelivered says why alerts do not reach an Alertmanager.
type Undelivered struct {
	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
	// Working is the number of other Alertmanagers that do get the alerts.
	Working int `json:"working"`
}

// Types of a RuleStatus.
const (
	TypeAlerting  = "alerting"
	TypeRecording = "recording"
)

// RuleStatus is a rule with the result of its last evaluation. The pointers are nil for recording rules.
type RuleStatus struct {
	State          string            `json:"state,omitempty"`
	Name           string            `json:"name"`
	Query          string            `json:"query"`
	Duration       *float64          `json:"duration,omitempty"`
	KeepFiringFor  float64           `json:"keepFiringFor,omitempty"`
	Labels         map[string]string `json:"labels"`
	Annotations    map[string]string `json:"annotations,omitzero"`
	Alerts         *[]AlertStatus    `json:"alerts,omitempty"`
	Health         string            `json:"health"` // unknown, ok, err
	LastError      string            `json:"lastError"`
	Type           string            `json:"type"`
	LastEvaluation time.Time         `json:"lastEvaluation"`
	EvaluationTime float64           `json:"evaluationTime"`
	// History and Warning are not in Prometheus' API. History has the latest incidents, the newest first.
	History []Incident `json:"history,omitempty"`
	Warning string     `json:"warning,omitempty"`
	// Incomplete is set if the rule has fired for a result of which LastError says what it lacks. It is not sent.
	Incomplete bool `json:"-"`
}

// AlertStatus is a pending or firing alert.
type AlertStatus struct {
	Labels          labels.Labels `json:"labels"`
	Annotations     labels.Labels `json:"annotations"`
	State           string        `json:"state"`
	ActiveAt        time.Time     `json:"activeAt"`
	KeepFiringSince time.Time     `json:"keepFiringSince,omitzero"`
	Value           string        `json:"value"`
	// Link is not in Prometheus' API.
	Link Link `json:"link,omitzero"`
}

// Status returns the status of the group, which belongs to a namespace.
func (e *Evaluator) Status(namespace string) GroupStatus {
	offset := e.offset()
	e.mu.Lock()
	defer e.mu.Unlock()
	out := GroupStatus{
		Name: e.group.Name, File: namespace, Interval: e.interval.Seconds(), Limit: e.group.Limit, LastEvaluation: e.last,
		EvaluationTime: e.took.Seconds(), Rules: []RuleStatus{},
	}
	for _, st := range e.rules {
		out.Rules = append(out.Rules, st.status(e.last, offset))
	}
	return out
}

// Failing returns the number of rules whose last evaluation has failed.
func (e *Evaluator) Failing() (n int) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, st := range e.rules {
		if st.err != nil {
			n++
		}
	}
	return n
}

func (st *ruleState) status(last time.Time, offset time.Duration) RuleStatus {
	out := RuleStatus{
		Name: st.rule.Name(), Query: st.query, Labels: st.labels, Health: "unknown", Type: TypeRecording, LastEvaluation: st.last,
		EvaluationTime: st.took.Seconds(),
	}
	switch {
	case st.err != nil:
		out.Health, out.LastError = "err", st.err.Error()
		out.Incomplete = hasSamples(st.err)
	case st.evaluated:
		out.Health = "ok"
	}
	if st.rule.Alert == "" {
		return out
	}
	state, seconds, alerts := Inactive, time.Duration(st.rule.For).Seconds(), []AlertStatus{}
	for _, a := range st.active {
		if a.ResolvedAt.IsZero() {
			state = max(state, a.State)
			alerts = append(alerts, AlertStatus{
				Labels: a.Labels, Annotations: a.Annotations, State: a.State.String(), ActiveAt: a.ActiveAt, KeepFiringSince: a.KeepFiringSince,
				Value: strconv.FormatFloat(a.Value, 'e', -1, 64),
				Link:  st.link(a, last, offset),
			})
		}
	}
	slices.SortFunc(alerts, func(a, b AlertStatus) int { return labels.Compare(a.Labels, b.Labels) })
	out.Type, out.State, out.Duration, out.Alerts = TypeAlerting, state.String(), &seconds, &alerts
	out.History, out.Warning = st.history, st.warning
	out.KeepFiringFor = time.Duration(st.rule.KeepFiringFor).Seconds()
	if out.Annotations = st.rule.Annotations; out.Annotations == nil {
		out.Annotations = map[string]string{}
	}
	return out
}
