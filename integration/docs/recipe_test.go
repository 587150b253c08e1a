package docs

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"logstore/integration/harness"
)

const (
	recipesPage = "docs/recipes.md"
	alertsPage  = "docs/alerts.md"
	backupPage  = "docs/backup.md"
	// patience bounds each wait for a command or a condition.
	patience = 3 * time.Minute
)

// These are the headings that several tests use.
const (
	changeRecipe    = "Change a setting"
	retentionRecipe = "Keep logs for 30 days"
	sizeRecipe      = "Limit the size"
	passwordsRecipe = "Add passwords or sign-in"
	tlsRecipe       = "Enable TLS"
	growRecipe      = "Grow from one process to three"
	archiveRecipe   = "Archive a stopped store"
	snapshotRecipe  = "Take a snapshot"
	restoreRecipe   = "Restore a store"
	exportRecipe    = "Export all logs"
	upgradeRecipe   = "Upgrade"
)

const packagedBucket = "/var/lib/logstore/chunks"

// withoutPackages changes a block as the recipes say for a store that no package has installed.
var withoutPackages = strings.NewReplacer(
	"/etc/logstore/", "", "/var/lib/logstore", "data", "chgrp logstore", ":", "~/", "",
	"runuser -u logstore -- ", "", " -o logstore", "", "/var/backups/logstore", "backups", "/var/tmp/", "",
)

// recipe is a section of the recipes, with a store that has the README's first configuration.
type recipe struct {
	*testing.T
	// blocks are the code blocks of the section that the test has not used yet.
	blocks []string
	store  *harness.Process
	// bin is the first directory of the commands' PATH.
	bin    string
	config string
}

// codeBlocks returns the code blocks of a page's section.
func codeBlocks(t *testing.T, page, heading string) (blocks []string) {
	t.Helper()
	_, section, found := strings.Cut(documents(t)[page], "\n## "+heading+"\n")
	require.True(t, found, "%s has no section %q", page, heading)
	for _, m := range regexp.MustCompile("(?s)```[a-z]*\n(.*?)```|\n## ").FindAllStringSubmatch(section, -1) {
		if m[1] == "" {
			break
		}
		blocks = append(blocks, m[1])
	}
	return blocks
}

// recipes are the tests of the sections that follow the README's first configuration, by page and heading.
var recipes = map[string]map[string]func(*recipe){
	recipesPage: {
		retentionRecipe:                    keepLogs,
		s3Recipe:                           storeInS3,
		growRecipe:                         growToThree,
		"Shrink from three members to one": shrinkToOne,
		"Ship a host's files, journal and Docker logs": shipHost,
		"Send from an OpenTelemetry SDK":               sendFromSDK,
		slackRecipe:                                    alertInSlack,
		passwordsRecipe:                                signIn,
		"Give one tenant other limits":                 limitOneTenant,
		"Monitor the store":                            monitor,
		exportRecipe:                                   exportLogs,
		upgradeRecipe:                                  upgrade,
	},
	alertsPage: {
		errorsRecipe:                                alertOnErrors,
		"Alert on the rows of a table":              alertOnRows,
		"Alert when any host goes silent":           alertOnSilence,
		"Alert when a job has not logged for a day": alertOnAge,
		"Deploy rules from git":                     deployRules,
		"Find rules that cannot fire":               auditRules,
		"Notify only on weekdays":                   notifyOnWeekdays,
		"Test a rule":                               testRule,
	},
	retentionPage: {
		"Different retentions by stream": hastily(retainByStream),
		sizeRecipe:                       limitSize,
		"Different retentions by level":  hastily(retainByLevel),
		"Undo an expiry":                 hastily(undoExpiry),
		"Remove one customer's lines":    hastily(removeCustomer),
	},
	"docs/performance.md": {"Find out why a query is slow": explainQuery},
	backupPage: {
		snapshotRecipe:                   takeSnapshot,
		"A nightly job for the packages": backUpNightly,
		"Back up to another bucket":      backUpToBucket,
		restoreRecipe:                    restoreStore,
		"Restore some days":              restoreDays,
		archiveRecipe:                    backUp,
	},
}

// TestRecipes follows each recipe in a network of its own, so that the ports are those of the page. A page fails if
// it has a code block that no test uses.
func TestRecipes(t *testing.T) {
	t.Parallel()
	for page, tests := range recipes {
		tested := 0
		if page == backupPage {
			tested = 2 // These blocks need Kubernetes. TestBackupCronJobs runs the commands of their jobs.
		}
		if page == recipesPage {
			tested = 3 // Only TestPackagedRecipes follows changeRecipe and tlsRecipe.
		}
		for heading, test := range tests {
			tested += len(codeBlocks(t, page, heading))
			t.Run(heading, func(t *testing.T) {
				t.Parallel()
				if harness.OnLoopbackAlone(t) {
					r := newRecipe(t, page, heading)
					test(r)
					require.Empty(t, r.blocks, "the test does not use these blocks")
				}
			})
		}
		require.Equal(t, 2*tested, strings.Count(documents(t)[page], "```"), "%s has an untested block", page)
	}
}

func newRecipe(t *testing.T, page, heading string) *recipe {
	r := &recipe{
		T:      t,
		blocks: codeBlocks(t, page, heading),
		store:  harness.NewBareProcess(t, t.TempDir(), "-config.file=logstore.yaml"),
		bin:    t.TempDir(),
	}
	r.store.URL = "http://localhost:3100"
	r.store.Env = []string{"PATH=" + r.bin + ":" + os.Getenv("PATH"), "XDG_STATE_HOME=" + t.TempDir(), "TZ=UTC"}
	require.NoError(t, os.Symlink(harness.Binary(t), filepath.Join(r.bin, "logstore")))
	r.configure(codeBlocks(t, "README.md", "A first configuration")[0])
	return r
}

// next returns the next code block, with pairs of old and new texts replaced.
func (r *recipe) next(pairs ...string) string {
	r.Helper()
	require.NotEmpty(r, r.blocks)
	block := r.blocks[0]
	r.blocks = r.blocks[1:]
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(r, block, pairs[i])
	}
	return withoutPackages.Replace(strings.NewReplacer(pairs...).Replace(block))
}

// configure merges settings into the blocks of logstore.yaml, and checks the file.
func (r *recipe) configure(text string) {
	r.Helper()
	r.merge(text)
	r.run("logstore config check logstore.yaml")
}

// merge is configure without the check.
func (r *recipe) merge(text string) {
	r.Helper()
	r.config = mergedYAML(r.T, r.config, text)
	r.write("logstore.yaml", r.config)
}

// mergedYAML returns a configuration with settings merged into its blocks.
func mergedYAML(t *testing.T, config, settings string) string {
	t.Helper()
	if config == "" {
		return settings
	}
	var into, from yaml.Node
	require.NoError(t, yaml.Unmarshal([]byte(config), &into))
	require.NoError(t, yaml.Unmarshal([]byte(settings), &from))
	mergeNodes(into.Content[0], from.Content[0])
	merged, err := yaml.Marshal(&into)
	require.NoError(t, err)
	return string(merged)
}

func mergeNodes(into, from *yaml.Node) {
	if into.Kind != yaml.MappingNode {
		*into = *from
		return
	}
	values := map[string]*yaml.Node{}
	for pair := range slices.Chunk(into.Content, 2) {
		values[pair[0].Value] = pair[1]
	}
	for pair := range slices.Chunk(from.Content, 2) {
		if value := values[pair[0].Value]; value != nil {
			mergeNodes(value, pair[1])
		} else {
			into.Content = append(into.Content, pair...)
		}
	}
}

// checkoutFile returns the text of a file of the repository.
func checkoutFile(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(harness.Root, name))
	require.NoError(t, err)
	return string(text)
}

// write writes a file below the store's directory.
func (r *recipe) write(name, text string) {
	require.NoError(r, os.MkdirAll(filepath.Dir(filepath.Join(r.store.Dir, name)), 0o755))
	harness.WriteFile(r.T, r.store.Dir, name, text)
}

// run runs commands in the store's directory, and returns their output. Each command must succeed.
func (r *recipe) run(script string) string {
	r.Helper()
	ctx, cancel := context.WithTimeout(r.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-ec", script)
	cmd.Dir = r.store.Dir
	cmd.Env = append(os.Environ(), r.store.Env...)

	out, err := cmd.CombinedOutput()
	require.NoError(r, err, "%s\n%s", script, out)
	return string(out)
}

// push stores a line of some age in the stream with a label, such as app=shop.
func (r *recipe) push(label string, age time.Duration, line string) {
	r.Helper()
	r.write("pushed.log", time.Now().Add(-age).Format(time.RFC3339)+" "+line+"\n")
	r.run("logstore push -input=log -label " + label + " <pushed.log")
}

func (r *recipe) stop() {
	r.Helper()
	require.NoError(r, r.store.Stop(), r.store.Log())
}
