package distributor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/truncate"
	"logstore/pkg/format/logline"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

// serviceName is the label with the service of a stream; unknownService is its value if no label has one.
const (
	serviceName    = "service_name"
	unknownService = "unknown_service"
)

// streamInfo is what is derived from a label set under the limits of a tenant. It is immutable, except for its rate.
type streamInfo struct {
	labels labels.Labels
	// text is the canonical form of labels, hash their stable hash.
	text string
	hash uint64
	// level is the metadata with the level in the labels, nil if they have none. All entries share it.
	level []model.Pair
	// policy is the policy of the stream, or ""; blocked is the time until which its entries are refused.
	policy  string
	blocked time.Time
	// reason and refusal are set if the stream's entries are refused: the reason in metrics and the error text.
	reason, refusal string
	flow            streamRate
}

// newStreamInfo parses a label set. It retains nothing of raw, which may belong to a request.
func newStreamInfo(raw, tenantID string, lim *limits.Limits, fields *logline.Detector, policies []policyRule) *streamInfo {
	set, err := wire.ParseLabels(raw)
	if err != nil {
		return &streamInfo{reason: wire.RefusedLabels, refusal: fmt.Sprintf("%v, in stream '%s'", err, truncate.Short(raw))}
	}
	set = slices.DeleteFunc(set, func(l labels.Label) bool { return l.Value == "" })
	if len(lim.DiscoverServiceName) > 0 && valueOf(set, model.AggregatedMetricLabel) == "" {
		set = discoverServiceName(set, lim.DiscoverServiceName)
	}
	slices.SortStableFunc(set, func(a, b labels.Label) int { return strings.Compare(a.Name, b.Name) })
	info := &streamInfo{text: string(wire.AppendLabels(nil, set))}
	info.policy = policyOf(policies, set)
	info.blocked = blockedUntil(lim, info.policy)
	info.reason, info.refusal = checkLabels(set, info.text, tenantID, info.policy, lim)
	if info.reason != "" {
		return info
	}
	info.labels = labels.New(set...)
	info.hash = labels.StableHash(info.labels)
	if lim.DiscoverLogLevels {
		if l := fields.OfLabels(set); l != "" {
			info.level = []model.Pair{{Name: detectedLevel, Value: strings.Clone(l)}}
		}
	}
	return info
}

// discoverServiceName adds the label service_name, from the first of the candidates that the stream has.
func discoverServiceName(set []labels.Label, candidates []string) []labels.Label {
	if valueOf(set, serviceName) != "" {
		return set
	}
	for _, name := range candidates {
		if v := valueOf(set, name); v != "" {
			return append(set, labels.Label{Name: serviceName, Value: v})
		}
	}
	return append(set, labels.Label{Name: serviceName, Value: unknownService})
}

// checkLabels returns why the entries of a stream with these labels, which must be sorted, are refused.
func checkLabels(set []labels.Label, text, tenantID, policy string, lim *limits.Limits) (reason, refusal string) {
	if len(set) == 0 {
		return reasonNoLabels, "error at least one label pair is required per stream"
	}
	// what returns the name or value at fault, or only its size if the text of the stream is too long to be shown as a
	// whole.
	what := func(culprit string, limit int) string {
		if truncate.IsShort(text) {
			return "'" + culprit + "'"
		}
		return fmt.Sprintf("%d bytes, limit: %d bytes", len(culprit), limit)
	}
	shown := truncate.Short(text)
	bound := func(limit int) int { return min(cmp.Or(max(limit, 0), model.MaxLabelText), model.MaxLabelText) }
	maxName, maxValue := bound(lim.MaxLabelNameLength), bound(lim.MaxLabelValueLength)
	count := 0
	for i, l := range set {
		if l.Name != serviceName {
			count++
		}
		switch {
		case len(l.Name) > maxName:
			return reasonLabelName, fmt.Sprintf("stream '%s' has label name too long: %s", shown, what(l.Name, maxName))
		case len(l.Value) > maxValue:
			return reasonLabelValue, fmt.Sprintf("stream '%s' has label value too long: %s", shown, what(l.Value, maxValue))
		case i > 0 && set[i-1].Name == l.Name:
			return reasonDuplicateLabel, fmt.Sprintf("stream '%s' has duplicate label name: '%s'", shown, truncate.Short(l.Name))
		}
	}
	if lim.MaxLabelNamesPerSeries > 0 && count > lim.MaxLabelNamesPerSeries {
		return reasonLabelCount, fmt.Sprintf("entry for stream '%s' has %d label names; limit %d", shown, count, lim.MaxLabelNamesPerSeries)
	}
	var missing []string
	for _, name := range enforcedLabels(lim, policy) {
		if !slices.ContainsFunc(set, func(l labels.Label) bool { return l.Name == name }) {
			missing = append(missing, name)
		}
	}
	if len(missing) > 0 {
		return reasonEnforcedLabels, fmt.Sprintf("missing required labels '%s' for user '%s' for stream '%s' (policy: '%s')", strings.Join(missing, ","), tenantID, shown, policy)
	}
	return "", ""
}
