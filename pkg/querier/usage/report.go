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
	"logstore/pkg/querier"
	"logstore/pkg/store/inventory"
)

// Report is the usage of some tenants in the whole cluster.
type Report struct {
	// Restricted is set if a label policy leaves no tenant for Storage and Discards.
	Restricted bool `json:"restricted,omitempty"`
	// Storage is nil until the bucket has been counted.
	Storage *inventory.Summary `json:"storage,omitempty"`
	// Traffic is nil in a report of all tenants, and if a warning says that it has failed.
	Traffic *Traffic `json:"traffic,omitempty"`
	// Discards has the losses first. The counts are complete from DiscardsSince on: a member that starts counts anew.
	Discards      []Discard `json:"discards"`
	DiscardsSince time.Time `json:"discards_since,omitzero"`
	Status        Status    `json:"status"`
	// Unreachable names the members that did not answer.
	Unreachable []string `json:"unreachable,omitempty"`
	Warnings    []string `json:"warnings,omitempty"`
}

// Request selects the parts of a report.
type Request struct {
	// Traffic is the time range of the services and labels. If it is empty, they are left out.
	Traffic model.Interval
	// Disks adds the forecast of the disks, which concerns all tenants.
	Disks bool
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
	visible := slices.DeleteFunc(slices.Clone(ids), labelpolicy.From(ctx).Restricts)
	report := &Report{Restricted: len(visible) == 0, Discards: []Discard{}}
	if !report.Restricted && len(visible) < len(ids) {
		querier.Warn(ctx, "stored bytes and refused lines leave out the tenants that a label policy restricts")
	}

	if !report.Restricted {
		r.addMembers(ctx, report, Question{Tenants: visible, Disks: req.Disks && len(visible) == len(ids)})
	}
	if !req.Traffic.Empty() {
		err = r.Querier.WithTimeout(ctx, func(ctx context.Context) (err error) {
			report.Traffic, err = r.traffic(ctx, req.Traffic)
			return err
		})
	}
	if err != nil {
		querier.Warn(ctx, "cannot list services and labels: "+redact.Places(err.Error()))
	}

	report.Status, report.Warnings = report.status(), warnings.List()
	return report, cmp.Or(ctx.Err(), completeness.Refusal(ctx))
}

// All returns the report of all tenants. It names no stream, because an operator need not have the right to read.
func (r *Reporter) All(ctx context.Context) *Report {
	ctx, warnings := querier.WithWarnings(ctx)
	report := &Report{}
	r.addMembers(ctx, report, Question{AllTenants: true, Disks: true})
	report.Status, report.Warnings = report.status(), warnings.List()
	return report
}
