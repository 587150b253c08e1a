package comparetool

import (
	"fmt"
	"io"
	"strings"
	"time"

	"logstore/pkg/tools/cli"
)

// Report is the output of -json.
type Report struct {
	From    time.Time       `json:"from"`
	To      time.Time       `json:"to"`
	Results []Result        `json:"results"`
	Counts  map[Verdict]int `json:"counts"`
}

// Result is the comparison of one query.
type Result struct {
	Verdict    Verdict     `json:"verdict"`
	Source     string      `json:"source"`
	Query      string      `json:"query,omitempty"`
	Note       string      `json:"note,omitempty"`
	Loki       *Side       `json:"loki,omitempty"`
	Logstore   *Side       `json:"logstore,omitempty"`
	Difference *Difference `json:"difference,omitempty"`
	// Known links to the differences that were shown to occur, and Suspected to those that may explain the rest.
	Known     []string `json:"known,omitempty"`
	Suspected []string `json:"suspected,omitempty"`
	// Limited is set if only the newest lines were compared.
	Limited bool `json:"limited,omitempty"`

	// vacuous is set if a store without any line would give the same answers.
	vacuous bool
}

// agrees reports whether the comparison has found no unknown difference between two answers.
func (r *Result) agrees() bool { return r.Verdict == Equal || r.Verdict == Known }

func (r *Result) addNote(note string) {
	if r.Note != "" {
		r.Note += "; "
	}
	r.Note += note
}

// Side describes the answer of one store.
type Side struct {
	Seconds float64 `json:"seconds"`
	// Items is the number of lines or points.
	Items    int      `json:"items"`
	Warnings []string `json:"warnings,omitempty"`
	Error    string   `json:"error,omitempty"`
}

func sideOf(a answer) *Side {
	s := &Side{Seconds: a.took.Round(time.Microsecond).Seconds(), Items: len(a.items), Warnings: a.warnings}
	if a.err != nil {
		s.Error = a.err.Error()
	}
	return s
}

const rowFormat = "%-10s  %8s  %8s  %s\n"

func (r *Result) write(w io.Writer) error {
	var out strings.Builder
	detail := func(name, text string) {
		if text != "" {
			fmt.Fprintf(&out, "    %-9s %s\n", name+":", cli.OneLine(text))
		}
	}
	problems := func(name string, s *Side) {
		detail(name, s.Error)
		for _, warning := range s.Warnings {
			detail(name, "warning: "+warning)
		}
	}

	fmt.Fprintf(&out, rowFormat, r.Verdict, r.Loki.duration(), r.Logstore.duration(), cli.OneLine(r.Source))
	detail("query", r.Query)
	detail("note", r.Note)
	if r.Loki != nil {
		problems("Loki", r.Loki)
		problems("logstore", r.Logstore)
	}
	if d := r.Difference; d != nil {
		if !d.Time.IsZero() {
			detail("at", d.Time.Format(time.RFC3339Nano))
		}
		detail("Loki", d.Loki)
		detail("logstore", d.Logstore)
	}
	detail("known", strings.Join(r.Known, ", "))
	detail("perhaps", strings.Join(r.Suspected, ", "))
	_, err := io.WriteString(w, out.String())
	return err
}

func (s *Side) duration() string {
	if s == nil {
		return "-"
	}
	return fmt.Sprintf("%.3fs", s.Seconds)
}

// summary returns the counts, such as "12 equal, 1 untested".
func (r *Report) summary() string {
	var parts []string
	for _, v := range []Verdict{Equal, Known, Different, Failed, Incomplete, Untested, Skipped} {
		if r.Counts[v] == 0 {
			continue
		}
		part := fmt.Sprintf("%d %s", r.Counts[v], v)
		if n := r.limited(v); n > 0 {
			part += fmt.Sprintf(" (%d only in the newest lines)", n)
		}
		parts = append(parts, part)
	}
	return strings.Join(parts, ", ")
}

// limited counts the results whose verdict holds only for the newest lines.
func (r *Report) limited(v Verdict) (n int) {
	for i := range r.Results {
		if result := &r.Results[i]; result.Verdict == v && result.Limited && result.agrees() {
			n++
		}
	}
	return n
}

// findings returns an error unless the comparison has shown equal answers, and nothing else.
func (r *Report) findings(failIfUntested bool) error {
	open := len(r.Results) - r.Counts[Equal]
	if r.Counts[Untested] == len(r.Results) {
		return cli.Findings(nil, open, "no query was tested: check the tenant and the time range")
	}
	if !failIfUntested {
		open -= r.Counts[Untested]
	}
	return cli.Findings(nil, open, "%d of %d queries need review", open, len(r.Results))
}
