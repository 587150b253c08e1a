package app

import (
	"logstore/pkg/syslog"
)

// newSyslog builds the syslog listener, if the configuration has an address for it. Members of all targets may share a
// configuration, so a member without the role Write only leaves the listener out.
func (a *App) newSyslog() error {
	set := a.set.Syslog
	if set == nil {
		return nil
	}
	log := a.logger.With("component", "syslog")
	if !a.writes() {
		log.Info("not listening for syslog, which needs the target write or all", "target", a.set.Ring.Roles)
		return nil
	}
	deps := syslog.Deps{
		Distributor: pusher{a},
		Limits:      a.limits,
		Discards:    &a.discards,
		Ready:       a.ingester.Replayed,
		Registerer:  a.registry,
		Log:         log,
	}
	if set.TLS != nil {
		var err error
		if deps.TLS, err = a.serverTLS("syslog", set.TLS); err != nil {
			return err
		}
	}
	a.syslog = syslog.New(set.Config, deps)
	return nil
}

// listenSyslog binds the ports of the syslog listener, if there is one.
func (a *App) listenSyslog() error {
	if a.syslog == nil {
		return nil
	}
	return a.syslog.Listen()
}

// drainSyslog ends the connections of syslog while this member still stores lines. Syslog has no acknowledgements, so a
// message that is read later is lost if the peers stop, too.
func (a *App) drainSyslog() {
	if a.syslog != nil {
		a.syslog.CloseConnections()
	}
}
