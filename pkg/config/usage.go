package config

import (
	"fmt"
	"io"
	"reflect"
	"strings"
	"time"

	"logstore/internal/blocks"
)

const usageHead = `logstore stores logs and serves LogQL queries over the API of Grafana Loki.

Usage:
  logstore                                     a single process with its data in ./data, HTTP on port 3100
  logstore -config.file=loki.yaml              with a configuration file in the format of Loki
  logstore -config.file=loki.yaml -verify-config

Most keys of the configuration file have a flag. Flags take precedence over the file. Lists are
separated by commas, durations look like 30s, 5m, 1h30m, 7d, sizes like 256KB, 4MB (1KB is 1024 bytes).
Only the file can set schema_config, retention_stream, otlp_config and other lists of blocks.

Command:
  -config.file               Configuration file, or several separated by commas: the first that exists is read.
  -config.expand-env         Replace ${VAR} and ${VAR:default} in the file with environment variables.
  -verify-config             Check the configuration and exit.
  -print-config-stderr       Print the effective configuration to stderr, without secrets.
  -list-targets              List the values of -target.
  -health                    Check whether a running store is ready, and exit.
  -health.url                The URL of /ready for -health, which it implies.
  -version                   Print the version.
  -help                      Print a summary with all commands.
`

// Usage writes all flags.
func Usage(w io.Writer) error {
	c := Defaults()
	var out strings.Builder
	out.WriteString(usageHead)
	group := ""
	for _, def := range flagDefs() {
		if def.group != group {
			group = def.group
			fmt.Fprintf(&out, "\n%s:\n", group)
		}
		v, f := blocks.Lookup(reflect.ValueOf(c).Elem(), def.key)
		help := def.help
		if WithoutEffect(def.key) {
			help = "Has no effect. " + whyNoEffect(def.key)
		}
		writeFlag(&out, "-"+def.flags[0], help+showDefault(v, f))
	}
	_, err := io.WriteString(w, out.String())
	return err
}

// FlagNames returns the names of all flags, without their dashes.
func FlagNames() []string {
	var names []string
	_, text, _ := strings.Cut(usageHead, "Command:\n")
	for line := range strings.Lines(text) {
		if name, _, ok := strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "-"), " "); ok {
			names = append(names, name)
		}
	}
	for _, def := range flagDefs() {
		names = append(names, def.flags[0])
	}
	return names
}

func writeFlag(out *strings.Builder, name, help string) {
	head := "  " + name
	if len(head) < 28 {
		head += strings.Repeat(" ", 28-len(head))
	} else {
		head += "\n" + strings.Repeat(" ", 28)
	}
	out.WriteString(head + " " + wrap(help, 29, 120) + "\n")
}

func showDefault(v reflect.Value, f blocks.Field) string {
	if v.Kind() == reflect.Pointer {
		return "" // The key is unset by default, and its help says what that means.
	}
	text := blocks.Text(v, f)
	if text == "" || v.Type() == reflect.TypeFor[time.Time]() || v.Kind() == reflect.Bool && text == "false" {
		return ""
	}
	return " (default " + strings.ReplaceAll(text, ",", ", ") + ")"
}

// wrap breaks a text into lines that begin at a column and end before another.
func wrap(text string, from, to int) string {
	var out strings.Builder
	column := from
	for i, word := range strings.Fields(text) {
		switch {
		case i == 0:
		case column+1+len(word) > to:
			out.WriteString("\n" + strings.Repeat(" ", from))
			column = from
		default:
			out.WriteByte(' ')
			column++
		}
		out.WriteString(word)
		column += len(word)
	}
	return out.String()
}
