package api

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/pkg/auth"
	"logstore/pkg/distributor"
	"logstore/pkg/limits"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/shipper"
)

// TenantReport describes a tenant that pushes to this process.
type TenantReport struct {
	Tenant string `json:"tenant"`
	// Streams is the number of streams in memory, Received the bytes of lines received since the process started.
	Streams  int64 `json:"streams"`
	Received int64 `json:"received_bytes"`
	// Use compares what the tenant uses with its limits.
	Use    []LimitUse     `json:"use"`
	Limits map[string]any `json:"limits"`
}

// LimitUse is one limit and how much of it is in use.
type LimitUse struct {
	Name string `json:"name"`
	// Limit is the key of the limit in limits_config.
	Limit string `json:"limit"`
	// Used and Of are in Unit: "streams" or "bytes/s". An Of of 0 means that there is no limit.
	Used float64 `json:"used"`
	Of   float64 `json:"of"`
	Unit string  `json:"unit"`
}

// StorageReport describes what is in the bucket.
type StorageReport struct {
	ObjectStore string              `json:"object_store"`
	Tables      []shipper.TableInfo `json:"tables"`
	// Facts are names and values to display: what is not in the bucket yet.
	Facts [][2]string `json:"facts"`
	// Unsettled says for each kind of state whose home is in doubt why it is.
	Unsettled []string `json:"unsettled,omitempty"`
	// Unshared names the state in directories that the members do not share, and what to do about it.
	Unshared []string `json:"unshared,omitempty"`
}

func (a *API) reportRoutes() {
	tenants := Route{Method: http.MethodGet, Path: "/logstore/api/v1/tenants", Scope: auth.Read, ObeysPolicy: true}
	a.handle(tenants, a.withErrors(a.withGzip(func(w http.ResponseWriter, r *http.Request) error {
		reports := a.deps.Tenants()
		if user := auth.From(r.Context()); user != nil && !user.May(auth.Admin) {
			reports = slices.DeleteFunc(reports, func(r TenantReport) bool { return !user.Allowed(r.Tenant) })
		}
		for i, report := range reports {
			if labelpolicy.From(r.Context()).Restricts(report.Tenant) { // the counts are of all streams
				reports[i] = TenantReport{Tenant: report.Tenant, Use: []LimitUse{}, Limits: report.Limits}
			}
		}
		return writeJSON(w, http.StatusOK, map[string]any{"tenants": reports})
	})))
	a.route("/logstore/api/v1/storage", auth.Admin, a.withGzip(func(w http.ResponseWriter, r *http.Request) error {
		report, err := a.deps.Storage(r.Context())
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, report)
	}), http.MethodGet)
	a.route("/logstore/api/v1/disk", auth.Admin, func(w http.ResponseWriter, _ *http.Request) error {
		return writeJSON(w, http.StatusOK, map[string]any{"volumes": a.deps.Disk()})
	}, http.MethodGet)
}

// TenantReports compares what each tenant uses with its limits: the streams in memory here, which may be replicas and
// older than this process, and the pushes.
func TenantReports(streams map[string]int64, pushed map[string]distributor.TenantUse, overrides *limits.Overrides) []TenantReport {
	out := []TenantReport{}
	add := func(id string) {
		lim := overrides.For(id)
		out = append(out, TenantReport{Tenant: id, Streams: streams[id], Received: pushed[id].Received, Limits: lim.Values(), Use: []LimitUse{{
			Name: "active streams", Limit: "max_global_streams_per_user", Used: float64(streams[id]), Of: float64(cmp.Or(lim.MaxLocalStreamsPerUser, lim.MaxGlobalStreamsPerUser)), Unit: "streams",
		}}})
	}
	for id, use := range pushed {
		add(id)
		last := &out[len(out)-1]
		last.Use = append(last.Use, LimitUse{Name: "ingestion rate", Limit: "ingestion_rate_mb", Used: use.Rate, Of: use.RateLimit, Unit: "bytes/s"})
	}
	for id := range streams {
		if _, ok := pushed[id]; !ok {
			add(id)
		}
	}
	slices.SortFunc(out, func(x, y TenantReport) int { return cmp.Compare(x.Tenant, y.Tenant) })
	return out
}

// FlushFacts returns what is not in the bucket yet, from this member's metrics.
func FlushFacts(from prometheus.Gatherer) ([][2]string, error) {
	families, err := from.Gather()
	if err != nil {
		return nil, fmt.Errorf("cannot read the metrics: %w", err)
	}
	value := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			value[f.GetName()] += m.GetGauge().GetValue()
		}
	}
	number := func(name string) string { return strconv.FormatFloat(value[name], 'f', 0, 64) }
	return [][2]string{
		{"Streams in memory", number("loki_ingester_memory_streams")},
		{"Chunks in memory", number("loki_ingester_memory_chunks")},
		{"Chunks waiting for flush", number("loki_ingester_flush_queue_length")},
		{"Index files waiting for upload", number("logstore_index_files_not_uploaded")},
	}, nil
}
