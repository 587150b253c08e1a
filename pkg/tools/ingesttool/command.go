package ingesttool

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/config"
	"logstore/pkg/limits"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/logfile"
)

// Command returns the command `ingest-rules`.
func Command() *cli.Command {
	var o options
	test := &cli.Command{
		Name:    "test",
		Args:    "RULES LOGFILE",
		Summary: "show what a file of ingest rules does to the lines of a log file",
		Help: `It needs no running store. It prints the first lines that each rule drops, masks or labels, and
then the number of lines and bytes that each rule affects.

LOGFILE may be compressed; - is the standard input. Each line is one entry.

Without -label, every rule's selector is assumed to match. Without -org-id, every rule's tenants are assumed to match.

  logstore ingest-rules test rules.yaml /var/log/nginx/access.log -label app=nginx`,
		Flags: o.register,
		Run: func(ctx context.Context, out *cli.IO, args []string) error {
			return o.test(ctx, out, args[0], args[1])
		},
	}
	return &cli.Command{
		Name:    "ingest-rules",
		Summary: "test the rules that drop, mask and label pushed lines (logstore.ingest_rules.file)",
		Sub:     []*cli.Command{test},
	}
}

// options are the flags of the command.
type options struct {
	labels     map[string]string
	metadata   map[string]string
	tenant     string
	configFile string
	examples   int
	print      bool
}

func (o *options) register(set *flag.FlagSet) {
	o.labels, o.metadata = map[string]string{}, map[string]string{}
	set.Func("label", "stream label as `NAME=VALUE`; may be repeated", cli.Pairs(o.labels))
	set.Func("metadata", "structured metadata to add to each line, as `NAME=VALUE`; may be repeated",
		cli.Pairs(o.metadata))
	set.StringVar(&o.tenant, "org-id", "", "`TENANT` that pushes the lines")
	set.StringVar(&o.tenant, "tenant", "", "alias for -org-id: the `TENANT` that pushes the lines")
	set.StringVar(&o.configFile, "config.file", "",
		"configuration `FILE` of the store, if it changes how service names, levels or fields are discovered")
	set.IntVar(&o.examples, "examples", 5, "number of `LINES` to show for each rule")
	set.BoolVar(&o.print, "print", false, "print only the lines that would be stored, all of them")
}

func (o *options) test(ctx context.Context, out *cli.IO, rulesFile, logFile string) error {
	if rulesFile == "" {
		return cli.Usagef("the rules file name is empty")
	}
	if o.tenant != "" && !tenant.Valid(o.tenant) {
		return cli.Usagef("-org-id: %q is not a single valid tenant ID", o.tenant)
	}
	rules, err := config.IngestRules{File: rulesFile}.Read()
	if err != nil {
		return cli.Usagef("%w", err)
	}
	for _, warning := range append(rules.Warnings, rules.Cautions...) {
		out.Notef("warning: %s", warning)
	}
	lim, err := o.limits(out)
	if err != nil {
		return cli.Usagef("%w", err)
	}
	if len(o.labels) == 0 {
		out.Notef("No -label is given, so every rule's selector is assumed to match.")
		rules.IgnoreSelectors()
		o.labels["filename"] = logFile
	}
	if o.tenant == "" {
		if rules.IgnoreTenants() {
			out.Notef("No -org-id is given, so every rule's tenants are assumed to match.")
		}
		o.tenant = tenant.Default
	}
	var metadata []model.Pair
	for name, value := range o.metadata {
		metadata = append(metadata, model.Pair{Name: name, Value: value})
	}
	t, err := newTrial(rules, lim, labels.FromMap(o.labels).String(), metadata)
	if err != nil {
		return err
	}
	r := newReport(out, o.examples, o.print)
	ctx = tenant.Inject(ctx, o.tenant)
	err = eachLine(out.Stdin, logFile, func(e logfile.Entry) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := t.push(ctx, e); err != nil {
			return cli.Usagef("the store would refuse line %d: %w", e.Line, err)
		}
		return r.add(e, t)
	})
	if err != nil {
		return errors.Join(r.flush(), err)
	}
	return r.finish(t)
}

// limits returns the defaults with the tenant's settings of discovery, and without the limits that refuse lines.
func (o *options) limits(out *cli.IO) (limits.Limits, error) {
	lim := limits.DefaultLimits()
	lim.RejectOldSamples, lim.IngestionRateMB, lim.MaxLineSize = false, 0, 0
	if o.configFile == "" {
		return lim, nil
	}
	setup, err := config.Load([]string{"-config.file=" + o.configFile}, out.LookupEnv)
	if err != nil {
		return lim, err
	}
	overrides, err := setup.Config.ReadOverrides()
	own, ok := overrides[o.tenant]
	if !ok {
		own = setup.Config.Limits.Limits
	}
	lim.DiscoverServiceName, lim.DiscoverGenericFields = own.DiscoverServiceName, own.DiscoverGenericFields
	lim.DiscoverLogLevels, lim.LogLevelFields = own.DiscoverLogLevels, own.LogLevelFields
	lim.LogLevelFromJSONMaxDepth = own.LogLevelFromJSONMaxDepth
	return lim, err
}

// eachLine calls a function for each line of a file, or of the standard input if the name is "-".
func eachLine(stdin io.Reader, name string, do func(logfile.Entry) error) error {
	text := stdin
	if name != "-" {
		file, err := logfile.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
		text = file
	}
	reader, err := logfile.NewReader(text, logfile.Options{Raw: true})
	for err == nil {
		var e logfile.Entry
		if e, err = reader.Next(); err != nil {
			break
		}
		if err := do(e); err != nil {
			return err
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return fmt.Errorf("cannot read %s: %w", name, err)
}
