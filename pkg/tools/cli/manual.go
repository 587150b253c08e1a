package cli

import (
	"flag"
	"fmt"
	"io"
	"strings"
)

// WriteManual writes the help of all commands below c as a manual page, for man. head precedes them; it is plain
// text with headings of one line that ends with a colon.
func (c *Command) WriteManual(w io.Writer, head string) error {
	var out strings.Builder
	fmt.Fprintf(&out, ".TH %s 1\n.SH NAME\n%s \\- %s\n", strings.ToUpper(c.Name), c.Name, roff(c.Summary))
	out.WriteString(".SH DESCRIPTION\n")
	manualText(&out, head)
	out.WriteString(".SH COMMANDS\n")
	c.manualOf(&out, c.Name)
	_, err := io.WriteString(w, out.String())
	return err
}

func (c *Command) manualOf(out *strings.Builder, path string) {
	for _, s := range c.Sub {
		p := path + " " + s.Name
		if s.Run == nil {
			s.manualOf(out, p)
			continue
		}
		fmt.Fprintf(out, ".SS %s\n%s.\n", roff(strings.TrimSpace(p+" "+s.Args)), roff(strings.ToUpper(s.Summary[:1])+s.Summary[1:]))
		if s.Help != "" {
			out.WriteString(".PP\n")
			manualText(out, s.Help)
		}
		s.flagSet().VisitAll(func(f *flag.Flag) {
			value, usage := flag.UnquoteUsage(f)
			fmt.Fprintf(out, ".TP\n.B %s\n%s\n", roff(strings.TrimSpace("-"+f.Name+" "+value)), roff(usage))
		})
	}
}

// manualText writes paragraphs; indented lines stay as they are.
func manualText(out *strings.Builder, text string) {
	literal := false
	for line := range strings.Lines(strings.Trim(text, "\n") + "\n") {
		line = strings.TrimRight(line, "\n")
		indented := strings.HasPrefix(line, " ")
		switch {
		case line == "" && !literal:
			out.WriteString(".PP\n")
			continue
		case indented && !literal:
			out.WriteString(".nf\n")
		case !indented && literal && line != "":
			out.WriteString(".fi\n.PP\n")
		}
		literal = indented || literal && line == ""
		out.WriteString(roff(line) + "\n")
	}
	if literal {
		out.WriteString(".fi\n")
	}
}

// roff escapes characters that man interprets as a command or as a soft hyphen.
func roff(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`, "\n", " ").Replace(text)
	if strings.HasPrefix(text, ".") || strings.HasPrefix(text, "'") {
		text = `\&` + text
	}
	return text
}
