package app

import (
	"io"
	"log/slog"
	"strings"

	"logstore/internal/membudget"
	"logstore/internal/server"
	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
)

// NewLogger returns the process's logger. A level that is given follows the configuration and may be changed later.
func NewLogger(cfg *config.Config, w io.Writer, level *slog.LevelVar) *slog.Logger {
	if level == nil {
		level = &slog.LevelVar{}
	}
	how := componentconfig.LogOf(cfg)
	level.Set(how.Level)
	return server.NewLogger(w, level, how.JSON)
}

// LogSetup logs the file that was read, the keys without effect and the warnings.
func LogSetup(logger *slog.Logger, setup *config.Setup) {
	if setup.File != "" {
		logger.Info("configuration read", "file", setup.File)
	}
	if len(setup.NoEffect) > 0 {
		logger.Warn("configuration keys have no effect", "keys", strings.Join(setup.NoEffect, ","))
	}
	for _, w := range setup.Warnings {
		logger.Warn(w)
	}
}

// host returns the properties of this process that its settings depend on.
func (a *App) host() componentconfig.Host {
	h := componentconfig.ThisHost()
	h.Name, h.Memory, h.Version = a.memberName(h.Name), membudget.Available(), a.build.Version
	return h
}
