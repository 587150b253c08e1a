package logcli

import (
	"context"
	"flag"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// labelsFlags are the flags of the command labels.
type labelsFlags struct {
	lookup
	query string
}

func labelsCommand() *cli.Command {
	var f labelsFlags
	return &cli.Command{
		Name:    "labels",
		Args:    "[LABEL] [SELECTOR|TERM...]",
		Summary: "list label names, or the values of one label",
		Help:    "  logstore labels\n  logstore labels -since=24h app env:prod\n\n" + connectHelp,
		Flags: func(set *flag.FlagSet) {
			f.register(set)
			set.StringVar(&f.query, "query", "", "only consider streams that match this `SELECTOR` or search")
		},
		Run: f.over(f.list),
	}
}

func (f *labelsFlags) list(
	ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string,
) (err error) {
	var name, selector string
	if len(args) > 0 && args[0] != "-" && isName(args[0]) {
		name = args[0]
		args = args[1:]
	}
	if f.query != "" {
		args = slices.Insert(args, 0, f.query)
	}
	if len(args) > 0 {
		selector, err = f.streamsOf(ctx, io, cl, args...)
		if err != nil {
			return err
		}
	}

	f.subject.inStore = true
	if model.LegacyValidation.IsValidLabelName(name) { // Only streams with the label have values.
		matchers, _ := syntax.ParseMatchers(selector) // An empty selector has none.
		f.subject.lines = withLabel(matchers, name)
		f.subject.namesAreLabels = true
	}

	list, err := listLabels(ctx, cl, span, name, selector)
	if err != nil {
		return err
	}
	return f.lines(io, list)
}

// listLabels returns the values of a label, or for an empty name the names of all labels. The selector may be empty.
func listLabels(
	ctx context.Context, cl *client.Client, span client.TimeRange, name, selector string,
) ([]string, error) {
	var list []string
	err := inParts(span, time.Millisecond, client.Forward, func(part client.TimeRange) (err error) {
		var found []string
		if name == "" {
			found, err = cl.Labels(ctx, selector, part)
		} else {
			found, err = cl.LabelValues(ctx, name, selector, part)
		}
		list = append(list, found...)
		return err
	})
	slices.Sort(list)
	return slices.Compact(list), err
}
