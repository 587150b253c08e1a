package logcli

import (
	"errors"
	"io"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/pipeline"
	"logstore/pkg/logql/syntax"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// stdinSelector is prepended to stages without a selector; its matchers are ignored.
const stdinSelector = `{source="stdin"} `

// parseStages returns the stages of a log query, with or without a selector before them.
func parseStages(text string) ([]syntax.Stage, error) {
	if first := strings.TrimSpace(text); first == "" || first[0] == '|' || first[0] == '!' {
		text = stdinSelector + text
	}
	expr, err := syntax.Parse(text)
	if err != nil {
		return nil, err
	}
	log, ok := expr.(*syntax.LogQuery)
	if !ok {
		return nil, cli.Usagef("-stdin is only for log queries, not for metrics")
	}
	return log.Stages, nil
}

// filter runs the stages of a log query over the lines of the standard input and writes the results in their order, as
// they arrive. At most limit lines are written; 0: all.
func (q *query) filter(out *cli.IO, text string, limit int, p *printer) error {
	stages, err := parseStages(text)
	if err != nil {
		return err
	}
	run, err := pipeline.Build(stages)
	if err != nil {
		return err
	}
	if out.Stdin == nil {
		return errors.New("there is no standard input")
	}
	in, err := logfile.NewReader(out.Stdin, logfile.Options{Raw: true, Binary: true, Grows: true})
	if err != nil {
		return err
	}
	stream := run.ForStream(labels.EmptyLabels())
	var page []client.Entry
	for {
		e, err := in.Next()
		if err != nil {
			if err := p.page(page); err != nil {
				return err
			}
			if errors.Is(err, io.EOF) {
				return q.check(p.count > 0)
			}
			return err
		}
		read := time.Now().UnixNano()
		if text, res, ok := stream.Process(read, e.Text, nil); ok {
			page = append(page, client.Entry{Timestamp: read, Labels: res.Labels.Map(), Line: string(text)})
		}
		full := limit > 0 && p.count+len(page) >= limit
		if full || !in.Buffered() || len(page) >= q.batch {
			if err := p.page(page); err != nil {
				return err
			}
			if full {
				q.noteLimit(out, p.count, limit, "entries")
				return nil
			}
			page = page[:0]
		}
	}
}
