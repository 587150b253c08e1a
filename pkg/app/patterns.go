package app

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"logstore/pkg/analysis/patterns"
)

// removeSavedPatterns removes the patterns that releases up to 0.5.0 mined at ingest. They quote lines, and no delete
// request would erase them.
func (a *App) removeSavedPatterns() {
	if a.readOnly() || a.cfg.Common.PathPrefix == "" {
		return
	}
	err := os.Remove(filepath.Join(a.cfg.Common.PathPrefix, "patterns.gz"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		a.logger.Warn("cannot remove saved patterns", "err", err)
	}
}

// newPatternFinder builds what answers requests for patterns. It works without pattern_ingester, too.
func (a *App) newPatternFinder() *patterns.Finder {
	f := &patterns.Finder{Config: patterns.DefaultConfig(), Querier: a.querier, Messages: a.messageKeys}
	if a.patterns != nil {
		f.Config = *a.set.Patterns
	}
	return f
}

// messageKeys returns the keys of the message in a tenant's lines in JSON or logfmt.
func (a *App) messageKeys(tenant string) []string {
	l := a.limits.For(tenant)
	return patterns.MessageKeys(l.PatternIngesterTokenizableJSONDefault, l.PatternIngesterTokenizableJSONAppend,
		l.PatternIngesterTokenizableJSONSubtract)
}
