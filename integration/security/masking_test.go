package security

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/model"
	"logstore/pkg/push/wire"
)

const maskingRules = `rules:
- {name: secrets, match: '{service_name=~".+"}', action: mask, detect: [card, email, bearer], regex: 'password=(\S+)'}
`

// witness is in each line and is no secret. A search that finds it would find the secrets, too.
const (
	witness     = "visible-witness"
	plantedText = witness + " password=hunter2 card 4111111111111111 of ann@planted.example with Bearer planted-token"
	maskedText  = witness + " password=[masked] card [masked] of [masked] with Bearer [masked]"
)

func requireNoPlanted(t *testing.T, where, text string) {
	t.Helper()
	for _, secret := range []string{"hunter2", "4111111111111111", "planted.example", "planted-token"} {
		require.False(t, strings.Contains(text, secret), "%s has %s", where, secret)
	}
}

// searchFiles checks that no file below a directory has a secret, and returns the paths of those with the witness.
func searchFiles(t *testing.T, dir string) string {
	t.Helper()
	var paths []string
	for _, path := range harness.FilesBelow(t, dir, "") {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		requireNoPlanted(t, path, string(text))
		if strings.Contains(string(text), witness) {
			paths = append(paths, strings.TrimPrefix(path, dir))
		}
	}
	return strings.Join(paths, "\n")
}

// plant pushes the secrets in the line and in the metadata, once by each protocol. It returns the number of lines.
func plant(t *testing.T, p *harness.Process) int {
	t.Helper()
	now := time.Now().UnixNano()
	harness.Send(t, p.URL+"/loki/api/v1/push", "application/json", fmt.Sprintf(
		`{"streams":[{"stream":{"app":"json"},"values":[["%d",%q,{"note":%[2]q,"password":"hunter2"}]]}]}`,
		now, plantedText))
	metadata := []model.Pair{{Name: "note", Value: plantedText}}
	require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{{
		Labels:  `{app="protobuf"}`,
		Entries: []wire.PushEntry{{Timestamp: now, Line: []byte(plantedText), Metadata: metadata}},
	}}))
	attribute := func(key string) string {
		return fmt.Sprintf(`"attributes":[{"key":%q,"value":{"stringValue":%q}}]`, key, plantedText)
	}
	harness.Send(t, p.URL+"/otlp/v1/logs", "application/json", fmt.Sprintf(
		`{"resourceLogs":[{"resource":{%s},"scopeLogs":[{"scope":{%s},`+
			`"logRecords":[{"body":{"stringValue":%q},%s}]}]}]}`,
		attribute("of.resource"), attribute("of.scope"), plantedText, attribute("of.record")))

	// A body that breaks off in a line is refused, with an error that would quote it.
	status, answer := harness.Asked(t, http.DefaultClient, http.MethodPost, p.URL+"/loki/api/v1/push", "", "",
		`{"streams":[{"stream":{"app":"json"},"values":[["1" "password=hunter2`)
	require.Equal(t, http.StatusBadRequest, status)
	require.Contains(t, answer, "cannot read JSON")
	requireNoPlanted(t, "the error", answer)
	return 3
}

// plantBySyslog is plant for syslog: a message with structured data, and one that cannot be parsed.
func plantBySyslog(t *testing.T, p *harness.Process) int {
	t.Helper()
	var address []string
	harness.Eventually(t, time.Minute, "the log names the port", func() bool {
		address = regexp.MustCompile(` tcp=(127\.0\.0\.1:\d+)`).FindStringSubmatch(p.Log())
		return address != nil
	})
	conn, err := net.Dial("tcp", address[1])
	require.NoError(t, err)
	defer conn.Close()
	_, err = fmt.Fprintf(conn, "<14>1 - gate app - - [login note=%q password=\"hunter2\"] %[1]s\n%[1]s\n", plantedText)
	require.NoError(t, err)
	return 2
}

// TestMaskedSecretsAreNowhere searches the answers, the logs and the files of a cluster. One member is dead, so the
// other member writes hints. Chunks are not compressed.
func TestMaskedSecretsAreNowhere(t *testing.T) {
	t.Parallel()
	rules := harness.WriteFile(t, t.TempDir(), "ingest-rules.yaml", maskingRules)
	c := harness.NewCluster(t, 2, "-logstore.ingest-rules.file="+rules, "-ingester.chunk-encoding=none",
		"-pattern-ingester.enabled=true", "-log.level=debug", "-logstore.syslog.listen-tcp=127.0.0.1:0")
	p := c.Members[0]
	c.Members[1].Kill()
	lines := plant(t, p) + plantBySyslog(t, p)

	var stored []string
	harness.Eventually(t, time.Minute, "all lines are stored", func() bool {
		now := time.Now()
		stored = harness.QueryAll(t, p.URL, `{service_name=~".+"}`, now.Add(-time.Hour), now.Add(time.Hour))
		return len(stored) == lines
	})
	for _, line := range stored {
		require.Contains(t, line, maskedText)
	}
	require.EqualValues(t, lines, p.Metric("logstore_ingest_rule_lines_total", `rule="secrets"`))
	p.Pause()
	local := searchFiles(t, p.Dir)
	p.Resume()
	require.Contains(t, local, "wal/owed/", "the hints")
	require.Contains(t, local, "wal/data/", "the write-ahead log")

	require.NoError(t, p.Stop())
	searchFiles(t, p.Dir)
	require.NotEmpty(t, searchFiles(t, c.S3.Directory("loki-chunks")))
	requireNoPlanted(t, "the log", p.Log())
}

// TestBadIngestRules checks that a bad file stops the start, and that the old rules stay if it appears later.
func TestBadIngestRules(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	bad := strings.Replace(maskingRules, "card", "cards", 1)
	rules := harness.WriteFile(t, dir, "ingest-rules.yaml", bad)
	config := harness.WriteFile(t, dir, "config.yaml",
		"auth_enabled: false\nlogstore: {ingest_rules: {reload_period: 1h, file: "+rules+"}}")
	const mistake = `ingest-rules.yaml:2:72: rules[0].detect: in rule "secrets": unknown detector "cards"`
	require.Contains(t, harness.Output(t, "config", "check", config), mistake)
	p := harness.NewProcess(t, dir, "-config.file="+config)
	p.Launch()
	require.NotZero(t, p.Wait(time.Minute))
	require.Contains(t, p.Log(), mistake)

	harness.WriteFile(t, dir, "ingest-rules.yaml", maskingRules)
	p.Start()
	harness.WriteFile(t, dir, "ingest-rules.yaml", bad)
	require.NoError(t, p.Cmd.Process.Signal(syscall.SIGHUP))
	harness.Eventually(t, time.Minute, "the failure is logged", func() bool {
		return strings.Contains(p.Log(), "ingest rules not reloaded")
	})
	require.Zero(t, p.Metric("logstore_ingest_rules_last_reload_successful"))
	require.EqualValues(t, plant(t, p), p.Metric("logstore_ingest_rule_lines_total", `rule="secrets"`))
}
