package comparetool

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"logstore/internal/textenc"
	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/logfile"
)

// kind says how a metric query is asked.
type kind int

const (
	rangeQuery   kind = iota
	instantQuery      // at the end of the time range
	ruleQuery         // as a range query, which stands for many evaluations
)

// query is a query and the place where it was found.
type query struct {
	source string
	text   string
	kind   kind
	// tenant is empty unless the source names one.
	tenant string
	// problem says why the query cannot be asked.
	problem string
}

// collector gathers the distinct queries of files.
type collector struct {
	window window
	// overrides replace the saved values of dashboard variables.
	overrides map[string]string

	queries []query
	seen    map[query]bool
	// found counts repeated queries, too.
	found int
}

// maxDocument limits a dashboard or a rule file, in bytes. A log may have any size.
const maxDocument = 64 << 20

func (c *collector) add(q query) {
	c.found++
	q.text = strings.TrimSpace(q.text)
	key := q
	if q.problem == "" {
		key.source = ""
	}
	if c.seen[key] {
		return
	}
	if c.seen == nil {
		c.seen = map[query]bool{}
	}
	c.seen[key] = true
	c.queries = append(c.queries, q)
}

// readPaths reads files, directories, and the standard input for "-".
func (c *collector) readPaths(console *cli.IO, paths []string) error {
	for _, path := range paths {
		if path == "-" {
			if err := c.read("stdin", console.Stdin); err != nil {
				return fmt.Errorf("cannot read the standard input: %w", err)
			}
			continue
		}

		files, err := logfile.Find([]string{path}, logfile.Exclusions{}, func(err error) {
			c.add(query{source: path, problem: err.Error()})
		})
		if err != nil {
			return err
		}
		for _, file := range files {
			before := c.found
			if err := c.readFile(file.Path); err != nil {
				c.add(query{source: file.Path, problem: err.Error()})
			}
			if c.found == before {
				console.Notef("%s has no queries for Loki", file.Path)
			}
		}
	}
	return nil
}

func (c *collector) readFile(path string) error {
	file, err := logfile.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return c.read(path, file)
}

// exprKey matches the key that holds a query, in dashboards and in rule files.
var exprKey = regexp.MustCompile(`\bexpr\\?["']?\s*:`)

// read recognizes a file by its content. It is a log if any line reports a query, since a log can begin with anything.
func (c *collector) read(name string, r io.Reader) error {
	lines := bufio.NewScanner(textenc.Reader(r))
	lines.Buffer(nil, maxDocument)
	var document []byte
	var unreadable []query
	isLog := false
	for number := 1; lines.Scan(); number++ {
		for line := range bytes.SplitSeq(lines.Bytes(), []byte("\r")) {
			q, ok := loggedQuery(line)
			if !ok {
				continue
			}
			q.source = fmt.Sprintf("%s:%d", name, number)
			if q.problem != "" {
				unreadable = append(unreadable, q) // It may be a dashboard's query about Loki's log.
				continue
			}
			c.add(q)
			isLog = true
		}
		if !isLog && len(document) <= maxDocument {
			document = append(append(document, lines.Bytes()...), '\n')
		}
	}

	switch {
	case lines.Err() != nil:
		return lines.Err()
	case isLog || !exprKey.Match(document):
		for _, q := range unreadable {
			c.add(q)
		}
		return nil
	case len(document) > maxDocument:
		return fmt.Errorf("a dashboard or a rule file may have at most %d MiB", maxDocument>>20)
	}
	return c.readDocument(name, document)
}

// readDocument reads a rule file or a dashboard. Both may be JSON.
func (c *collector) readDocument(name string, text []byte) error {
	files, errs := rules.ParseFile(text)
	groups := rules.Groups(files)
	isJSON := bytes.IndexAny(bytes.TrimSpace(text), "{[") == 0
	if isJSON && len(groups) == 0 && !hasRuleGroups(text) {
		return c.readDashboards(name, text)
	}

	for _, group := range groups {
		for _, rule := range group.Rules {
			c.add(query{source: name + ": " + rule.Name(), text: rule.Expr, kind: ruleQuery})
		}
	}
	for _, err := range errs {
		c.add(query{source: name, problem: err.Error()})
	}
	return nil
}

// hasRuleGroups reports whether a JSON text is meant as a rule file, even an invalid one.
func hasRuleGroups(text []byte) bool {
	var file struct{ Groups []json.RawMessage }
	return json.Unmarshal(text, &file) == nil && len(file.Groups) > 0
}

// readDashboards reads one JSON document, or several in a row.
func (c *collector) readDashboards(name string, text []byte) error {
	for documents := json.NewDecoder(bytes.NewReader(text)); ; {
		var document any
		err := documents.Decode(&document)
		var invalid *json.SyntaxError
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case errors.As(err, &invalid):
			line := 1 + bytes.Count(text[:min(int(invalid.Offset), len(text))], []byte("\n"))
			return fmt.Errorf("invalid JSON in line %d: %w", line, err)
		case err != nil:
			return fmt.Errorf("invalid JSON: %w", err)
		}
		c.walk(document, scope{file: name})
	}
}
