package app

import (
	"os"

	"logstore/internal/trace"
)

// newTracer builds the tracer, if an exporter is configured.
func (a *App) newTracer() error {
	if a.set.Tracing == nil {
		return nil
	}
	c := *a.set.Tracing
	if c.SampleRatio == 1 && os.Getenv("OTEL_TRACES_SAMPLER") != "" {
		c.SampleRatio = -1 // the environment configures the sampler
	}
	var err error
	a.tracer, err = trace.New(c, a.logger.With("component", "tracing"))
	return err
}
