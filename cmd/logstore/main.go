// Command logstore is a Loki-compatible log store in one process: see README.md, and logstore -help.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	_ "time/tzdata" // time zones for templates, on a machine without tzdata

	"logstore/internal/failpoint"
	"logstore/internal/imageargs"
	"logstore/internal/imagehealth"
	"logstore/internal/monotime"
	"logstore/pkg/api"
	"logstore/pkg/app"
	"logstore/pkg/config"
	"logstore/pkg/config/componentconfig"
	"logstore/pkg/tools/cli"
)

// Set by the linker, see the Makefile.
var (
	version   = ""
	revision  = "unknown"
	branch    = "unknown"
	buildUser = ""
	buildDate = ""
)

func main() {
	os.Exit(run(imageargs.OrDefaults(os.Args[1:]), os.Stdout, os.Stderr))
}

// run returns the exit code: 0 for a clean end, 1 for a failure while running, 2 for an invalid command line or
// configuration.
func run(args []string, stdout, stderr io.Writer) int {
	stdout, stderr = cli.Sanitize(stdout), cli.Sanitize(stderr)
	if root := commands(); root.Names(args) {
		return runCommand(root, args, stdout, stderr)
	}
	setup, err := config.Load(args, os.LookupEnv)
	if err == nil && imageargs.UsesCopiedConfig(os.Args[1:]) {
		err = checkCopiedConfig(setup.Config, imageargs.DataDir)
	}
	if err != nil {
		fmt.Fprintf(stderr, "logstore: %v\n", err)
		return 2
	}
	if names, err := failpoint.Activate(os.Getenv(failpoint.Variable)); err != nil {
		fmt.Fprintf(stderr, "logstore: %v\n", err)
		return 2
	} else if len(names) > 0 {
		fmt.Fprintf(stderr, "logstore: failpoints are on: %v\n", names)
	}
	build := api.BuildInfo{
		Version: version, Revision: revision, Branch: branch, BuildUser: buildUser, BuildDate: buildDate, GoVersion: runtime.Version(),
	}
	switch {
	case setup.Help:
		err = writeHelp(stdout)
	case setup.Version:
		err = writeVersion(stdout)
	case setup.ListTargets:
		_, err = fmt.Fprintln(stdout, "all\nbackend\nread\nwrite")
	case setup.Health:
		return runCommand(commands(), []string{"health", "-url=" + setup.HealthURL}, stdout, stderr)
	case setup.VerifyOnly:
		app.LogSetup(app.NewLogger(setup.Config, stderr, nil), setup)
		if _, err = componentconfig.Verify(setup.Config, componentconfig.ThisHost()); err == nil {
			_, err = fmt.Fprintln(stderr, "config is valid")
		}
	default:
		err = serve(setup, build, stderr)
	}
	if err != nil && !errors.Is(err, context.Canceled) {
		fmt.Fprintf(stderr, "logstore: %v\n", err)
		return 1
	}
	return 0
}

// serve runs the store until a signal stops it. A second signal ends it at once.
func serve(setup *config.Setup, build api.BuildInfo, stderr io.Writer) error {
	imagehealth.Publish("")
	if setup.PrintConfig {
		if err := setup.Config.WriteYAML(stderr, config.ModeEffective); err != nil {
			return err
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), stopSignals(setup.Config)...)
	defer stop()
	go monotime.Watch(ctx)
	a, err := app.New(setup, build, stderr)
	if err != nil {
		return err
	}
	run, end := context.WithCancelCause(context.Background())
	defer end(nil)
	// The default is restored before the shutdown begins: the second signal kills.
	context.AfterFunc(ctx, func() { why := context.Cause(ctx); stop(); end(why) })
	return a.Run(run)
}

// stopSignals returns the signals that stop the store. SIGHUP is one of them, unless it reloads users or ingest rules,
// or is ignored, as under nohup: the system sends it when a terminal closes, and to a stopped process (SIGSTOP) when its
// parent ends. By default it would end the process without a log line.
func stopSignals(cfg *config.Config) []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if cfg.Logstore.Auth.File == "" && cfg.Logstore.IngestRules.File == "" && !signal.Ignored(syscall.SIGHUP) {
		signals = append(signals, syscall.SIGHUP)
	}
	return signals
}
