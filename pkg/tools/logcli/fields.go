package logcli

import (
	"cmp"
	"context"
	"flag"
	"slices"
	"strconv"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// fields are the flags of `detected-fields`.
type fields struct {
	lookup
	client.FieldSearch
}

// defaultLineLimit is the number of lines that are sampled unless -line-limit is given.
const defaultLineLimit = 1000

func fieldsCommand() *cli.Command {
	f := &fields{}
	return &cli.Command{
		Name: "detected-fields", Args: "QUERY|TERM... [FIELD]",
		Summary: "list the fields found in log lines, or the values of one field",
		Help: "Fields are read from structured metadata, and from JSON or logfmt. They come from all lines of the " +
			"time range,\n" +
			"or from the newest lines if the query has filters. Values come from the newest lines.\n\n  logstore " +
			"detected-fields '{app=\"web\"}'\n  logstore detected-fields '{app=\"web\"}' status\n\n" +
			connectHelp,
		Flags: func(set *flag.FlagSet) {
			f.lookup.register(set)
			set.IntVar(&f.Limit, "limit", 100, "maximum number of `FIELDS`, or values, to list")
			set.IntVar(&f.LineLimit, "line-limit", 0,
				"examine only this many of the newest `LINES`, up to the store's own limit")
		},
		Run: f.over(func(ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string) error {
			f.Catalogue, f.LineLimit = f.LineLimit == 0, cmp.Or(f.LineLimit, defaultLineLimit)
			var field string
			if last := len(args) - 1; last > 0 && (isName(args[last]) || isLogQL(args[0])) {
				field = args[last]
				args = args[:last]
			}
			query, err := f.linesOf(ctx, io, cl, args...)
			if err != nil {
				return err
			}
			err = f.do(ctx, io, cl, span, query, field)
			if n, ok := client.EntriesLimit(err); ok && n < f.LineLimit {
				f.LineLimit = n
				err = f.do(ctx, io, cl, span, query, field)
			}
			return err
		}),
	}
}

func (f *fields) do(ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, query, field string) error {
	if field != "" {
		values, err := cl.DetectedFieldValues(ctx, field, query, span, f.FieldSearch)
		if err != nil {
			return err
		}
		slices.Sort(values)
		defer f.noteLimit(io, len(values), f.Limit, "values")
		return f.lines(io, values)
	}
	found, err := cl.DetectedFields(ctx, query, span, f.FieldSearch)
	if err != nil {
		return err
	}
	defer f.noteLimit(io, len(found), f.Limit, "fields")
	slices.SortFunc(found, func(a, b client.Field) int { return cmp.Compare(a.Label, b.Label) })
	return cmp.Or(table(io, f.json, found, []string{"field", "type", "values", "from"}, func(one client.Field) []string {
		from := "metadata"
		if len(one.Parsers) > 0 {
			from = one.Parsers[0]
		}
		return []string{one.Label, one.Type, strconv.Itoa(one.Cardinality), from}
	}), f.check(len(found) > 0))
}
