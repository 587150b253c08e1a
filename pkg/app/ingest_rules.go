package app

import (
	"context"

	"logstore/pkg/ingestrules"
)

// newIngestRules loads the file of ingest rules, if the configuration names one.
func (a *App) newIngestRules() error {
	if a.set.IngestRules.File == "" {
		return nil
	}
	var err error
	log := a.logger.With("component", "ingest-rules")
	a.ingestRules, err = ingestrules.NewLoader(a.set.IngestRules.Source(), log, a.registry)
	a.ruleHangups = notifyHangups()
	return err
}

// runIngestRules reloads the file of ingest rules periodically, and at once on SIGHUP.
func (a *App) runIngestRules(ctx context.Context) error {
	return a.ingestRules.Run(ctx, a.ruleHangups)
}
