package logcli

import (
	"bufio"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/analysis/search"
	"logstore/pkg/format/logline"
	"logstore/pkg/logql/searchexpr"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// Modes of output.
const (
	modeDefault = "default"
	modeRaw     = "raw"
	modeJSONL   = "jsonl"
	modeTable   = "table"
	modeExport  = "export"
	modeCSV     = "csv"
)

// layouts are the names of time formats.
var layouts = map[string]string{
	"ansic": time.ANSIC, "rfc822": time.RFC822, "rfc822z": time.RFC822Z, "rfc850": time.RFC850, "rfc1123": time.RFC1123, "rfc1123z": time.RFC1123Z,
	"rfc3339": time.RFC3339, "rfc3339nano": time.RFC3339Nano, "unixdate": time.UnixDate, "datetime": time.DateTime,
}

// outputFlags configure how results are written.
type outputFlags struct {
	mode, zone, layout      string
	noLabels, includeCommon bool
	include, exclude        []string
	width                   int
	colored                 string // "true", "false", or "" to detect the terminal
	// searched are the fields that a search names.
	searched []searchexpr.Name
	// writesTable is set if the result is the table of a search.
	writesTable bool
}

func (o *outputFlags) register(set *flag.FlagSet) {
	*o = outputFlags{}
	set.StringVar(&o.mode, "output", modeDefault, "`MODE` of output: default, raw (only lines), jsonl (a JSON object "+
		"for each line or series),\n"+
		"export (jsonl with structured metadata separate from labels, for logstore push), table (metric results in "+
		"columns),\n"+
		"csv (the table of a search)")
	set.StringVar(&o.mode, "o", modeDefault, "short for -output: a `MODE`")
	set.BoolFunc("json", jsonHelp, func(s string) error {
		on, err := strconv.ParseBool(s)
		if on {
			o.mode = modeJSONL
		}
		return err
	})
	set.StringVar(&o.zone, "timezone", "Local", "`ZONE` of the times in the output: Local, UTC or a name such as Europe/Berlin")
	set.StringVar(&o.zone, "z", "Local", "short for -timezone: a `ZONE`")
	set.StringVar(&o.layout, "output-timestamp-format", "rfc3339", "`FORMAT` of the times in the default output: "+strings.Join(slices.Sorted(maps.Keys(layouts)), ", "))
	set.BoolVar(&o.noLabels, "no-labels", false, "do not print labels")
	set.Func("include-label", "write only this `LABEL`; may be repeated", func(s string) error { o.include = append(o.include, s); return nil })
	set.Func("exclude-label", "do not write this `LABEL`; may be repeated", func(s string) error { o.exclude = append(o.exclude, s); return nil })
	set.BoolVar(&o.includeCommon, "include-common-labels", false, "include the labels common to all lines in each line")
	set.IntVar(&o.width, "labels-length", 0,
		"pad the labels to this number of `CHARACTERS`; 0: to the longest in each batch")
	set.BoolFunc("colored-output", "colour the labels of each stream and the times of errors and warnings, and keep the colours of lines;\ndefault: on if the output is a terminal and $NO_COLOR is not set", func(s string) error {
		on, err := strconv.ParseBool(s)
		o.colored = strconv.FormatBool(on)
		return err
	})
}

// printer returns a printer to the standard output of io.
func (o *outputFlags) printer(io *cli.IO, quiet bool) (*printer, error) {
	paint := o.colored == "true" || o.colored == "" && io.Colours()
	if paint {
		io.AllowColours()
	}
	p := &printer{outputFlags: *o, paint: paint, io: io, out: bufio.NewWriterSize(io.Stdout, 64<<10), quiet: quiet}
	switch o.mode {
	case modeDefault, modeRaw, modeJSONL, modeTable, modeExport:
	case modeCSV:
		if !o.writesTable {
			return nil, cli.Usagef("-output=csv requires a search that ends in a table, as with | stats " +
				"count() by level")
		}
	default:
		return nil, cli.Usagef("-output: unknown mode %q; use default, raw, jsonl, export, table or csv", o.mode)
	}
	var err error
	if p.location, err = time.LoadLocation(o.zone); err != nil {
		return nil, cli.Usagef("-timezone: unknown time zone %q", o.zone)
	}
	ok := false
	if p.timeLayout, ok = layouts[o.layout]; !ok {
		return nil, cli.Usagef("-output-timestamp-format: unknown format %q", o.layout)
	}
	return p, nil
}

// printer writes entries. It is not safe for concurrent use.
type printer struct {
	outputFlags
	// paint is true if colours are enabled.
	paint      bool
	io         *cli.IO
	out        *bufio.Writer
	quiet      bool
	location   *time.Location
	timeLayout string

	// common are the labels that all entries of the first page have; nil before it.
	common map[string]string
	count  int
	// matches says which entries of the page are matches and not context; nil without context.
	matches []bool
	// rows is set if a person reads the result of a search. constant has the attributes that rows leave out, by stream;
	// it is nil before the first page.
	rows     bool
	constant map[string]map[string]string
	// services has what the rows so far have shown of each service.
	services  map[string]serviceStreams
	notedCuts bool
	// resources has what the rows so far have shown of each stream.
	resources map[string]resources
	// fields, unless it is nil, makes a row of a table of each entry.
	fields *search.FieldList
	// widths has the widths of the table's columns so far. It is nil until their names are written.
	widths []int
}

// page writes entries in their order.
func (p *printer) page(entries []client.Entry) error {
	p.count += len(entries)
	if p.fields != nil {
		return p.fieldRows(entries)
	}
	if len(entries) == 0 {
		return nil
	}
	if p.rows {
		entries = p.asRows(entries)
	} else if p.searched != nil && p.mode != modeRaw && p.mode != modeExport && p.matches == nil {
		entries = withFields(entries, p.searched)
	}
	switch p.mode {
	case modeRaw:
		for _, e := range entries {
			p.line(e.Line)
		}
	case modeJSONL, modeExport:
		return p.jsonl(entries)
	default:
		p.text(entries)
	}
	return p.out.Flush()
}

// indent precedes the further lines of a multiline entry, so that they do not look like other entries.
const indent = "    "

func (p *printer) line(s string) {
	_, _ = p.out.WriteString(s) // Flush returns the error
	_ = p.out.WriteByte('\n')
}

// jsonEntry is the format that jsonl and export write, and that push reads.
type jsonEntry struct {
	Labels    map[string]string `json:"labels"`
	Metadata  map[string]string `json:"metadata,omitempty"`
	Line      string            `json:"line"`
	Timestamp string            `json:"timestamp"`
}

func (p *printer) jsonl(entries []client.Entry) error {
	enc := json.NewEncoder(p.out)
	enc.SetEscapeHTML(false)
	for _, e := range entries {
		one := jsonEntry{Labels: p.shown(e.Labels), Metadata: e.Metadata, Line: e.Line, Timestamp: time.Unix(0, e.Timestamp).In(p.location).Format(time.RFC3339Nano)}
		if err := enc.Encode(one); err != nil {
			return err
		}
	}
	return p.out.Flush()
}

func (p *printer) text(entries []client.Entry) {
	if p.common == nil {
		p.findCommon(entries)
	}
	width, texts := p.width, make([]string, len(entries))
	for i, e := range entries {
		if texts[i] = p.labels(e.Labels); p.width == 0 {
			width = max(width, len(texts[i]))
		}
	}
	for i, e := range entries {
		at := time.Unix(0, e.Timestamp).In(p.location).Format(p.timeLayout)
		if p.paint {
			at = paintedByLevel(at, &e)
		}
		if p.matches != nil {
			at = map[bool]string{true: "> ", false: "  "}[p.matches[i]] + at
		}
		_, _ = p.out.WriteString(at)
		if !p.noLabels {
			text, pad := texts[i], max(0, width-len(texts[i]))
			if p.paint {
				text = colour(text) + text + colourOff
			}
			_, _ = p.out.WriteString(" " + text + strings.Repeat(" ", pad))
		}
		_ = p.out.WriteByte(' ')
		p.line(strings.ReplaceAll(e.Line, "\n", "\n"+indent))
	}
}

// findCommon finds the labels that all entries have, and prints them.
func (p *printer) findCommon(entries []client.Entry) {
	p.common = map[string]string{}
	if p.noLabels || p.includeCommon {
		return
	}
	common := maps.Clone(entries[0].Labels)
	for _, e := range entries[1:] {
		maps.DeleteFunc(common, func(name, value string) bool {
			v, ok := e.Labels[name]
			return !ok || v != value
		})
	}
	if common != nil {
		p.common = common
	}
	if len(p.common) > 0 && !p.quiet {
		p.io.Notef("Common labels: %s", client.FormatLabels(p.common))
	}
}

// shown returns the labels that -include-label and -exclude-label select.
func (p *printer) shown(labels map[string]string) map[string]string {
	if len(p.include) == 0 && len(p.exclude) == 0 {
		return labels
	}
	out := map[string]string{}
	for name, value := range labels {
		if (len(p.include) == 0 || slices.Contains(p.include, name)) && !slices.Contains(p.exclude, name) {
			out[name] = value
		}
	}
	return out
}

// labels returns the labels of an entry as text, without the common ones.
func (p *printer) labels(labels map[string]string) string {
	out := maps.Clone(p.shown(labels))
	maps.DeleteFunc(out, func(name, value string) bool {
		v, ok := p.common[name]
		return ok && v == value && !slices.Contains(p.include, name)
	})
	return client.FormatLabels(out)
}

const (
	colourOff = "\x1b[0m"
	red       = "\x1b[31m"
	yellow    = "\x1b[33m"
)

// paintedByLevel returns a text in the colour of an entry's level.
func paintedByLevel(text string, e *client.Entry) string {
	stored := cmp.Or(e.Labels["level"], e.Labels[logline.DetectedLevel])
	level := logline.ReadStoredLevel([]byte(logline.LevelOfEntry(labels.FromMap(e.Labels), stored, e.Line))).Named
	if c := levelColours[level.Class()]; c != "" {
		return c + text + colourOff
	}
	return text
}

// levelColours are the colours of the important levels.
var levelColours = map[logline.Level]string{logline.Critical: red, logline.Error: red, logline.Warn: yellow}

// colour returns the escape sequence of one of twelve colours.
func colour(text string) string {
	h := fnv.New32a()
	_, _ = io.WriteString(h, text)
	n := h.Sum32() % 12
	if n < 6 {
		return fmt.Sprintf("\x1b[%dm", 31+n)
	}
	return fmt.Sprintf("\x1b[%dm", 91+n-6)
}
