package app

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"logstore/pkg/auth"
)

// newAuth loads the file of users, if the configuration names one.
func (a *App) newAuth() error {
	if a.set.Users.File == "" {
		return nil
	}
	var err error
	a.auth, err = auth.New(a.cfg.Users(), a.logger.With("component", "auth"), a.registry)
	a.hangups = notifyHangups()
	return err
}

// notifyHangups returns a channel of SIGHUP. It is for the life of the process, which an unhandled SIGHUP would end.
func notifyHangups() chan os.Signal {
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	return hangups
}

// runAuth reloads the file of users periodically, and at once on SIGHUP.
func (a *App) runAuth(ctx context.Context) error {
	return a.auth.Run(ctx, a.hangups)
}
