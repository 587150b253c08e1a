package componentconfig

import (
	"path/filepath"

	"logstore/pkg/config"
	"logstore/pkg/shipper/deliveries"
)

// Deliveries says where a member notes which bucket has its lines, and how commands find its configuration.
func Deliveries(cfg *config.Config) *deliveries.Config {
	file, expandEnv := cfg.Source()
	if absolute, err := filepath.Abs(file); err == nil && file != "" {
		file = absolute
	}
	c := &deliveries.Config{ConfigFlags: deliveries.ConfigFlags(file, expandEnv)}
	if prefix := cfg.Common.PathPrefix; prefix != "" {
		c.File = filepath.Join(prefix, deliveries.FileName)
	}
	return c
}
