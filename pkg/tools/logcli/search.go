package logcli

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

func searchCommand() *cli.Command {
	q := &query{}
	return &cli.Command{
		Name:    "search",
		Args:    "[TERM...]",
		Summary: "search logs by words and fields, as on the web page",
		Help: `Writes the lines that match all terms, and without a term the lines of all services. The store
translates the search into LogQL, which goes to the standard error with notes on the terms that match nothing. The flags
are those of query. Put the search in single quotes, so that the shell leaves it alone, and after -- if
it begins with a minus.

  logstore search service:payments KeyError
  logstore search 'checkout NOT healthz "connection reset"'
  logstore search -since=24h -limit=0 'status:(502 OR 504) duration>500ms'
  logstore search -follow 'level:error items.sku:TEA-* user:*'

` + connectHelp,
		Flags: q.register,
		Run:   q.run(q.search),
	}
}

func (q *query) search(ctx context.Context, io *cli.IO, cl *client.Client, args []string) error {
	if q.stdin {
		return cli.Usagef("-stdin needs the stages of LogQL: use logstore query -stdin")
	}

	// The notes may need lookups, so they follow the lines. A tail has no end, and gets them first.
	advise := func() {}
	q.translate = func(
		ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, text string,
	) (string, error) {
		found, err := translate(ctx, cl, span, text, q.tail && !q.quiet)
		q.searched = searchedFields(found.LogQL)
		if err != nil || q.quiet || found.LogQL == text {
			return found.LogQL, err
		}

		io.Notef("the query is %s", found.LogQL)
		if q.tail {
			noteAdvice(io, "search", found)
			return found.LogQL, nil
		}
		advise = func() {
			if advised, err := translate(ctx, cl, span, text, true); err == nil {
				found = advised
			}
			noteAdvice(io, "search", found)
		}
		return found.LogQL, nil
	}

	err := q.do(ctx, io, cl, strings.Join(args, " "))
	advise()
	return err
}

// linesToCompare returns the LogQL of a search for the command changed. The name of a service alone selects it.
func (c *conn) linesToCompare(
	ctx context.Context, io *cli.IO, cl *client.Client, span client.TimeRange, text string,
) (string, error) {
	found, err := translate(ctx, cl, span, text, true)
	if slices.Contains(found.Suggestions, "service:"+text) {
		found, err = translate(ctx, cl, span, "service_name:"+text, false)
	}
	if err == nil && !c.quiet && found.LogQL != text {
		io.Notef("the query is %s", found.LogQL)
		noteAdvice(io, "changed", found)
	}
	return found.LogQL, err
}

// translate asks the store unless the text is a log query, which also works with stores that know no searches.
func translate(
	ctx context.Context, cl *client.Client, span client.TimeRange, text string, lookups bool,
) (client.Translation, error) {
	if _, err := syntax.ParseLog(text); err == nil {
		return client.Translation{LogQL: text}, nil
	}
	return cl.Search(ctx, text, span, lookups)
}

func noteAdvice(io *cli.IO, command string, found client.Translation) {
	for _, note := range found.Notes {
		io.Notef("%s", note)
	}
	for _, suggestion := range found.Suggestions {
		io.Notef("did you mean: logstore %s %s", command, shellQuoted(suggestion))
	}
}

var logQLStart = regexp.MustCompile(`^[\s(]*(\||\w+\s*(\(|(by|without)\b))`)

// searchAdvice points to the command search if a text for query looks like a search. Otherwise it is empty.
func searchAdvice(text string) string {
	_, err := syntax.Parse(text)
	if err == nil || text == "-" || strings.Contains(text, "{") || logQLStart.MatchString(text) {
		return ""
	}
	return "for fields, OR, -word and attributes, use: logstore search " + shellQuoted(text)
}

// shellQuoted returns a search as the last argument of a command.
func shellQuoted(text string) string {
	quoted := "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	if strings.HasPrefix(text, "-") {
		return "-- " + quoted
	}
	return quoted
}
