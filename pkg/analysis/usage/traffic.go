package usage

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const (
	// topRows is the number of the largest services, and of labels, in a report.
	topRows = 20
	// A service grew if it sent growthFactor times its earlier bytes, and the rise is at least 1/noiseShare of all
	// bytes. The second condition also bounds the number of such services.
	growthFactor = 1.5
	noiseShare   = 1000
)

// Traffic describes the lines of a time range. Bytes are uncompressed, and BytesBefore are those of the equally long
// range before it.
type Traffic struct {
	Start        time.Time `json:"start"`
	End          time.Time `json:"end"`
	Bytes        int64     `json:"bytes"`
	BytesBefore  int64     `json:"bytes_before"`
	Streams      int       `json:"streams"`
	ServiceCount int       `json:"service_count"`
	// PartialBefore is set if the stored lines begin within the earlier range, so that no growth is known.
	PartialBefore bool `json:"partial_before,omitempty"`
	// Services has the largest services, and all others that grew, by size.
	Services []Service `json:"services"`
	// Labels has the labels with the most values.
	Labels []Label `json:"labels"`
}

// Service has the streams in which Label has the value Name.
type Service struct {
	Name        string `json:"name"`
	Label       string `json:"label"`
	Bytes       int64  `json:"bytes"`
	BytesBefore int64  `json:"bytes_before"`
	Grew        bool   `json:"grew"`
	Streams     int    `json:"streams"`
}

// Label says how many streams a label makes: each value needs at least one.
type Label struct {
	Name   string `json:"name"`
	Values int    `json:"values"`
	// Streams counts the streams that have the label. Service has most of them, and is empty if there is a tie.
	Streams int    `json:"streams"`
	Service string `json:"service"`
}

func (r *Reporter) traffic(ctx context.Context, span model.Interval) (*Traffic, error) {
	streams, err := r.Querier.EstimateStreams(ctx, span)
	if err != nil {
		return nil, err
	}
	estimate := func(start, end int64) (sizes []querier.StreamSize) {
		if end > 0 && err == nil {
			sizes, err = r.Querier.EstimateStreams(ctx, model.Interval{Start: max(start, 0), End: end})
		}
		return sizes
	}
	start, length := 2*span.Start-span.End, span.End-span.Start
	before := estimate(start, span.Start)
	// An empty first twentieth may also be a pause, such as a night. Then there are older lines.
	beginsEmpty := len(before) > 0 && len(estimate(start, start+length/20)) == 0
	isPartial := beginsEmpty && len(estimate(start-length, start)) == 0
	if err != nil {
		return nil, err
	}

	t := &Traffic{
		Start:         time.Unix(0, span.Start).UTC(),
		End:           time.Unix(0, span.End).UTC(),
		Streams:       len(streams),
		Services:      []Service{},
		Labels:        topLabels(streams),
		PartialBefore: isPartial,
	}
	t.addServices(streams, before)
	return t, nil
}

func serviceKey(stream labels.Labels) labels.Label {
	name := searchexpr.ServiceLabel(stream.Has)
	return labels.Label{Name: name, Value: stream.Get(name)}
}

func (t *Traffic) addServices(streams, before []querier.StreamSize) {
	services := map[labels.Label]*Service{}
	for _, s := range streams {
		key := serviceKey(s.Labels)
		if services[key] == nil {
			services[key] = &Service{Name: key.Value, Label: key.Name}
		}
		services[key].Bytes += s.Bytes
		services[key].Streams++
		t.Bytes += s.Bytes
	}
	for _, s := range before {
		if service := services[serviceKey(s.Labels)]; service != nil {
			service.BytesBefore += s.Bytes
		}
		t.BytesBefore += s.Bytes
	}

	t.ServiceCount = len(services)
	bySize := func(a, b *Service) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Label, b.Label))
	}
	for i, s := range slices.SortedFunc(maps.Values(services), bySize) {
		// In a new store, all services would have grown.
		matters := t.BytesBefore > 0 && !t.PartialBefore && s.Bytes-s.BytesBefore > t.Bytes/noiseShare
		s.Grew = matters && float64(s.Bytes) >= growthFactor*float64(s.BytesBefore)
		if i < topRows || s.Grew {
			t.Services = append(t.Services, *s)
		}
	}
}

func topLabels(streams []querier.StreamSize) []Label {
	type tally struct {
		values    map[string]bool
		byService map[string]int
	}
	tallies := map[string]*tally{}
	for _, s := range streams {
		service := searchexpr.ServiceOf(s.Labels)
		s.Labels.Range(func(l labels.Label) {
			if strings.HasPrefix(l.Name, "__") { // The store adds these.
				return
			}
			if tallies[l.Name] == nil {
				tallies[l.Name] = &tally{values: map[string]bool{}, byService: map[string]int{}}
			}
			tallies[l.Name].values[l.Value] = true
			tallies[l.Name].byService[service]++
		})
	}

	rows := []Label{}
	for name, t := range tallies {
		row := Label{Name: name, Values: len(t.values)}
		most := 0
		for service, n := range t.byService {
			row.Streams += n
			if n > most {
				most, row.Service = n, service
			} else if n == most {
				row.Service = ""
			}
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b Label) int {
		return cmp.Or(b.Values-a.Values, b.Streams-a.Streams, cmp.Compare(a.Name, b.Name))
	})
	return rows[:min(len(rows), topRows)]
}
