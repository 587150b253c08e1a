package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
)

const day = 24 * time.Hour

func checkoutFile(t *testing.T, name string) string {
	text, err := os.ReadFile(filepath.Join(harness.Root, name))
	require.NoError(t, err)
	return string(text)
}

// firstConfig returns the file of the packages without their directory and port.
func firstConfig(t *testing.T) string {
	text := regexp.MustCompile(`(?ms)^server:.*`).FindString(checkoutFile(t, "deploy/package/logstore.yaml"))
	return strings.Replace(text, "  http_listen_port: 3100\n", "", 1)
}

// uncommented turns on the settings of the paragraph that has a word.
func uncommented(text, word string) string {
	paragraphs := strings.Split(text, "\n\n")
	for i, paragraph := range paragraphs {
		if strings.Contains(paragraph, word) {
			paragraphs[i] = strings.ReplaceAll(paragraph, "\n# ", "\n")
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// configure stops a store, and gives it a configuration file for its next start.
func configure(t *testing.T, p *harness.Process, text string) {
	if p.Running() {
		require.NoError(t, p.Stop(), p.Log())
	}
	require.NoError(t, os.WriteFile(filepath.Join(p.Dir, "logstore.yaml"), []byte(text), 0o600))
	p.Args = append(p.Args, "-config.file=logstore.yaml")
}

func (s *shell) pushAt(at time.Time, app string, messages ...string) {
	s.t.Helper()
	var text strings.Builder
	for _, message := range messages {
		fmt.Fprintln(&text, at.UTC().Format(time.RFC3339), message)
	}
	r := s.runIn(text.String(), "push", "-input=log", "-label", "app="+app)
	require.Zero(s.t, r.code, r.stderr)
}

// TestFirstConfiguration takes the store of the quick start to a file, to retention and to S3.
func TestFirstConfiguration(t *testing.T) {
	t.Parallel()
	text := firstConfig(t)
	require.Contains(t, checkoutFile(t, "README.md"), "```yaml\n"+text+"```")
	s3 := testservers.StartVersityGW(t, "my-logs")
	_, periods, _ := strings.Cut(checkoutFile(t, "docs/storage.md"), "## Add or remove a period")
	periods = strings.TrimPrefix(strings.Split(periods, "```")[1], "yaml")
	withS3 := func(from time.Time) string {
		local := fmt.Sprintf("aws: {endpoint: %q, insecure: true, s3forcepathstyle: true, ", s3.Address)
		return text + harness.Expand(periods, "aws: {", local, "TOMORROW", from.Format(time.DateOnly))
	}
	p := harness.NewProcess(t, t.TempDir(), "-validation.create-grace-period=100h")
	p.Env = []string{"AWS_ACCESS_KEY_ID=" + s3.AccessKeyID, "AWS_SECRET_ACCESS_KEY=" + s3.SecretAccessKey}
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	now := time.Now().UTC()
	apps := func() string {
		out := sh.ok("query", "-from=90d", "-to="+now.Add(4*day).Format(time.DateOnly), "-o=raw", `{app=~".+"}`)
		return regexp.MustCompile(`\S+Z `).ReplaceAllString(out, "")
	}
	effective := func() string {
		_, body, err := p.Get("/config")
		require.NoError(t, err)
		require.Contains(t, body, "reject_old_samples")
		return body
	}

	p.Start()
	withoutFile := effective()
	sh.pushAt(now.Add(-60*day), "old", "old")
	sh.pushAt(now, "local", "local")
	configure(t, p, text)
	p.Start()
	require.Equal(t, withoutFile, effective())
	require.Equal(t, "local\nold\n", apps())
	harness.Eventually(t, time.Minute, "the store has recorded its schema", func() bool {
		_, err := os.Stat(filepath.Join(p.Dir, "data", "schema.json"))
		return err == nil
	})

	configure(t, p, withS3(now.Add(-90*day)))
	p.Launch()
	require.NotZero(t, p.Wait(time.Minute), "the date would hide the local lines")
	require.Contains(t, p.Log(), "begin tomorrow (from: ")

	// The day after tomorrow is still ahead if the test runs over midnight.
	later := withS3(now.Add(2 * day))
	configure(t, p, later)
	p.Start()
	sh.pushAt(now.Add(2*day), "remote", "remote")
	require.Equal(t, "remote\nlocal\nold\n", apps())

	configure(t, p, uncommented(later, "retention"))
	p.Args = append(p.Args, "-compactor.compaction-interval=200ms", "-boltdb.shipper.resync-interval=200ms",
		"-tsdb.shipper.resync-interval=200ms", "-logstore.shorten-retention-after=0s")
	p.Start()
	harness.Eventually(t, time.Minute, "retention applies", func() bool { return apps() == "remote\nlocal\n" })

	// A store without local lines may use any date.
	p.Kill()
	p.Dir = t.TempDir()
	configure(t, p, withS3(now.Add(-90*day)))
	p.Start()
	require.Equal(t, "remote\n", apps())
}

func TestRefusalsNameTheirSettings(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	configure(t, p, "compactor: {retention_enabled: true}")
	p.Start()
	sh := newShell(t, "LOKI_ADDR="+p.URL, "HOME="+t.TempDir())
	require.NoError(t, os.WriteFile(filepath.Join(sh.dir, "a.log"), []byte("2009-03-04 10:00:00 old\n"), 0o600))

	lines := []string{"push a.log", "push -follow a.log", "tail x", "instant-query 1", "rules list", "delete list"}
	for command := range readingCommands {
		lines = append(lines, command+" app=shop")
		r := sh.run(command, "-org-id=a", "-since=90d", "app=shop")
		require.True(t, r.code == 0 || strings.Contains(r.stderr, "max_query_length"), "%s: %s", command, r.stderr)
	}
	for _, line := range lines {
		require.Contains(t, sh.run(strings.Fields(line)...).stderr, "auth_enabled: false", line)
	}
	require.Contains(t, sh.run("push", "-org-id=a", "a.log").stderr, "reject_old_samples: false")
	sh.until("or reject_old_samples", "push", "-org-id=a", "-follow", "a.log")

	// The lines of a file that is not being written keep their times.
	old := filepath.Join(sh.dir, "b.log")
	require.NoError(t, os.WriteFile(old, []byte("2009-03-04 10:00:00 older\n"), 0o600))
	require.NoError(t, os.Chtimes(old, time.Time{}, time.Date(2009, 3, 4, 10, 0, 0, 0, time.UTC)))
	sh.until("reject_old_samples: false", "push", "-org-id=a", "-follow", "b.log")
}
