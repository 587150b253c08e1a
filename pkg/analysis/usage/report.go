package usage

import (
	"cmp"
	"context"
	"slices"
	"time"

	"logstore/internal/redact"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/limits"
	"logstore/pkg/logql/labelpolicy"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/model/warn"
	"logstore/pkg/push/discards"
	"logstore/pkg/querier"
	"logstore/pkg/store/inventory"
)

// Report is the usage of some tenants in the whole cluster.
type Report struct {
	// Restricted is set if a label policy restricts every tenant. Storage is then nil, and Discards has only
	// what the allowed streams have caused.
	Restricted bool `json:"restricted,omitempty"`
	// Storage is nil until the bucket has been counted.
	Storage *inventory.Summary `json:"storage,omitempty"`
	// Traffic is nil in a report of all tenants, and if a warning says that it has failed.
	Traffic *Traffic `json:"traffic,omitempty"`
	// Discards has the losses first. The counts are complete from DiscardsSince on: a member that starts counts anew.
	Discards      []Discard `json:"discards"`
	DiscardsSince time.Time `json:"discards_since,omitzero"`
	// UnknownTenant has the refused pushes of the last hour that belong to no tenant. Only the report of all tenants
	// lists them, so an operator's report of some tenants points to it.
	UnknownTenant discards.Amount `json:"unknown_tenant,omitzero"`
	Status        Status          `json:"status"`
	// Unreachable names the members that did not answer.
	Unreachable []string `json:"unreachable,omitempty"`
	Warnings    []string `json:"warnings,omitempty"`
}

// Request selects the parts of a report.
type Request struct {
	// Traffic is the time range of the services and labels. If it is empty, they are left out.
	Traffic model.Interval
	// Operator adds what concerns all tenants: the forecast of the disks, and Report.UnknownTenant.
	Operator bool
}

// Querier estimates volumes. *querier.Querier implements it.
type Querier interface {
	WithTimeout(ctx context.Context, fn func(context.Context) error) error
	EstimateStreams(ctx context.Context, interval model.Interval) ([]querier.StreamSize, error)
}

// Reporter makes reports. It is safe for concurrent use.
type Reporter struct {
	Querier Querier
	Limits  *limits.Overrides
	// Ask returns the answers of all members, this one included.
	Ask func(ctx context.Context, q Question) []Answer
}

// Tenants returns the report of the context's tenants.
func (r *Reporter) Tenants(ctx context.Context, req Request) (*Report, error) {
	ids, err := tenant.IDs(ctx)
	if err != nil {
		return nil, err
	}
	ctx, warnings := querier.WithWarnings(ctx)
	report := r.storedAndRefused(ctx, ids, req.Operator)
	if !req.Traffic.Empty() {
		err = r.Querier.WithTimeout(ctx, func(ctx context.Context) (err error) {
			report.Traffic, err = r.traffic(ctx, req.Traffic)
			return err
		})
	}
	if err != nil {
		querier.Warn(ctx, warn.Remark, "cannot list services and labels: %s", redact.Places(err.Error()))
	}

	report.Status, report.Warnings = report.status(), warnings.List()
	return report, cmp.Or(ctx.Err(), completeness.Refusal(ctx))
}

// storedAndRefused returns the figures of the members, as far as the context's label policy allows them.
func (r *Reporter) storedAndRefused(ctx context.Context, ids []string, operator bool) *Report {
	policy := labelpolicy.From(ctx)
	q := Question{Tenants: slices.DeleteFunc(slices.Clone(ids), policy.Restricts), DiscardsOf: ids}
	report := &Report{Restricted: len(q.Tenants) == 0}
	unrestricted := len(q.Tenants) == len(ids)
	if !report.Restricted && !unrestricted {
		querier.Warn(ctx, warn.Remark, "for tenants restricted by a label policy, stored bytes are hidden, "+
			"and refused lines are counted only for the allowed streams")
	}
	if operator && unrestricted {
		q.Disks, q.DiscardsOf = true, []string{discards.UnknownTenant}
	}

	var counts []discards.Count
	for _, c := range r.addMembers(ctx, report, q) {
		if c.Tenant == discards.UnknownTenant {
			report.UnknownTenant.Add(c.Recent)
		} else if allowed := allowedBy(policy, c); allowed.Amount != (discards.Amount{}) {
			counts = append(counts, allowed)
		}
	}
	report.Discards = r.merge(counts)
	if report.Restricted {
		report.Storage = nil
	}
	return report
}

// All returns the report of all tenants. It names streams only in the tenants that the reader may read whole.
func (r *Reporter) All(ctx context.Context, readsAllStreams func(tenant string) bool) *Report {
	ctx, warnings := querier.WithWarnings(ctx)
	report := &Report{}
	counts := r.addMembers(ctx, report, Question{AllTenants: true, Disks: true})
	for i, c := range counts {
		if !readsAllStreams(c.Tenant) {
			counts[i] = withoutStreams(c)
		}
	}
	report.Discards = r.merge(counts)
	report.Status, report.Warnings = report.status(), warnings.List()
	return report
}
