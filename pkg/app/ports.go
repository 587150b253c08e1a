package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
)

// tryPorts fails a start that cannot have its ports, before it has changed anything.
func (a *App) tryPorts() error {
	if a.env.Network != nil {
		return nil // The ports are not those of the system.
	}
	switch err := a.set.TryPorts(context.Background()); {
	case errors.Is(err, syscall.EADDRINUSE) && a.readOnly():
		return fmt.Errorf("%w: to run alongside Loki, choose another port, such as -server.http-listen-port=3101", err)
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%w: if Loki runs here with this configuration, stop it or add -read-only; if you only "+
			"change the port, both would write to the same files", err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w: a port below 1024 needs the capability CAP_NET_BIND_SERVICE", err)
	default:
		return err
	}
}
