package usage

import (
	"slices"
	"time"

	"logstore/internal/english"
	"logstore/pkg/push/discards"
	"logstore/pkg/store/inventory"
)

// Status sums up a report.
type Status struct {
	// Level is ok, warning, error or unknown.
	Level string `json:"level"`
	Text  string `json:"text"`
}

// diskWarning is how long before a disk is full the status warns of it.
const diskWarning = 7 * 24 * time.Hour

// status names the worst recent finding. Lines that ingest rules drop are wanted, and so are no finding.
func (r *Report) status() Status {
	lost, retried := r.recent(discards.Lost), r.recent(discards.Retried)
	fillsSoon := func(d inventory.Disk) bool { return !d.FullAt.IsZero() && time.Until(d.FullAt) < diskWarning }
	switch none := (discards.Amount{}); {
	case lost != none:
		return Status{Level: "error", Text: AmountText(lost) + " lost"}
	case retried != none:
		return Status{Level: "warning", Text: AmountText(retried) + " refused"}
	case r.Restricted: // Pushes of the reader's streams may have been refused before their labels were read.
		return Status{Level: "unknown", Text: "not allowed"}
	case r.Storage != nil && slices.ContainsFunc(r.Storage.Disks, fillsSoon):
		return Status{Level: "warning", Text: "disk full within a week"}
	case len(r.Unreachable) > 0:
		return Status{Level: "warning", Text: "incomplete"}
	case r.UnknownTenant != none:
		return Status{Level: "ok", Text: "no recent losses in this tenant"}
	}
	return Status{Level: "ok", Text: "no recent losses"}
}

func (r *Report) recent(outcome discards.Outcome) (sum discards.Amount) {
	for _, d := range r.Discards {
		if d.Outcome == outcome {
			sum.Add(d.Recent)
		}
	}
	return sum
}

// AmountText writes an amount, such as "14,734 lines" or "1 line, 2 pushes".
func AmountText(a discards.Amount) string {
	lines, pushes := english.Plural(int(a.Lines), "line"), english.Plural(int(a.Pushes), "push")
	switch {
	case a.Pushes == 0:
		return lines
	case a.Lines == 0:
		return pushes
	}
	return lines + ", " + pushes
}
