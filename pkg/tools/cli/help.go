package cli

import (
	"flag"
	"fmt"
	"io"
	"strings"
)

// writeHelp writes the text of -help: usage, description, the commands of a group or the flags of a leaf.
func (c *Command) writeHelp(w io.Writer, path string) error {
	var out strings.Builder
	c.writeUsage(&out, path)
	if c.Run == nil {
		out.WriteString("\nCommands:\n")
		c.writeCommands(&out, "  ", "")
		fmt.Fprintf(&out, "\n%s COMMAND -help describes a command.\n", path)
	} else {
		writeFlags(&out, c.flagSet())
		out.WriteString("\nExit codes: 0 success, 1 failure, 2 invalid command line or configuration,\n" +
			"3 success with findings.\n")
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// WriteSummary lists the commands and groups right below c, a line each.
func (c *Command) WriteSummary(w io.Writer) error {
	var out strings.Builder
	for _, s := range c.Sub {
		fmt.Fprintf(&out, "  %-16s %s\n", s.Name, s.Summary)
	}
	_, err := io.WriteString(w, out.String())
	return err
}

func (c *Command) writeCommands(out *strings.Builder, indent, path string) {
	for _, s := range c.Sub {
		if s.Run == nil {
			s.writeCommands(out, indent, path+s.Name+" ")
			continue
		}
		fmt.Fprintf(out, "%s%-24s %s\n", indent, path+s.Name, s.Summary)
	}
}

func writeFlags(out *strings.Builder, set *flag.FlagSet) {
	first := true
	set.VisitAll(func(f *flag.Flag) {
		if first {
			out.WriteString("\nFlags:\n")
			first = false
		}
		value, usage := flag.UnquoteUsage(f)
		name := "-" + f.Name
		if value != "" {
			name += " " + value
		}
		if f.DefValue != "" && f.DefValue != "false" && f.DefValue != "0" && f.DefValue != "0s" {
			usage += " (default " + f.DefValue + ")"
		}
		if len(name) > 24 {
			name += "\n" + strings.Repeat(" ", 26)
		}
		fmt.Fprintf(out, "  %-24s %s\n", name, strings.ReplaceAll(usage, "\n", "\n"+strings.Repeat(" ", 27)))
	})
}

// writeUsage writes the usage line and the description of a command.
func (c *Command) writeUsage(out *strings.Builder, path string) {
	switch {
	case c.Run == nil:
		fmt.Fprintf(out, "Usage: %s COMMAND\n\n", path)
	case c.Args == "":
		fmt.Fprintf(out, "Usage: %s [flags]\n\n", path)
	default:
		fmt.Fprintf(out, "Usage: %s [flags] %s\n\n", path, c.Args)
	}
	out.WriteString(strings.ToUpper(c.Summary[:1]) + c.Summary[1:] + ".\n")
	if c.Help != "" {
		out.WriteString("\n" + strings.Trim(c.Help, "\n") + "\n")
	}
}
