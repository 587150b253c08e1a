package search

import (
	"context"
	"regexp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
)

// sourceLabels name a source of lines that is expected to last. Pods and instances are not among them.
var sourceLabels = []string{
	"job", "host", "hostname", "host_name", "env", "environment", "deployment_environment",
	"deployment_environment_name", "cluster", "k8s_cluster_name", "namespace", "k8s_namespace_name",
	"service_namespace", "app", "application", "component", "unit", "container", "k8s_container_name",
	"k8s_cronjob_name", "filename",
}

// generatedName matches the names that change with each run, deployment or rotation: a counter, a date, a hash, an
// address, the suffix of a pod, or the number of a rotated file.
var generatedName = regexp.MustCompile(
	`\d{6}|\d{4}[-_./]\d\d|[0-9a-f]{8}|^ip-\d+-|-[bcdfghj-np-tv-z2-9]{5}$|\.log[-.]\w|[./]\d+\.log$`)

// proposeGroups returns the labels that tell the alerts of a form apart, or nil if that is up to its query.
func (q *Query) proposeGroups(ctx context.Context, runner Runner, interval model.Interval, f *RuleForm) []string {
	lines, err := syntax.ParseLog(q.logQL)
	pipes, silent := q.Pipes(), f.When == whenSilent
	// A group without lines has no value, so it is never below a threshold.
	if err != nil || pipes.By != nil || (pipes.Written != nil && !silent) || f.When == whenBelow || f.When == whenNone {
		return nil
	}
	if window, err := parseLength("window", f.Window); err == nil {
		interval.Start = min(interval.Start, interval.End-int64(window))
	}
	if !silent { // The event may not have happened yet.
		lines = &syntax.LogQuery{Matchers: lines.Selection()}
	}
	var streams []labels.Labels
	r := &run{Request: Request{Interval: interval}, runner: runner, lines: lines}
	if r.admit(ctx) == nil {
		names := slices.Sorted(slices.Values(slices.Concat(searchexpr.ServiceLabels, sourceLabels)))
		counts, _ := r.count(lines, slices.Compact(names)...) // The preview reads the same lines, and reports errors.
		for i := range counts {
			streams = append(streams, counts[i].Labels)
		}
	}
	if silent {
		return sourcesOf(streams)
	}
	return servicesOf(streams)
}

// servicesOf returns the labels that name the services of some streams.
func servicesOf(streams []labels.Labels) []string {
	if streams == nil {
		return []string{searchexpr.ServiceName}
	}
	return slices.DeleteFunc(slices.Clone(searchexpr.ServiceLabels), func(name string) bool {
		return !slices.ContainsFunc(streams, func(s labels.Labels) bool {
			return searchexpr.ServiceLabel(s.Has) == name
		})
	})
}

// sourcesOf returns the labels by which some streams are watched for silence. With too few, a dead job hides behind
// its neighbour. With too many, each replaced pod fires. So the labels of services are followed by each lasting label
// that tells more streams apart, and by the host, since a job may later run on a second one.
func sourcesOf(streams []labels.Labels) []string {
	count := func(by ...string) int {
		seen := map[string]bool{}
		for _, s := range streams {
			seen[s.MatchLabels(true, by...).String()] = true
		}
		return len(seen)
	}
	by := servicesOf(streams)
	for _, name := range sourceLabels {
		exists, changes := false, false
		for _, s := range streams {
			exists, changes = exists || s.Has(name), changes || generatedName.MatchString(s.Get(name))
		}
		more := append(slices.Clip(by), name)
		if exists && !changes && !slices.Contains(by, name) && (name == "host" || count(more...) > count(by...)) {
			by = more
		}
	}
	return by
}
