package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"logstore/internal/background"
	"logstore/internal/certs"
	"logstore/internal/cpupool"
	"logstore/internal/diskbudget"
	"logstore/internal/imageargs"
	"logstore/internal/imagehealth"
	"logstore/internal/membudget"
	"logstore/internal/server"
	"logstore/internal/trace"
	"logstore/pkg/analysis/patterns"
	"logstore/pkg/api"
	"logstore/pkg/auth"
	"logstore/pkg/cache/dataversion"
	"logstore/pkg/cluster"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/cluster/rpc"
	"logstore/pkg/cluster/watermark"
	"logstore/pkg/compactor"
	"logstore/pkg/compactor/bundler"
	"logstore/pkg/compactor/leader"
	"logstore/pkg/config"
	"logstore/pkg/config/bucketset"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/deletes"
	"logstore/pkg/distributor"
	"logstore/pkg/format/logline"
	"logstore/pkg/format/schema"
	"logstore/pkg/ingester"
	"logstore/pkg/ingestrules"
	"logstore/pkg/limits"
	"logstore/pkg/logql/pipeline"
	"logstore/pkg/objstore"
	"logstore/pkg/push/discards"
	"logstore/pkg/querier"
	"logstore/pkg/querier/tail"
	"logstore/pkg/retention"
	"logstore/pkg/ring"
	"logstore/pkg/ruler"
	"logstore/pkg/ruler/alertmanager"
	"logstore/pkg/ruler/remotewrite"
	"logstore/pkg/savedqueries"
	"logstore/pkg/shipper"
	"logstore/pkg/store"
	"logstore/pkg/store/fsck"
	"logstore/pkg/store/inventory"
	"logstore/pkg/store/memberdir"
	"logstore/pkg/syslog"
	"logstore/pkg/wal"
)

// App is one logstore process.
type App struct {
	env      Environment
	cfg      *config.Config
	set      *componentconfig.Settings
	build    api.BuildInfo
	logger   *slog.Logger
	level    *slog.LevelVar
	registry *prometheus.Registry
	certs    *certs.Metrics
	memory   *membudget.Budget
	cpu      *cpupool.Pool
	disk     *diskbudget.Budget
	tracer   *trace.Tracer

	limits  *limits.Overrides
	runtime *config.Runtime
	buckets *bucketset.Buckets
	state   *bucketset.State
	caches  caches
	changes *dataversion.WriteCounters
	periods schema.Periods
	shipper *shipper.Shipper
	store   *store.Store
	// requests are the delete requests that queries obey. deletes is the same store, or nil without retention.
	requests, deletes *deletes.Store
	// currentBuckets have the index and the chunks of the period in which the process has started. A later period does
	// not count for readiness, because it would make all members unready at once.
	currentBuckets []objstore.Bucket
	// hidden counts the lines that delete requests hide.
	hidden      *querier.DeletePreview
	compactor   *compactor.Compactor
	bundler     *bundler.Bundler
	inventory   *inventory.Keeper
	discards    discards.Counter
	notices     *leader.Watch
	chunkKeys   *leader.KeyCheck
	ring        *ring.Ring
	rpcServer   *rpc.Server
	peers       *rpc.Pool
	members     *cluster.Members
	ledger      *completeness.Ledger
	repairer    *completeness.Repairer
	walIdentity *wal.Identity
	watermarks  *watermark.Tracker
	ingester    *ingester.Ingester
	distributor *distributor.Distributor
	querier     *querier.Querier
	tails       *tail.Server
	notifiers   *alertmanager.Tenants
	remote      *remotewrite.Writers
	ruler       *ruler.Cluster
	patterns    *patterns.Service
	auth        *auth.Authenticator
	hangups     chan os.Signal // SIGHUP, which reloads the file of users
	ingestRules *ingestrules.Loader
	ruleHangups chan os.Signal // SIGHUP, which reloads the file of ingest rules
	api         *api.API
	syslog      *syslog.Server

	states   server.States
	writable writable
	stopping stopRequest
	unshared *unsharedState
	// mayMissDeletes is set until the peers are expected to send this member their new delete requests.
	mayMissDeletes atomic.Bool
	// deletesNote is nil without a write-ahead log.
	deletesNote *memberdir.DeletesNote
	recovery    *memberdir.Recovery
	// tasks run in the background for requests that do not wait for them.
	tasks *background.Tasks
	// unlock releases the lock of the write-ahead log's directory; the end of the process does, too.
	unlock func() error
	// indexPlaces is the text of that lock.
	indexPlaces string
	// tempDir has all local files of a read-only store.
	tempDir string
}

// New builds the process; it starts nothing and keeps no port.
func New(setup *config.Setup, build api.BuildInfo, log io.Writer) (*App, error) {
	membudget.Configure(int64(setup.Config.Logstore.MemoryLimit))
	return NewIn(Environment{}, setup, build, log)
}

// NewIn is New for a process whose network, buckets or caches are replaced.
func NewIn(env Environment, setup *config.Setup, build api.BuildInfo, log io.Writer) (_ *App, err error) {
	cfg := setup.Config
	a := &App{env: env, cfg: cfg, build: build, stopping: stopRequest{c: make(chan struct{})}, level: &slog.LevelVar{}, registry: newRegistry(build), changes: dataversion.NewWriteCounters(), tasks: background.NewTasks(), unlock: func() error { return nil }}
	a.logger, a.certs = NewLogger(cfg, log, a.level), certs.NewMetrics(a.registry)
	a.discards.Log = a.logger
	LogSetup(a.logger, setup)
	server.TuneMemory(a.logger)
	a.memory = server.RequestMemory(a.registry)
	if err := a.isolate(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			a.removeTempDir()
		}
	}()
	if a.set, err = componentconfig.Check(a.cfg, a.host()); err != nil {
		return nil, err
	}
	if err := a.tryPorts(); err != nil {
		return nil, err
	}
	a.private().Umask()
	a.hideDirectories()
	a.writable.dirs = a.localDirectories()
	for _, step := range []struct {
		name string
		fn   func() error
	}{
		{"write-ahead log", a.lockWAL},
		{"disk", a.newDisk},
		{"limits", a.newLimits},
		{"ingest rules", a.newIngestRules},
		{"caches", a.newCaches},
		{"storage", a.newStorage},
		{"deletes", a.newDeletes},
		{"ring", a.newRing},
		{"tracing", a.newTracer},
		{"rpc", a.newRPC},
		{"ingester", a.newIngester},
		{"distributor", a.newDistributor},
		{"compactor", a.newCompactor},
		{"querier", a.newQuerier},
		{"remote write", a.newRemoteWrite},
		{"ruler", a.newRuler},
		{"patterns", a.newPatterns},
		{"authentication", a.newAuth},
		{"server", a.newAPI},
		{"syslog", a.newSyslog},
	} {
		if !a.writes() && slices.Contains(writePath, step.name) {
			continue
		}
		if err := step.fn(); err != nil {
			_ = a.unlock() // the first error is returned
			return nil, fmt.Errorf("cannot set up %s: %w", step.name, a.explainDirectories(err))
		}
		a.states.Set(step.name, "New")
	}
	a.restrictFiles()
	a.saveMemberName()
	a.warnOfDirectories()
	a.warnOfUnreadWAL()
	return a, nil
}

func (a *App) newLimits() error {
	var err error
	if a.limits, err = limits.New(a.cfg.Limits.Limits); err != nil {
		return err
	}
	a.runtime = config.NewRuntime(a.cfg, a.limits, a.logger, a.registry)
	return a.runtime.Load()
}

func (a *App) newIngester() error {
	deps := ingester.Deps{
		Store: a.store, Limits: a.limits, Periods: a.periods, LocalStreams: a.localStreams, Changes: a.changes, Answering: a.store.WhileAnswering, Transfer: a.transferOut(),
		Disk: a.disk, LogsLost: a.relockWAL,
		LogsDamaged: a.ledger.LoseWAL,
		Identity:    a.walIdentity,
		FS:          a.env.WALFiles,
		Registry:    a.registry, Log: a.logger.With("component", "ingester"),
	}
	if a.set.Store.SkipIndexes.Enabled {
		deps.SkipIndexes = a.store.SkipIndexes()
	}
	a.chunkKeys = leader.NewKeyCheck(a.notices, a.deletes, a.logger.With("component", "compactor"))
	deps.Keys = a.chunkKeys
	if a.set.Clustered {
		deps.IsSecondary = a.isSecondaryReplica
	}
	if a.set.Clustered && a.set.Copies > 1 {
		deps.Replicas = replicas{a}
		deps.IsReplicated = func() bool { return a.ring.Healthy() > 1 }
	}
	var err error
	if a.ingester, err = ingester.New(a.set.Ingester, deps); err != nil {
		return err
	}
	a.serveMembers()
	index, _ := a.buckets.Index() // newStorage has opened both.
	chunks, _ := a.buckets.Chunks()
	a.recovery = &memberdir.Recovery{
		Ingester: a.ingester,
		Config:   a.set.Ingester,
		Member:   a.ring.Self().ID,
		Bucket:   fsck.Bucket{Periods: a.periods, Index: index, Chunks: chunks, Dir: a.set.Ingester.WALDir},
		Store:    skipIndexingWriter{a.store, a.logger},
		Shipper:  a.shipper,
		Requests: a.requests,
		Frozen:   a.set.Deletes.Frozen,
		Policy:   func() retention.Policy { return a.set.Compactor.Policy(a.limits) },
		Logger:   a.logger,
	}
	return nil
}

func (a *App) runIngester(ctx context.Context) error {
	return a.recovery.RunAfter(ctx, memberdir.FindLokiWALs(a.cfg.LokiDirectories()))
}

func (a *App) newDistributor() error {
	index, err := a.buckets.Index()
	if err != nil {
		return err
	}
	deps := distributor.Deps{
		Limits: a.limits, Members: a.ring, Ingester: a.ingester, ID: a.ring.Self().ID,
		Rules:      a.ingestRules.Rules,
		Discards:   &a.discards,
		ClockSkew:  func() (time.Duration, bool) { return objstore.ClockSkew(index...) },
		Registerer: a.registry, Log: a.logger.With("component", "distributor"),
	}
	if a.set.Clustered {
		deps.Ring, deps.Peers, deps.Transfer = a.ring, a.peers, rpc.Transfers{Pool: a.peers}
		deps.SyncIngester = a.ingester.SyncLog
		deps.Isolated, deps.Watermarks = a.members.Isolated, a.ledger.Watermarks
		deps.Ledger, deps.ZoneAware, deps.FreeBytes = a.ledger, a.set.Ring.ZoneAware, a.freeForHints
	}
	if a.distributor, err = distributor.New(a.set.Distributor, deps); err == nil {
		a.watermarks.Track(a.rpcServer, a.recovery, a.shipper, a.distributor)
	}
	return err
}

// newPatterns builds the background work of pattern_ingester, if it is enabled.
func (a *App) newPatterns() (err error) {
	if a.set.Patterns == nil {
		return nil
	}
	a.patterns, err = patterns.NewService(*a.set.Patterns, patterns.Deps{
		Logger:  a.logger.With("component", "patterns"),
		Observe: a.observe,
		Owns: func(tenant string, hash uint64) bool {
			owner, ok := a.ring.Owner(ring.Token(tenant, hash))
			return !ok || owner.Self
		},
		Counts: func(tenant string) bool { return a.limits.For(tenant).MetricAggregationEnabled }, Push: pusher{a}.Push,
		Detector: func(tenant string) *logline.Detector { return pipeline.LevelDetector(a.limits.For(tenant)) },
	})
	return err
}

func (a *App) newAPI() error {
	var rules *ruler.Cluster
	if a.set.Rules.Served {
		rules = a.ruler
	}
	saved := savedqueries.New(a.set.SavedQueries, a.state.SavedQueries)
	a.api = api.New(a.set.API, api.Deps{
		SavedQueries: saved, AlertmanagerURL: a.alertmanagerURL, TryAlert: a.tryAlert,
		Missing:       a.ledger.Missing,
		Usage:         a.newUsageReporter(),
		Discards:      &a.discards,
		Tailer:        a.tails,
		Pool:          a.cpu,
		PreviewDelete: a.querier.PreviewDelete,
		Distributor:   pusher{a}, Querier: a.querier, Limits: a.limits, Memory: a.memory,
		Flush: a.flush, Ready: a.ready, Services: a.states.All,
		WriteConfig: a.cfg.WriteYAML, WriteValues: config.WriteValues, Ring: func() []api.RingMember { return api.RingMembers(a.ring) }, Forget: a.forget, Gossip: a.ring.GossipStatus,
		AllTenants: a.newTenantLister().List, Patterns: a.newPatternFinder(), OffersPatterns: a.patterns != nil, Ruler: rules, Auth: a.auth, Tracer: a.tracer,
		Deletes: a.deletes, DeletedLines: a.hidden.Count, Compactor: a.compactorStatus,
		Tenants: func() []api.TenantReport {
			if !a.writes() {
				return api.TenantReports(nil, nil, a.limits)
			}
			return api.TenantReports(a.ingester.Streams(), a.distributor.Tenants(), a.limits)
		}, Storage: a.storageReport, Disk: a.disk.Reports,
		Shutdown: server.ShutdownMarker(a.set.Server.ShutdownMarker), ShutdownIngester: a.shutdownIngester, LogLevel: a.level, Build: a.build,
		Logger: a.logger.With("component", "http"), Registerer: a.registry, Gatherer: a.registry,
	})
	return nil
}

// listen binds the port for HTTP.
func (a *App) listen() (*server.Server, error) {
	set := &a.set.Server
	cfg := server.ServerConfig{
		Network: set.HTTP.Network, Address: set.HTTP.Address, ConnLimit: set.HTTP.ConnLimit, Grace: set.Grace,
		HeaderTimeout: set.HeaderTimeout, ReadTimeout: set.ReadTimeout, WriteTimeout: set.WriteTimeout, IdleTimeout: set.IdleTimeout,
		Sockets: a.env.Network,
	}
	cfg.AlsoIPv6Loopback = a.cfg.ChoseLoopback() && set.HTTP.Network == "tcp"
	if set.HTTP.TLS != nil {
		var err error
		if cfg.TLS, err = a.serverTLS("http", set.HTTP.TLS); err != nil {
			return nil, err
		}
	}
	s, err := server.Listen(cfg, a.api, a.api.CloseTails, a.logger.With("component", "http"))
	if err != nil {
		return nil, fmt.Errorf("cannot listen for HTTP on %s (server.http_listen_address, server.http_listen_port): %w", cfg.Address, err)
	}
	// The image cannot see where its port is published. Without a file of its user, that is usually loopback.
	file, _ := a.cfg.Source()
	isLocal := !reachableFromNetwork(s.Addr()) || imageargs.IsUnconfigured(file)
	if a.cfg.ChoseLoopback() || isLocal && a.auth == nil {
		a.api.RefuseForeignHosts()
	}
	return s, nil
}

// ready returns nil if the process is ready, otherwise the reason.
func (a *App) ready() error {
	if a.states.All()["server"] == "Stopping" {
		return errors.New("Application is stopping")
	}
	for _, b := range a.currentBuckets {
		if err := objstore.Misconfigured(b); err != nil {
			return fmt.Errorf("Object store not ready: %w", err)
		}
	}
	if err := a.ring.Ready(); err != nil && !a.writes() {
		return fmt.Errorf("Member not ready: %w", err)
	}
	if err := cmp.Or(a.sourcesReady(), a.ring.Ready()); err != nil {
		return fmt.Errorf("Ingester not ready: %w", err)
	}
	if err := a.shipper.Ready(); err != nil {
		return fmt.Errorf("Index not ready: %w", err)
	}
	if a.mayMissDeletes.Load() {
		return errors.New("Member not ready: its peers may not have discovered it yet")
	}
	return a.writable.check()
}

// Run serves until ctx ends and then stops in the order of the package comment. It returns the first failure.
func (a *App) Run(ctx context.Context) error {
	defer a.removeTempDir()
	srv, err := a.listen()
	if err != nil {
		return err
	}
	calls, err := a.listenRPC()
	if err != nil {
		return errors.Join(err, srv.Close())
	}
	if err := a.listenSyslog(); err != nil {
		return errors.Join(err, srv.Close(), calls.Close())
	}
	a.forgetEmptyDays()
	parts := server.NewGroup(ctx, a.logger, &a.states)
	// Bottom up: the last part started is the first one stopped.
	parts.Start("tracing", a.tracer.Run)
	server.ReserveMemory(a.disk.MemoryBound())
	parts.Start("disk", a.disk.Run)
	parts.Start("limits", a.runtime.Run)
	parts.Start("ingest rules", server.IfAny(a.ingestRules != nil, a.runIngestRules))
	parts.Start("caches", a.caches.run)
	a.startState(ctx)
	for _, b := range a.currentBuckets {
		a.tasks.Go(func(ctx context.Context) { objstore.Confirm(ctx, b) })
	}
	a.ledger.Register(ctx, a.writes() && a.recovery.HasLocalLines())
	parts.Start("ring", a.ring.Run)
	parts.Start("peers", a.runPeers)
	a.readDeletes(ctx)
	if a.applyMissedDeletes(ctx) != nil { // The process stops, and must neither upload nor hand over its lines.
		a.tasks.End()
		stopped := parts.Stop("ring", "peers", "caches", "ingest rules", "limits", "disk", "tracing")
		return errors.Join(stopped, srv.Close(), calls.Close(), a.unlock())
	}
	parts.Start("deletes", a.runState)
	parts.Start("shipper", a.runIndex)
	if a.writes() {
		parts.Start("ingester", a.runIngester)
		parts.Start("distributor", a.distributor.Run)
	}
	if a.repairer != nil {
		a.tasks.Go(a.repairer.Run)
	}
	if a.runsJobs() {
		parts.Start("compactor", a.runCompactor)
		parts.Start("notifier", a.notifiers.Run)
		parts.Start("remote write", a.runRemoteWrite)
		parts.Start("ruler", a.ruler.Run)
	}
	a.removeSavedPatterns()
	parts.Start("patterns", server.IfAny(a.patterns != nil, a.patterns.Run))
	grpcAddr := "none"
	if calls != nil {
		grpcAddr = calls.Addr().String()
		parts.Start("rpc", func(ctx context.Context) error { return a.rpcServer.Serve(ctx, calls) })
	}
	parts.Start("authentication", server.IfAny(a.auth != nil, a.runAuth))
	imagehealth.Publish(a.readyURL(srv.Addr()))
	parts.Start("server", srv.Run)
	parts.Start("syslog", server.IfAny(a.syslog != nil, a.syslog.Run))
	for _, name := range []string{"querier", "storage"} {
		a.states.Set(name, "Running") // these have no goroutine of their own
	}
	starting, started := context.WithCancel(ctx)
	var waiting sync.WaitGroup
	waiting.Go(func() { a.activate(starting) })
	waiting.Go(func() { a.saveSchemaHistory(starting) })
	waiting.Go(func() { a.findUncovered(starting) })
	waiting.Go(func() { a.checkRestore(starting) })
	a.logger.Info("logstore started", "version", a.build.Version, "http", srv.Addr(), "grpc", grpcAddr, "target", a.cfg.Target)
	a.logHowToOpen(srv.Addrs())
	a.logPorts(srv.Addr(), grpcAddr)
	parts.Wait(a.stopping.c)
	started() // cancels what still waits for the start, also if ctx has not ended
	waiting.Wait()
	a.logger.Info("stopping", "cause", cmp.Or(context.Cause(ctx), errRequested))
	a.states.Set("server", "Stopping")
	a.beginLeaving()
	a.ledger.BeginStop()
	a.delayShutdown(ctx)
	a.lastStop()
	imagehealth.Publish("") // Another process may take the port while this one flushes.
	err = parts.Stop("syslog", "server", "authentication")
	a.tasks.End() // no request starts a task any more
	err = errors.Join(err, parts.Stop("ruler", "remote write", "notifier", "patterns", "compactor", "ingester", "distributor"))
	if !a.writes() {
		err = errors.Join(err, parts.Stop("ring", "rpc")) // The parts of queries that still run here need the index.
	}
	err = errors.Join(err, parts.Stop("shipper"))
	a.noteEmptyDays(context.WithoutCancel(ctx), true)
	a.reportStop(context.WithoutCancel(ctx))
	err = errors.Join(err, parts.Stop("ring", "rpc", "peers", "deletes", "caches", "ingest rules", "limits", "disk", "tracing"))
	if closeErr := errors.Join(a.unlock(), a.buckets.Close()); closeErr != nil {
		a.logger.Warn("cannot close files or object store connections during shutdown", "err", closeErr)
	}
	if err == nil {
		a.logger.Info("logstore stopped")
	}
	return err
}

// errRequested is the cause if the process stops without a signal.
var errRequested = errors.New("a shutdown request or a failed component")

// delayShutdown keeps serving for shutdown_delay, so that load balancers see /ready fail.
func (a *App) delayShutdown(ctx context.Context) {
	if a.set.Server.Delay <= 0 || ctx.Err() == nil {
		return
	}
	a.logger.Info("shutdown delayed, still serving requests", "shutdown_delay", a.set.Server.Delay)
	time.Sleep(a.set.Server.Delay)
}
