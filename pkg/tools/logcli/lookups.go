package logcli

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"logstore/internal/bytesize"
	"logstore/pkg/analysis/search"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// lookup are the flags of commands with a time range and optional JSON output.
type lookup struct {
	reading
	json bool
}

func (l *lookup) register(set *flag.FlagSet) {
	l.reading.register(set)
	set.BoolVar(&l.json, "json", false, jsonHelp)
}

// lines writes a list, one item per line, or as JSON.
func (l *lookup) lines(io *cli.IO, list []string) error {
	if l.json {
		return cmp.Or(io.JSON(emptyNotNull(list)), l.check(len(list) > 0))
	}
	for _, s := range list {
		if _, err := fmt.Fprintln(io.Stdout, cli.OneLine(s)); err != nil {
			return err
		}
	}
	return l.check(len(list) > 0)
}

// table writes a list with a row for each item, or as JSON.
func table[T any](io *cli.IO, asJSON bool, list []T, head []string, row func(T) []string) error {
	if asJSON {
		return io.JSON(emptyNotNull(list))
	}
	rows := [][]string{head}
	for _, item := range list {
		rows = append(rows, row(item))
	}
	return io.Table(rows...)
}

func seriesCommand() *cli.Command {
	var l lookup
	var analyze bool
	return &cli.Command{
		Name: "series", Args: "[SELECTOR|TERM...]", Summary: "list streams by their labels, or count the values of labels",
		Help: "Without a selector all streams are listed. -analyze-labels shows which labels create many " +
			"streams.\n\n  logstore series -analyze-labels '{env=\"prod\"}'\n\n" +
			connectHelp,
		Flags: func(set *flag.FlagSet) {
			l.register(set)
			set.BoolVar(&analyze, "analyze-labels", false, "count the values of each label instead of listing streams")
		},
		Run: l.over(func(ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string) error {
			selectors, err := l.selectorsOf(ctx, io, cl, args)
			if err != nil {
				return err
			}
			byText, err := seriesInParts(ctx, cl, selectors, span)
			if err != nil {
				return err
			}
			lines := slices.Sorted(maps.Keys(byText))
			list := make([]map[string]string, len(lines))
			for i, text := range lines {
				list[i] = byText[text]
			}
			if analyze {
				return l.analyze(io, list)
			}
			if l.json {
				return cmp.Or(io.JSON(emptyNotNull(list)), l.check(len(list) > 0))
			}
			return l.lines(io, lines)
		}),
	}
}

// selectorsOf returns the selectors of the command series. Several selectors are alternatives.
func (l *lookup) selectorsOf(ctx context.Context, io *cli.IO, cl *client.Client, args []string) ([]string, error) {
	if len(args) == 0 {
		args = []string{"{}"}
	}
	if len(args) == 1 || !strings.HasPrefix(strings.TrimSpace(args[1]), "{") {
		selector, err := l.streamsOf(ctx, io, cl, args...)
		return []string{selector}, err
	}

	var rates []string
	for _, arg := range args {
		matchers, err := syntax.ParseMatchers(arg)
		if err != nil {
			return nil, err
		}
		rates = append(rates, "rate("+search.Selector(matchers)+"[1m])")
	}
	// Only a metric query can have several selectors.
	l.subject = subject{inStore: true, lines: strings.Join(rates, " or ")}
	return args, nil
}

// labelUse is the number of streams and values of a label.
type labelUse struct {
	Label   string `json:"label"`
	Values  int    `json:"values"`
	Streams int    `json:"streams"`
}

func (l *lookup) analyze(io *cli.IO, series []map[string]string) error {
	values, streams := map[string]map[string]bool{}, map[string]int{}
	for _, s := range series {
		for name, value := range s {
			if values[name] == nil {
				values[name] = map[string]bool{}
			}
			values[name][value] = true
			streams[name]++
		}
	}
	use := []labelUse{}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		use = append(use, labelUse{Label: name, Values: len(values[name]), Streams: streams[name]})
	}
	slices.SortStableFunc(use, func(a, b labelUse) int { return b.Values - a.Values })
	if l.json {
		return cmp.Or(io.JSON(map[string]any{"streams": len(series), "labels": use}), l.check(len(series) > 0))
	}
	totals := io.Count(len(series), "stream", "streams") + ", " + io.Count(len(use), "label", "labels")
	if _, err := fmt.Fprintf(io.Stdout, "%s\n\n", totals); err != nil {
		return err
	}
	return cmp.Or(table(io, false, use, []string{"label", "values", "streams"}, func(u labelUse) []string {
		return []string{u.Label, strconv.Itoa(u.Values), strconv.Itoa(u.Streams)}
	}), l.check(len(series) > 0))
}

func statsCommand() *cli.Command {
	var l lookup
	return &cli.Command{
		Name: "stats", Args: "SELECTOR|TERM...", Summary: "show how much a query would read: streams, chunks, bytes, entries",
		Help:  "The numbers come from the index; no lines are read. A time range that is too long for the store is fetched in parts.\n\n  logstore stats -since=24h '{app=\"web\"}'\n\n" + connectHelp,
		Flags: l.register,
		Run: l.over(func(ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, args []string) error {
			selector, err := l.streamsOf(ctx, io, cl, args...)
			if err != nil {
				return err
			}
			s, err := statsInParts(ctx, cl, selector, span)
			if err != nil {
				return err
			}
			return cmp.Or(io.Result(l.json, s, func(io *cli.IO) error {
				return io.Table(
					[]string{"streams", strconv.FormatInt(s.Streams, 10)}, []string{"chunks", strconv.FormatInt(s.Chunks, 10)},
					[]string{"entries", strconv.FormatInt(s.Entries, 10)}, []string{"bytes", fmt.Sprintf("%d (%s)", s.Bytes, bytesize.ShortLimit(s.Bytes))},
				)
			}), l.check(s.Streams > 0))
		}),
	}
}

func formatCommand() *cli.Command {
	return &cli.Command{
		Name: "fmt", Args: "[QUERY]", Summary: "format a query, or report its errors",
		Help: "The query is an argument or comes from the standard input. No store is needed.\n\n  echo 'sum(rate({app=\"web\"}[5m]))by(host)' | logstore fmt",
		Run: func(_ context.Context, io *cli.IO, args []string) error {
			text, err := queryText(io, append(args, "-")[0])
			if err != nil {
				return err
			}
			expr, err := syntax.Parse(text)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(io.Stdout, syntax.Format(expr))
			return err
		},
	}
}
