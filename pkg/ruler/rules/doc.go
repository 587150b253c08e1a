// Package rules parses, validates and evaluates rule groups: alerting rules and recording rules. It does no I/O and has
// no clock and no goroutine. The caller passes in the time and a function that runs queries.
//
// Terms:
//
//   - Group: a list of Rules that are evaluated together, in order, at one interval.
//   - namespace: a named set of groups. In a directory of rules it is a file.
//   - Evaluator: a group with its state: the pending and firing Alerts, and the series that were recorded last. When a
//     series ends, the Evaluator returns a staleness marker.
//   - namesakes: rules with the same type, name and labels (namesakes.go).
//   - Snapshot: this state in a form that can be saved.
//
// The rules mean the same as in Prometheus' package rules, with four differences:
//
//   - The whole state of an alert survives a restart. A firing alert continues to fire and is not sent as new, and
//     keep_firing_for continues. Prometheus restores only `for`, from series in its database. A store of logs has no
//     such database, so the library cannot be used. It would also bring PromQL's dependency analysis, Alertmanager's
//     models and service discovery.
//   - A rule that fails, or exceeds the limit of its group, keeps its alerts, and they are still sent (due.go).
//   - An alerting rule that meets unparsable lines (unparsable.go) or too many series (alert_result.go) skips them. It
//     fires and resolves by the rest, and shows an error.
//   - If one group of a file does not parse, the other groups of the file still work.
//
// Prometheus' own package expands the templates, so every function and text is the same. Templates can also read
// log lines: those that the alert counted (line_sources.go derives them), and those of a log query.
//
// Locks: Evaluator.mu is an innermost lock. It is not held while queries run.
package rules
