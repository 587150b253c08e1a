package app

import (
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	dto "github.com/prometheus/client_model/go"

	"logstore/pkg/api"
)

func newRegistry(build api.BuildInfo) *prometheus.Registry {
	reg := prometheus.NewRegistry()
	reg.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	info := prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "loki_build_info", Help: "A constant 1 with the version of the binary.",
		ConstLabels: prometheus.Labels{
			"version": build.Version, "revision": build.Revision, "branch": build.Branch, "goversion": build.GoVersion,
		},
	})
	info.Set(1)
	reg.MustRegister(info)
	return reg
}

// formerNames maps renamed metrics to the names that released versions gave them. Dashboards and alerts use these.
var formerNames = map[string]string{
	"logstore_compactor_clock_skew_seconds":            "logstore_compactor_clock_off_seconds",
	"logstore_compactor_skipindex_bundles_total":       "logstore_compactor_sidecar_packs_total",
	"logstore_compactor_skipindex_chunks_total":        "logstore_compactor_sidecar_chunks_total",
	"logstore_compactor_skipindex_pending_tables":      "logstore_compactor_sidecar_tables_left",
	"logstore_compactor_skipindex_removed_total":       "logstore_compactor_sidecars_pruned_total",
	"logstore_distributor_hints_replayed_total":        "logstore_distributor_second_copies_total",
	"logstore_distributor_under_replicated_streams":    "logstore_distributor_single_copies",
	"logstore_index_transferred_files_total":           "logstore_index_handed_over_files_total",
	"logstore_ingester_blocks_cut_for_memory_total":    "logstore_ingester_early_seals_total",
	"logstore_ingester_skipindex_blocks_built_total":   "logstore_ingester_described_blocks_total",
	"logstore_ingester_skipindex_blocks_skipped_total": "logstore_ingester_undescribed_blocks_total",
	"logstore_ingester_skipindex_failures_total":       "logstore_ingester_sidecar_failures_total",
	"logstore_ingester_transferred_chunks_total":       "logstore_ingester_handed_over_chunks_total",
	"logstore_ingester_wal_lost_batches_total":         "logstore_ingester_lost_runs_total",
	"logstore_ingester_wal_replay_duplicates_total":    "logstore_ingester_wal_known_runs_total",
	"logstore_ring_foreign_cluster_labels":             "logstore_ring_other_labels",
	"logstore_ring_missing_members":                    "logstore_ring_lacking_members",
	"logstore_ring_token_rebalances_total":             "logstore_ring_moves_total",
	"logstore_rpc_peer_slow_total":                     "logstore_rpc_peer_late_total",
	"logstore_ruler_divergent_tenants":                 "logstore_ruler_unshared_tenants",
	"logstore_store_skipindex_bundle_bytes_total":      "logstore_store_sidecar_pack_bytes_total",
	"logstore_store_skipindex_bundle_failures_total":   "logstore_store_sidecar_packs_failed_total",
	"logstore_store_skipindex_bundle_requests_total":   "logstore_store_sidecar_pack_requests_total",
	"logstore_store_skipindex_cache_failures_total":    "logstore_store_sidecars_not_kept_total",
	"logstore_store_skipindex_cache_misses_total":      "logstore_store_sidecars_read_total",
	"logstore_store_skipindex_stored_bytes_total":      "logstore_store_sidecar_stored_bytes_total",
	"logstore_store_skipindex_stored_total":            "logstore_store_sidecars_stored_total",
}

// withFormerNames exports each renamed metric under its former name, too.
func withFormerNames(from prometheus.Gatherer) prometheus.GathererFunc {
	return func() ([]*dto.MetricFamily, error) {
		families, err := from.Gather()
		for _, f := range families {
			if former, ok := formerNames[f.GetName()]; ok {
				help := "Deprecated: same as " + f.GetName() + "."
				families = append(families, &dto.MetricFamily{Name: &former, Help: &help, Type: f.Type, Metric: f.GetMetric()})
			}
		}
		slices.SortFunc(families, func(a, b *dto.MetricFamily) int { return strings.Compare(a.GetName(), b.GetName()) })
		return families, err
	}
}
