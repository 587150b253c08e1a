package search

import (
	"context"
	"regexp"
	"slices"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// podName matches the name of a deployment's pod, and the ID of a container.
const podName = `-[bcdfghj-np-tv-z2-9]{8,10}-[a-z\d]{5}\b|-\d{8}-[a-z\d]{5}\b|^[\da-f]{12}$`

var (
	// transientLabel matches the labels that describe a line, a run or a deployment, and not a lasting source.
	transientLabel = regexp.MustCompile(`(?i)^__|(^|_)(pod|node|replicaset|version|revision|commit|hash|image|` +
		`u?u?id|pid|thread|level|lvl|loglevel|severity|priority|facility|logger|(io|log)?stream|transport|` +
		`status|code|result|outcome|method|route)(_|$)`)
	// transientValue matches what changes with each run, deployment or rotation: a counter, a hash, a date, a weekday,
	// a session, or the number of a rotated file.
	transientValue = regexp.MustCompile(podName + `|[\da-f]{8}|\.[a-z\d]{25}$|\d{4}[-_./]\d\d|^std(out|err)$|` +
		`\b(Mon|Tue|Wed|Thu|Fri|Sat|Sun)\b|\.scope$|\.log[-.]\w|[./]\d+\.log$`)
	transientHost = regexp.MustCompile(podName)
	// hostLabels name a machine. logstore push sets the second one by default.
	hostLabels = []string{"host", "pushed_from"}
)

// proposeGroups returns the labels that tell the alerts of a form apart, or nil if that is up to its query.
func (q *Query) proposeGroups(ctx context.Context, s Store, interval model.Interval, f *RuleForm) []string {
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
	names := slices.Clone(searchexpr.ServiceLabels)
	if silent { // Errors are left to the preview, which reads the same lines.
		at := slices.Index(names, "host")
		names = slices.Replace(names, at, at+1, hostLabels...)
		all, _ := s.LabelNames(ctx, querier.LabelRequest{Matchers: lines.Selection(), Interval: interval})
		for _, name := range all {
			if identifier.MatchString(name) && !transientLabel.MatchString(name) && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	var streams []labels.Labels
	r := &run{Request: Request{Interval: interval}, runner: s, lines: lines}
	if r.admit(ctx) == nil {
		counts, err := r.count(lines, slices.Sorted(slices.Values(names))...)
		if err != nil && silent { // There may be too many streams.
			counts, _ = r.count(lines, "host", "job", "pushed_from", searchexpr.ServiceName)
		}
		for i := range counts {
			streams = append(streams, counts[i].Labels)
		}
	}
	if silent {
		return sourcesOf(streams, names)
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
func sourcesOf(streams []labels.Labels, names []string) []string {
	count := func(streams []labels.Labels, by []string) int {
		seen := map[string]bool{}
		for _, s := range streams {
			seen[s.MatchLabels(true, by...).String()] = true
		}
		return len(seen)
	}
	by := servicesOf(streams)
	for _, name := range []string{"compose_service", "swarm_service"} { // Docker's service_name is that of a container.
		if streams != nil && !slices.ContainsFunc(streams, func(s labels.Labels) bool { return !s.Has(name) }) {
			by = []string{name}
		}
	}
	for _, name := range names {
		pattern, isHost := transientValue, slices.Contains(hostLabels, name)
		if isHost {
			pattern = transientHost
		}
		having := slices.DeleteFunc(slices.Clone(streams), func(s labels.Labels) bool { return !s.Has(name) })
		isTransient := func(s labels.Labels) bool { return pattern.MatchString(s.Get(name)) }
		lasting := slices.DeleteFunc(slices.Clone(having), isTransient)
		more := append(slices.Clip(by), name)
		mostlyLasts := len(lasting) > 0 && 2*count(lasting, more) >= count(having, more)
		lasting = slices.DeleteFunc(slices.Clone(streams), isTransient) // A missing label tells a stream apart, too.
		if mostlyLasts && !slices.Contains(by, name) && (isHost || count(lasting, more) > count(lasting, by)) {
			by = more
		}
	}
	return by
}
