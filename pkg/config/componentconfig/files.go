package componentconfig

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"logstore/internal/certs"
	"logstore/pkg/config"
)

// files reads the files that the configuration names: certificates, users, and limits of tenants. It also checks the
// hosts on which the process listens, and that its lines outlast a stop. It returns all errors.
func (s *Settings) files(machine Host) error {
	var errs config.Errors
	check := func(path string, err error) {
		if err != nil {
			errs = append(errs, s.cfg.Errorf(path, err))
		}
	}
	for path, t := range map[string]*certs.ServerConfig{"server.http_tls_config": s.Server.HTTP.TLS, "server.grpc_tls_config": s.Server.GRPC.TLS} {
		if t != nil {
			check(path, t.Check())
		}
	}
	if s.Syslog != nil && s.Syslog.TLS != nil {
		check(syslogTLSKey, s.Syslog.TLS.Check())
	}
	clients := map[string]*ClientTLS{"ingester_client.grpc_client_config": s.MemberTLS}
	if s.GossipTLS != nil {
		clients["memberlist.tls_enabled"] = &s.GossipTLS.ClientTLS
	}
	for _, c := range s.Caches {
		clients["cache "+c.Name] = c.MemcachedTLS
	}
	for path, t := range clients {
		if t != nil {
			check(path, t.Check())
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Buckets)) {
		if s3 := s.Buckets[name].S3; s3 != nil && s3.HTTP.CAFile != "" {
			check(s.cfg.BlockOf(name)+".http_config.ca_file", ClientTLS{Files: certs.Files{CAFile: s3.HTTP.CAFile}}.Check())
		}
	}
	for _, one := range s.sockets() {
		check(one.hostKey, listenable(one.host, machine.lookup))
	}
	for key, dir := range s.directoriesWithLines() {
		check(key, machine.outlastsService(dir))
	}
	s.Ruler.InPrivateTmp = machine.outlastsService(s.Rules.Directory) != nil // A store without rules may start.
	if s.Clustered {
		if info, err := os.Stat(s.Ring.TokensFile); err == nil && info.IsDir() {
			check("ingester.lifecycler.tokens_file_path", fmt.Errorf("%s is a directory", s.Ring.TokensFile))
		}
	}
	check("logstore.auth.file", s.cfg.CheckUsers())
	check("logstore.auth.file", s.checkClosed())
	rules, err := s.IngestRules.Read()
	check("logstore.ingest_rules.file", err)
	if rules != nil {
		s.FileWarnings = rules.Warnings
	}
	check("runtime_config.file", s.overrides())
	check("schema_config.configs", s.checkSchemaHistory(time.Now()))
	if len(errs) > 0 {
		return errs.Sorted()
	}
	return nil
}

// overrides reads the limits of single tenants, and validates the settings that result from them.
func (s *Settings) overrides() error {
	tenants, warnings, err := s.cfg.CheckOverrides()
	if err != nil {
		return err
	}
	s.FileWarnings = append(s.FileWarnings, warnings...)
	var errs []error
	for _, tenant := range slices.Sorted(maps.Keys(tenants)) {
		lim := tenants[tenant]
		_, _, alerts := s.AlertmanagerOf(tenant, &lim)
		_, receivers := s.ReceiversOf(tenant, &lim)
		errs = append(errs, wrapped("overrides."+tenant, errors.Join(alerts, receivers)))
	}
	return errors.Join(errs...)
}
