package logcli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

var errNoPreview = errors.New("the store cannot preview delete requests, and no request was created: " +
	"upgrade it, or try the query with logstore query")

// previewDelete writes what a delete request would select.
func previewDelete(
	ctx context.Context, io *cli.IO, cl *client.Client,
	lines client.DeletedLines, span client.TimeRange, maxInterval time.Duration,
) error {
	preview, err := cl.PreviewDelete(ctx, lines, span, maxInterval)
	if refused, ok := errors.AsType[*client.StatusError](err); ok && refused.Status == http.StatusNotFound {
		// A store without delete requests lacks the route, too. The list tells it from a store without previews.
		if _, err := cl.Deletes(ctx); err != nil {
			return explainDelete(err)
		}
		return errNoPreview
	}
	if err != nil {
		return explainDelete(err)
	}
	if preview.Query == "" {
		return errNoPreview // A gateway has answered with other JSON, which must not pass for "no lines".
	}

	_, err = fmt.Fprint(io.Stdout, describeDeletion(&preview, span))
	for _, note := range preview.Notes {
		if note != preview.Left.Note {
			io.Notef("%s", note)
		}
	}
	for _, suggestion := range preview.Suggestions {
		io.Notef("did you mean: -search %s", shellQuoted(suggestion))
	}
	return cli.Findings(err, len(preview.Left.Note), "%s", preview.Left.Note)
}

// reportLeft returns the lines that a new request with a search has left as a finding.
func reportLeft(
	ctx context.Context, io *cli.IO, cl *client.Client, lines client.DeletedLines, span client.TimeRange,
) error {
	preview, err := cl.PreviewDelete(ctx, lines, span, 0)
	if err != nil {
		preview.Left.Note = fmt.Sprintf("the request is created, but the lines that it leaves are not counted: %v", err)
	}
	if refused, ok := errors.AsType[*client.StatusError](err); ok && refused.Status == http.StatusForbidden {
		io.Notef("%s", preview.Left.Note) // A user may have the right to delete, but not to read.
		return nil
	}
	return cli.Findings(nil, len(preview.Left.Note), "%s", preview.Left.Note)
}

func describeDeletion(preview *client.DeletePreview, span client.TimeRange) string {
	var text strings.Builder
	fmt.Fprintf(&text, "Would delete %s. No request was created.\n", linesText(preview.Lines))
	fmt.Fprintf(&text, "query: %s\n", preview.Query)
	fmt.Fprintf(&text, "from:  %s\n", span.Start.Local().Format(time.RFC3339Nano))
	end := cmp.Or(span.End, time.Now().Truncate(time.Millisecond))
	fmt.Fprintf(&text, "to:    %s\n", end.Local().Format(time.RFC3339Nano))
	if preview.SparedLines > 0 {
		fmt.Fprintf(&text, "Would keep %s on which a parser, a comparison or a template fails.\n",
			linesText(preview.SparedLines))
	}

	if len(preview.Examples) > 0 {
		text.WriteString("\nThe newest lines to be deleted:\n")
	}
	for _, e := range preview.Examples {
		line := e.Line
		if strings.ContainsFunc(line, unicode.IsControl) {
			line = strconv.Quote(line) // An example takes one row, and sends no commands to the terminal.
		}
		fmt.Fprintf(&text, "%s %s %s\n", time.Unix(0, e.Timestamp).Format(time.RFC3339Nano), e.Stream, line)
	}
	return text.String()
}

func linesText(n int64) string {
	if n == 1 {
		return "1 line"
	}
	return fmt.Sprintf("%d lines", n)
}
