package main

import (
	"bytes"
	"flag"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

var update = flag.Bool("update", false, "write docs/command-line.md anew")

const commandLineHead = "# Command line\n\n" +
	"<!-- Written by go test ./cmd/logstore -run TestCommandLineDocument -update; do not edit. -->\n\n" +
	"`logstore` without a command runs the store. Its flags are in [configuration.md](configuration.md). With a command it is a tool. Some commands\n" +
	"query a running store over Loki's API, with the flags and variables of logcli. The others work on a bucket or on local directories.\n\n" +
	"- `logstore COMMAND -help` shows what is on this page.\n" +
	"- Flags begin with one dash or two. They may be before or after the arguments.\n" +
	"- Results go to the standard output. Notes, progress and errors go to the standard error.\n" +
	"- `source <(logstore completion bash)` enables completion, also with `zsh`. For fish: `logstore completion fish | source`.\n\n" +
	"| exit code | meaning |\n|---|---|\n" +
	"| 0 | success, whether something was found or not |\n" +
	"| 1 | failure |\n" +
	"| 2 | the command line or the configuration is wrong |\n" +
	"| 3 | success with findings: problems of a check, differences, lines that were rejected or may be missing, " +
	"nothing found with `-fail-if-empty` |\n\n" +
	"```sh\nexport LOKI_ADDR=http://localhost:3100\n" +
	"echo 'level=info msg=\"it works\" took=12ms' | logstore push -label app=hello\n" +
	"logstore query '{app=\"hello\"} | logfmt | took > 10ms'\n" +
	"logstore query -output=table -step=1m 'sum by (app) (count_over_time({app=~\".+\"}[1m]))'\n" +
	"logstore tail '{app=\"hello\"}'\n```\n\n" +
	"## Reading commands\n\n" +
	"- The argument is [a search](search.md) or LogQL, or `-` to read it from the standard input. `query` and `tail` take plain words, also `service:web`, as\n" +
	"  literal text unless `-search` is given. `instant-query` takes a metric query and `-now`.\n" +
	"- `labels`, `series`, `stats` and the volumes read only the index. They apply the terms about services and stream labels, and a warning names the others.\n" +
	"  They fail if they can apply no term.\n" +
	"- `-since`, `-from` and `-to` set the time range, and `-json` writes JSON. The store's warnings go to the standard error, also with `-quiet`.\n" +
	"- If the time range has no matching line, a note names the nearest lines before and after it, however far away, and the flags that reach them. The store\n" +
	"  looks for at most 5 seconds, and the note says where it stopped. In Loki the note reaches 30 days back. `-quiet` skips the note and its cost.\n\n"

// TestCommandLineDocument checks that docs/command-line.md matches the output of -help.
func TestCommandLineDocument(t *testing.T) {
	const file = "../../docs/command-line.md"
	var out bytes.Buffer
	out.WriteString(commandLineHead)
	writeCommands(t, &out)
	if *update {
		require.NoError(t, os.WriteFile(file, out.Bytes(), 0o644))
	}
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	require.True(t, bytes.Equal(text, out.Bytes()), "docs/command-line.md is not current: go test ./cmd/logstore -run TestCommandLineDocument -update")
	for _, word := range []string{"logstore query", "logstore config convert", "-bearer-token-file", "$LOKI_ADDR"} {
		require.Contains(t, string(text), word)
	}
}

// commonFrom is the number of commands that must share a flag for it to be documented only once.
const commonFrom = 6

var flagStart = regexp.MustCompile(`(?m)^  -[^ \n]+`)

// writeCommands writes the output of -help for each command. Flags that many commands share are at the end.
func writeCommands(t *testing.T, out *bytes.Buffer) {
	type page struct {
		path  []string
		usage string
		flags []string
	}
	var pages []page
	count := map[string]int{}
	var walk func(c *cli.Command, path []string)
	walk = func(c *cli.Command, path []string) {
		for _, s := range c.Sub {
			p := page{path: append(slices.Clone(path), s.Name)}
			walk(s, p.path)
			if s.Run == nil {
				continue
			}
			var help bytes.Buffer
			require.Equal(t, 0, run(append(p.path, "-help"), &help, &help))
			text, _, _ := strings.Cut(help.String(), "\nExit codes: 0 success")
			text, flags, _ := strings.Cut(text, "\nFlags:\n")
			starts := append(flagStart.FindAllStringIndex(flags, -1), []int{len(flags)})
			for i := range starts[1:] {
				one := flags[starts[i][0]:starts[i+1][0]]
				p.flags = append(p.flags, one)
				count[one]++
			}
			p.usage = text
			pages = append(pages, p)
		}
	}
	walk(commands(), nil)
	write := func(flags []string) {
		if len(flags) > 0 {
			out.WriteString("\nFlags:\n" + strings.Join(flags, ""))
		}
	}
	common := map[string]string{} // by name
	for _, p := range pages {
		var own, taken []string
		for _, one := range p.flags {
			if count[one] < commonFrom {
				own = append(own, one)
				continue
			}
			name := flagStart.FindString(one)[2:]
			taken, common[name] = append(taken, "`"+name+"`"), one
		}
		out.WriteString("## logstore " + strings.Join(p.path, " ") + "\n\n```\n" + p.usage)
		write(own)
		out.WriteString("```\n\n")
		if len(taken) > 0 {
			out.WriteString("Of the [common flags](#common-flags) it takes " + strings.Join(taken, ", ") + ".\n\n")
		}
	}
	out.WriteString("## Common flags\n\n```")
	var all []string
	for _, name := range slices.Sorted(maps.Keys(common)) {
		all = append(all, common[name])
	}
	write(all)
	out.WriteString("```\n")
}

func TestVersionAndCompletion(t *testing.T) {
	var command, flags bytes.Buffer
	require.Equal(t, 0, run([]string{"version"}, &command, &command))
	require.Equal(t, 0, run([]string{"-version"}, &flags, &flags))
	require.Equal(t, flags.String(), command.String())
	for _, shell := range []string{"bash", "zsh", "fish"} {
		var out bytes.Buffer
		require.Equal(t, 0, run([]string{"completion", shell}, &out, &out))
		for _, word := range []string{"detected-fields", "config convert", "-parallel-max-workers", "-server.http-listen-port", "-config.file"} {
			require.Contains(t, out.String(), word, shell)
		}
	}
	var help bytes.Buffer
	require.Equal(t, 0, run([]string{"-help"}, &help, &help))
	for _, name := range []string{"query", "tail", "push", "config", "flags"} {
		require.Contains(t, help.String(), "\n  "+name+" ")
	}
	require.Contains(t, help.String(), "http://localhost:3100/ui/")
	require.Less(t, strings.Count(help.String(), "\n"), 45, "it fits on a screen")
	help.Reset()
	require.Equal(t, 0, run([]string{"flags"}, &help, &help))
	require.Contains(t, help.String(), "\n  -server.http-listen-port ")
}
