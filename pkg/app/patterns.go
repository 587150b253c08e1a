package app

import "logstore/pkg/patterns"

// newPatternFinder builds what answers requests for patterns. It works without pattern_ingester, too.
func (a *App) newPatternFinder() *patterns.Finder {
	f := &patterns.Finder{Config: patterns.DefaultConfig(), Querier: a.querier, Messages: a.messageKeys}
	if a.patterns != nil {
		f.Config = *a.set.Patterns
		f.Ingest = a.patterns.Saved
	}
	return f
}

// messageKeys returns the keys of the message in a tenant's lines in JSON or logfmt.
func (a *App) messageKeys(tenant string) []string {
	l := a.limits.For(tenant)
	return patterns.MessageKeys(l.PatternIngesterTokenizableJSONDefault, l.PatternIngesterTokenizableJSONAppend,
		l.PatternIngesterTokenizableJSONSubtract)
}
