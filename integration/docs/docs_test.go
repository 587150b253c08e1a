package docs

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"logstore/integration/harness"
)

// documents returns the Markdown pages by their path in the repository.
func documents(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	for _, pattern := range []string{"*.md", "docs/*.md", "docs/*/*.md", "deploy/*/*.md", "deploy/*/*/*.md", "bench/*.md"} {
		paths, err := filepath.Glob(filepath.Join(harness.Root, pattern))
		require.NoError(t, err)
		for _, path := range paths {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			name, err := filepath.Rel(harness.Root, path)
			require.NoError(t, err)
			pages[filepath.ToSlash(name)] = string(text)
		}
	}
	require.Contains(t, pages, "docs/operations.md")
	return pages
}

// shellBlocks returns the blocks of a page that are marked sh, in order.
func shellBlocks(page string) []string {
	var blocks []string
	for _, m := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, m[1])
	}
	return blocks
}

const (
	// buildCommand begins the commands of several pages. It takes seconds, so only buildingPage runs it.
	buildCommand = "CGO_ENABLED=0 go build -o logstore ./cmd/logstore\n"
	buildingPage = "docs/getting-started.md"
)

// withBinary puts the binary of the tests where buildCommand would, and returns the script without that command.
func withBinary(t *testing.T, dir, script string) string {
	t.Helper()
	require.NoError(t, os.Symlink(harness.Binary(t), filepath.Join(dir, "logstore")))
	return strings.Replace(script, buildCommand, "", 1)
}

// TestDocsCommands runs the commands of the pages in order, each page in a directory of its own. Each command must
// succeed. For some pages it also checks what the commands print.
func TestDocsCommands(t *testing.T) {
	t.Parallel()
	pages := documents(t)
	printed := map[string][]string{
		"docs/getting-started.md": {
			`level=error msg="card refused" user=9 took=230ms`, "shop", "numbers",
			"2\n3\n4\n", `"value":[`, `,"2"]`,
			`"metric":{},"value":`, "no problem found", "config is valid", "on two members",
		},
		"docs/security.md": {
			"config is valid", "pushed: 204", `{"status":"success","data":["app"`, "credentials are missing 401",
			"do not allow the tenant other 403", "do not allow this 403",
			`"metric":{"__tenant_id__":"acme"}`, `"data":["dev"]`, `"data":["blog"]`,
		},
		"docs/migration.md": {
			"config is valid", "1946 entries", "request 1 of acme", " tsdb ", "1947 entries", "no problem found",
			"verified: all days have the same chunks and entries on both sides", "1947 entries",
		},
	}
	for name := range printed {
		require.NotEmpty(t, shellBlocks(pages[name]), "%s has no commands", name)
	}
	for name, page := range pages {
		if len(shellBlocks(page)) == 0 || slices.Contains(readmePages, name) || recipes[name] != nil {
			continue
		}
		t.Run(filepath.Base(name), func(t *testing.T) {
			t.Parallel()
			dir, script := t.TempDir(), strings.Join(shellBlocks(page), "\n")
			if name == buildingPage {
				require.Contains(t, script, buildCommand)
				dir = copyOfSource(t)
			} else {
				script = withBinary(t, dir, script)
			}
			buckets := "integration/testdata/loki-buckets"
			require.NoError(t, os.MkdirAll(filepath.Join(dir, buckets), 0o755))
			for _, bucket := range []string{"l29-v12-compacted.tar.gz", "l37-tsdb-compacted.tar.gz"} {
				text, err := os.ReadFile(filepath.Join(harness.Root, buckets, bucket))
				require.NoError(t, err)
				harness.WriteFile(t, filepath.Join(dir, buckets), bucket, string(text))
			}
			out := inOwnNetwork(t, dir, "set -e\n"+script)
			for _, w := range printed[name] {
				require.Contains(t, out, w)
				_, out, _ = strings.Cut(out, w)
			}
		})
	}
}

// TestDocsLinks checks that the links between pages lead to existing files and headings.
func TestDocsLinks(t *testing.T) {
	t.Parallel()
	pages := documents(t)
	link := regexp.MustCompile(`\]\(([^)\s]+)\)`)
	for name, page := range pages {
		for _, m := range link.FindAllStringSubmatch(withoutBlocks(page), -1) {
			target, anchor, _ := strings.Cut(m[1], "#")
			if strings.Contains(target, "://") {
				continue
			}
			path := filepath.Join(filepath.Dir(name), target)
			if target == "" {
				path = name
			}
			text, err := os.ReadFile(filepath.Join(harness.Root, path))
			if info, statErr := os.Stat(filepath.Join(harness.Root, path)); statErr == nil && info.IsDir() {
				continue
			}
			if err != nil {
				t.Errorf("%s: the link %s leads nowhere", name, m[1])
			} else if anchor != "" && !slices.Contains(anchors(string(text)), anchor) {
				t.Errorf("%s: the link %s leads to no heading", name, m[1])
			}
		}
	}
	for name := range pages {
		if strings.HasPrefix(name, "docs/") {
			require.Contains(t, pages["README.md"], "("+name+")", "the list of documents lacks one")
		}
	}
}

func withoutBlocks(page string) string {
	return regexp.MustCompile("(?s)```.*?```").ReplaceAllString(page, "")
}

// anchors returns the fragment identifiers of a page's headings.
func anchors(page string) (names []string) {
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(withoutBlocks(page), -1) {
		name := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(m[1]), "")
		names = append(names, strings.ReplaceAll(name, " ", "-"))
	}
	for _, m := range regexp.MustCompile(`<a id="([^"]+)">`).FindAllStringSubmatch(page, -1) {
		names = append(names, m[1])
	}
	return names
}

// TestDocsNames checks that the commands, flags and configuration keys that the pages name exist.
func TestDocsNames(t *testing.T) {
	t.Parallel()
	pages := documents(t)
	commands := commandNames(harness.Output(t, "help"))
	require.Contains(t, commands, "inspect bucket")
	known := map[string]string{"": harness.Output(t, "flags")}
	flags := func(command string) string {
		if _, ok := known[command]; !ok {
			known[command] = harness.Output(t, append(strings.Fields(command), "-help")...)
		}
		return known[command]
	}
	keys := map[string]string{}
	for name, page := range pages {
		for _, call := range calls(page) {
			command, rest := longest(commands, call)
			if len(rest) > 0 && command == "" && !strings.HasPrefix(rest[0], "-") && rest[0] != "help" && rest[0] != "COMMAND" {
				t.Errorf("%s: there is no command %q", name, strings.Join(call, " "))
			}
			for _, arg := range rest {
				flag, _, _ := strings.Cut(arg, "=")
				if strings.HasPrefix(flag, "-") && flag != "-" && !hasFlag(flags(command), strings.TrimLeft(flag, "-")) {
					t.Errorf("%s: logstore %s has no flag %s", name, command, flag)
				}
			}
		}
		if name == "ARCHITECTURE.md" {
			continue // Its names with dots are Go's, and internal/lint checks them.
		}
		for _, m := range regexp.MustCompile("`([a-z_]+(?:\\.[a-z_0-9]+)+)(?::[^`]*)?`").FindAllStringSubmatch(withoutBlocks(page), -1) {
			keys[m[1]] = name
		}
	}
	checkKeys(t, keys)
}

// TestDocsMakeTargets checks that the targets of make that the pages name exist.
func TestDocsMakeTargets(t *testing.T) {
	t.Parallel()
	makefile, err := os.ReadFile(filepath.Join(harness.Root, "Makefile"))
	require.NoError(t, err)
	code := regexp.MustCompile("(?s)```[a-z]*\n(.*?)```|`([^`\n]+)`")
	call := regexp.MustCompile(`(?m)(?:^|&& |sudo )make ([a-z][a-z-]*)`)
	for name, page := range documents(t) {
		for _, m := range code.FindAllStringSubmatch(page, -1) {
			for _, target := range call.FindAllStringSubmatch(m[1]+m[2], -1) {
				if !strings.Contains(string(makefile), "\n"+target[1]+":") {
					t.Errorf("%s: the Makefile has no target %s", name, target[1])
				}
			}
		}
	}
}

// hasFlag reports whether a help text lists a flag.
func hasFlag(help, flag string) bool {
	return regexp.MustCompile(`(?m)^ +-` + regexp.QuoteMeta(flag) + `( |,|$)`).MatchString(help)
}

// commandNames returns the commands that `logstore help` lists.
func commandNames(help string) (names []string) {
	_, list, _ := strings.Cut(help, "Commands:\n")
	for _, m := range regexp.MustCompile(`(?m)^  ([a-z-]+(?: [a-z-]+)?)  `).FindAllStringSubmatch(list, -1) {
		names = append(names, m[1])
	}
	return names
}

// calls returns the command lines of logstore in a page, from inline code and code blocks.
func calls(page string) (lines [][]string) {
	code := regexp.MustCompile("(?s)```[a-z]*\n(.*?)```|`([^`\n]+)`")
	for _, m := range code.FindAllStringSubmatch(page, -1) {
		for line := range strings.Lines(strings.ReplaceAll(m[1]+m[2], "\\\n", " ")) {
			for _, call := range regexp.MustCompile(`(?:^|[ ;(])(?:\./|bin/)?logstore ([^|&;>#)]*)`).FindAllStringSubmatch(line, -1) {
				if words := strings.Fields(call[1]); len(words) > 0 && regexp.MustCompile(`^(-[a-z]|[a-z]+(-[a-z]+)?$)`).MatchString(words[0]) {
					lines = append(lines, words)
				}
			}
		}
	}
	return lines
}

// longest returns the command that a line begins with, and the rest.
func longest(commands, line []string) (string, []string) {
	for n := min(2, len(line)); n > 0; n-- {
		if name := strings.Join(line[:n], " "); slices.Contains(commands, name) {
			return name, line[n:]
		}
	}
	return "", line
}

// checkKeys writes a configuration with all keys that the pages name, without values, and checks that the store reports
// none as unknown.
func checkKeys(t *testing.T, keys map[string]string) {
	t.Helper()
	tree := map[string]any{}
	n := 0
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		parts := strings.Split(key, ".")
		if !topLevel[parts[0]] || strings.HasSuffix(key, ".yaml") {
			continue
		}
		n++
		at := tree
		for _, part := range parts[:len(parts)-1] {
			inner, ok := at[part].(map[string]any)
			if !ok {
				inner = map[string]any{}
				at[part] = inner
			}
			at = inner
		}
		if _, ok := at[parts[len(parts)-1]]; !ok {
			at[parts[len(parts)-1]] = nil
		}
	}
	require.Greater(t, n, 10)
	text, err := yaml.Marshal(tree)
	require.NoError(t, err)
	file := harness.WriteFile(t, t.TempDir(), "keys.yaml", string(text))
	require.NotContains(t, harness.Output(t, "-config.file="+file, "-verify-config"), "unknown key", "of these: %v", keys)
}

// topLevel are the blocks of the configuration file that the pages mention. Other words with dots are files and hosts.
var topLevel = map[string]bool{
	"common": true, "server": true, "distributor": true, "ingester": true, "ingester_client": true, "memberlist": true, "querier": true,
	"query_range": true, "frontend": true, "ruler": true, "compactor": true, "limits_config": true, "schema_config": true,
	"storage_config": true, "chunk_store_config": true, "runtime_config": true, "tracing": true, "logstore": true,
}
