package limits

import (
	"time"

	"logstore/internal/blocks"
)

const day = 24 * time.Hour

// Deletion modes.
const (
	DeletionDisabled        = "disabled"
	DeletionFilterOnly      = "filter-only"
	DeletionFilterAndDelete = "filter-and-delete"
)

// Strategies of the ingestion rate.
const (
	RateGlobal = "global"
	RateLocal  = "local"
)

// DefaultLimits returns the limits of a tenant for whom nothing is configured: those of Loki 3.7.
func DefaultLimits() Limits {
	l := blocks.Defaults[Limits]()
	l.OTLPConfig = DefaultOTLPConfig()
	return l
}
