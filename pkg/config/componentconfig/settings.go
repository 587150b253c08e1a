package componentconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"logstore/internal/trace"
	"logstore/pkg/analysis/patterns"
	"logstore/pkg/api"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/compactor"
	"logstore/pkg/config"
	"logstore/pkg/deletes"
	"logstore/pkg/distributor"
	"logstore/pkg/format/schema"
	"logstore/pkg/ingester"
	"logstore/pkg/limits"
	"logstore/pkg/objstore"
	"logstore/pkg/querier"
	"logstore/pkg/querier/tail"
	"logstore/pkg/ring"
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/alertmanager"
	"logstore/pkg/ruler/remotewrite"
	"logstore/pkg/savedqueries"
	"logstore/pkg/shipper"
)

// Host has the settings that come from the machine and the build.
type Host struct {
	// Name is the default name of the member.
	Name string
	// Memory is how many bytes the process may use.
	Memory int64
	// Version is the version of the build.
	Version string

	// mounts is the text of /proc/self/mountinfo.
	mounts string
	lookup func(ctx context.Context, name string) ([]string, error) // of tests; nil: the resolver of the system
}

// ThisHost describes this machine, as far as a check of a configuration needs it.
func ThisHost() Host {
	name, err := os.Hostname()
	if err != nil {
		name = "logstore"
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // Only Linux has it.
	return Host{Name: name, Memory: 1 << 30, mounts: string(mounts)}
}

// Settings has the Config of every package.
type Settings struct {
	// Member identifies this process among the members, Instance in the bucket.
	Member, Instance string
	// Clustered is true if there may be other members. Copies is the replication factor.
	Clustered bool
	Copies    int
	// AcceptUnrecorded lets no write wait for the record of its placement.
	AcceptUnrecorded bool

	Log    Log
	Server Server
	API    api.Config
	Users  Users
	// IngestRules names the file of the rules that the distributor applies.
	IngestRules config.IngestRules
	Tracing     *trace.Config // nil: off
	// FileWarnings name the probable mistakes in the files that Check has read.
	FileWarnings []string

	Limits    limits.Limits
	Overrides config.RuntimeFile

	Ring      ring.Config // without Gossip.TLS
	GossipTLS *GossipTLS
	RPC       rpc.Config // without Tracer and TLS
	MemberTLS *ClientTLS

	Periods schema.Periods
	Buckets map[string]Bucket // by the names of object stores
	Hedging objstore.HedgeConfig
	Index   shipper.Config
	// IndexStores has the name of the object store of each period's index.
	IndexStores []string
	Store       ChunkReads
	Caches      []Cache

	Ingester    ingester.Config
	Distributor distributor.Config
	Patterns    *patterns.Config // nil: off
	Syslog      *Syslog          // nil: off
	Querier     querier.Config
	Tail        tail.Config
	Sources     Sources

	SavedQueries savedqueries.Config

	Compactor     compactor.Config
	Deletes       deletes.Config
	SkipIndexesAt SkipIndexesAt

	Ruler        ruler.Config
	Rules        Rules
	Alertmanager alertmanager.Config // of a tenant without settings of its own
	RemoteWrite  remotewrite.Config  // without Targets and Replay
	Receivers    []remotewrite.Target

	cfg *config.Config
}

// builder builds Settings and collects the errors.
type builder struct {
	*Settings
	host Host
	errs config.Errors
}

// check collects an error of a key or a block.
func (m *builder) check(path string, err error) {
	if err == nil {
		return
	}
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, one := range joined.Unwrap() {
			m.check(path, one)
		}
		return
	}
	m.errs.Add(m.cfg.Errorf(path, err))
}

// New builds and validates the settings of all packages. The error has all mistakes.
func New(cfg *config.Config, host Host) (*Settings, error) {
	m := &builder{Settings: &Settings{cfg: cfg}, host: host}
	m.Member = cmp.Or(cfg.Ingester.Lifecycler.ID, host.Name)
	m.Instance = cmp.Or(cfg.Storage.BoltDBShipper.IngesterName, m.Member)
	m.Clustered = cfg.Ingester.Lifecycler.Ring.KVStore.Store == config.RingMemberlist
	m.Copies = 1
	if m.Clustered {
		m.Copies = max(1, cfg.Ingester.Lifecycler.Ring.ReplicationFactor)
		m.AcceptUnrecorded = cfg.Logstore.AcceptUnrecordedWrites
	}
	m.Limits, m.Overrides = cfg.Limits.Limits, cfg.RuntimeConfig
	for _, block := range []func(){
		m.server, m.ring, m.storage, m.caches, m.ingester, m.querier, m.compactor, m.ruler, m.syslog,
	} {
		block()
	}
	if len(m.errs) > 0 {
		return nil, m.errs.Sorted()
	}
	return m.Settings, nil
}

// Check builds the settings and reads the files and resolves the listen addresses that they name, as the start of the
// process does. The error has all mistakes.
func Check(cfg *config.Config, host Host) (*Settings, error) {
	s, err := New(cfg, host)
	if err != nil {
		return nil, err
	}
	return s, s.files(host)
}

// Verify is Check for the commands that judge a configuration without starting it. It is stricter about the sockets.
func Verify(cfg *config.Config, host Host) (*Settings, error) {
	s, err := Check(cfg, host)
	if err != nil {
		return nil, err
	}
	return s, s.checkSockets(host)
}

// override replaces a value by v unless v is zero.
func override[T comparable](to *T, v T) {
	var zero T
	if v != zero {
		*to = v
	}
}

// wrapped adds the name of a key or a tenant to an error.
func wrapped(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}

var errCertificate = errors.New("tls_cert_path and tls_key_path are required: each member also acts as a TLS server")
