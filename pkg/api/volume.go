package api

import (
	"cmp"
	"net/http"
	"strings"

	"logstore/internal/bytesize"
	"logstore/internal/cpupool"
	"logstore/internal/truncate"
	"logstore/pkg/logql/engine"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

// indexStats returns how much a selector matches, as an object without an envelope.
func (a *API) indexStats(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	interval, matchers := in.interval(defaultSince), in.selector()
	if in.err != nil {
		return in.err
	}
	r, warnings := withWarnings(r)
	stats, err := a.deps.Querier.IndexStats(r.Context(), matchers, interval)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, struct {
		querier.IndexStats
		Warnings []string `json:"warnings,omitempty"`
	}{stats, warnings.List()})
}

// volumeRequest reads the parameters that both volume endpoints have.
func (a *API) volumeRequest(r *http.Request) (v querier.VolumeRequest, end int64, err error) {
	in := a.params(r)
	start, end := in.bounds(defaultSince)
	v.Interval = model.Interval{Start: start, End: max(end, start+1)}
	if r.Form.Get("query") != "{}" {
		v.Matchers = in.selector()
	}
	if v.Limit = in.int("limit", 0); v.Limit < 0 {
		in.fail(badRequest("limit must be a positive value"))
	}
	v.Limit = cmp.Or(v.Limit, querier.DefaultVolumeLimit)
	if err := checkList("targetLabels", r.Form.Get("targetLabels")); err != nil {
		return v, end, err
	}
	for name := range strings.SplitSeq(r.Form.Get("targetLabels"), ",") {
		if name = strings.TrimSpace(name); name != "" {
			v.TargetLabels = append(v.TargetLabels, name)
		}
	}
	switch r.Form.Get("aggregateBy") {
	case "", "series":
	case "labels":
		v.ByLabel = true
	default:
		in.fail(badRequest("invalid aggregation option"))
	}
	return v, end, in.err
}

// volume answers with a vector at the end, the largest first.
func (a *API) volume(w http.ResponseWriter, r *http.Request) error {
	v, end, err := a.volumeRequest(r)
	if err != nil {
		return err
	}
	r, warnings := withWarnings(r)
	volumes, err := a.deps.Querier.Volume(r.Context(), v)
	if err != nil {
		return err
	}
	return writeVolumes(a.slotOf(r), w, volumes, []int64{end / 1e6}, warnings.List())
}

// volumeRange answers with a matrix, or a vector if there is one step or nothing. Steps end at multiples of their
// length.
func (a *API) volumeRange(w http.ResponseWriter, r *http.Request) error {
	v, end, err := a.volumeRequest(r)
	if err != nil {
		return err
	}
	in := a.params(r)
	if v.Step = int64(in.step(v.Interval.Start, end)); in.err != nil {
		return in.err
	}
	r, warnings := withWarnings(r)
	volumes, err := a.deps.Querier.Volume(r.Context(), v)
	if err != nil {
		return err
	}
	stamps := []int64{querier.VolumeTimestamp(v.Interval.Start, v.Step, end)}
	for at := (model.FloorDiv(v.Interval.Start, v.Step) + 1) * v.Step; at < end; at += v.Step {
		stamps = append(stamps, querier.VolumeTimestamp(at, v.Step, end))
	}
	return writeVolumes(a.slotOf(r), w, volumes, stamps, warnings.List())
}

func writeVolumes(cpu *cpupool.Slot, w http.ResponseWriter, volumes []querier.Volume, stamps []int64, warnings []string) error {
	if len(stamps) == 1 || len(volumes) == 0 {
		vector := engine.Vector{}
		for _, v := range volumes {
			vector = append(vector, engine.Series{Labels: v.Labels, Points: []engine.Point{{T: stamps[0], V: float64(v.Total())}}})
		}
		return writeResult(cpu, w, engine.Result{Value: vector, Warnings: warnings}, nil, false, nil)
	}
	matrix := engine.Matrix{}
	for _, v := range volumes {
		s := engine.Series{Labels: v.Labels}
		for i, n := range v.Bytes {
			if n > 0 {
				s.Points = append(s.Points, engine.Point{T: stamps[min(i, len(stamps)-1)], V: float64(n)})
			}
		}
		matrix = append(matrix, s)
	}
	return writeResult(cpu, w, engine.Result{Value: matrix, Warnings: warnings}, nil, false, nil)
}

// shardBounds are the fingerprints of a shard.
type shardBounds struct {
	Min uint64 `json:"min"`
	Max uint64 `json:"max"`
}

// maxShards limits the number of shards, whatever size the client requests.
const maxShards = 1024

// indexShards proposes shards for a query: equal ranges of fingerprints, as many as the requested size needs.
func (a *API) indexShards(w http.ResponseWriter, r *http.Request) error {
	in := a.params(r)
	interval := in.interval(defaultSince)
	if in.err != nil {
		return in.err
	}
	query, err := syntax.ParseLog(r.Form.Get("query"))
	if err != nil {
		return err
	}
	target, err := bytesize.Parse(truncate.Short(r.Form.Get("targetBytesPerShard")))
	if err != nil || target == 0 {
		return badRequest("targetBytesPerShard must be a positive value")
	}
	stats, err := a.deps.Querier.IndexStats(r.Context(), query.Matchers, interval)
	if err != nil {
		return err
	}
	n := min(maxShards, max(1, (uint64(stats.Bytes)+target-1)/target))
	type shard struct {
		Bounds shardBounds        `json:"bounds"`
		Stats  querier.IndexStats `json:"stats"`
	}
	shards := make([]shard, n)
	width := ^uint64(0)/n + 1
	for i := range shards {
		shards[i].Bounds.Min = uint64(i) * width
		shards[i].Bounds.Max = uint64(i+1)*width - 1
		if uint64(i) == n-1 {
			shards[i].Bounds.Max = ^uint64(0)
		}
		shards[i].Stats = querier.IndexStats{
			Streams: stats.Streams / int64(n), Chunks: stats.Chunks / int64(n), Bytes: stats.Bytes / int64(n), Entries: stats.Entries / int64(n),
		}
	}
	return writeJSON(w, http.StatusOK, map[string]any{"shards": shards, "statistics": map[string]any{}})
}
