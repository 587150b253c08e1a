package check

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	apps "k8s.io/api/apps/v1"
	"sigs.k8s.io/yaml"
)

var update = flag.Bool("update", false, "lint and render the chart with Helm, and write what comes out")

const (
	chart    = "../helm/logstore"
	plainDir = "../kubernetes"
	sumFile  = "testdata/source.sum"
	// plainShipper is not in plainDir, so that applying that directory again adds no second shipper.
	plainShipper = "../shipper.yaml"
)

// cases returns the names of the values files.
func cases(t *testing.T) []string {
	t.Helper()
	paths, err := filepath.Glob("values/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	var out []string
	for _, p := range paths {
		out = append(out, strings.TrimSuffix(filepath.Base(p), ".yaml"))
	}
	return out
}

// sourceSum returns a hash of all sources of the rendered files.
func sourceSum(t *testing.T) string {
	t.Helper()
	h := sha256.New()
	for _, dir := range []string{chart, "values"} {
		require.NoError(t, filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || d.Name() == "README.md" {
				return err
			}
			body, err := os.ReadFile(path)
			fmt.Fprintf(h, "%s %d\n%s\n", filepath.ToSlash(path), len(body), body)
			return err
		}))
	}
	return hex.EncodeToString(h.Sum(nil))
}

// helmPath builds Helm in the version of go.mod, unless it is cached or $HELM names one, and returns its path.
var helmPath = sync.OnceValues(func() (string, error) {
	if path := os.Getenv("HELM"); path != "" {
		return path, nil
	}
	path, err := exec.Command("go", "tool", "-n", "helm").Output()
	return strings.TrimSpace(string(path)), err
})

func helm(t *testing.T, args ...string) []byte {
	t.Helper()
	out, log, err := runHelm(t, args...)
	require.NoError(t, err, "%s%s", out, log)
	return out
}

func runHelm(t *testing.T, args ...string) (out, log []byte, _ error) {
	t.Helper()
	path, err := helmPath()
	require.NoError(t, err)
	cmd := exec.Command(path, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err = cmd.Run()
	return stdout.Bytes(), stderr.Bytes(), err
}

// refused has invalid values by a part of the chart's error.
var refused = map[string][]string{
	"/metrics is guarded": {"auth.existingSecret=users"},
	"presistence":         {"presistence.size=1Gi"},
	"the value persistence.sise is not known": {"persistence.sise=1Gi"},
	"only one of basicAuth and bearer":        {"serviceMonitor.basicAuth.existingSecret=a", "serviceMonitor.bearer.existingSecret=b"},
	"set shipper.tenant":                      {"shipper.enabled=true", "multiTenant=true"},
	"set shipper.existingSecret":              {"shipper.enabled=true", "auth.existingSecret=users", "serviceMonitor.enabled=false"},
	"remove limits_config.unordered_writes":   {"shipper.enabled=true", "extraConfig.limits_config.unordered_writes=false"},
	"for more replicas":                       {"storage=filesystem", "replicas=3"},
	"replicas, readers":                       {"storage=filesystem", "readers.enabled=true"},
	"readers, autoscaling":                    {"storage=filesystem", "autoscaling.enabled=true"},
	"or no persistence":                       {"storage=filesystem", "persistence.enabled=false"},
}

func renderRefused(t *testing.T) {
	t.Helper()
	for want, values := range refused {
		set := "serviceMonitor.enabled=true," + strings.Join(values, ",")
		_, log, err := runHelm(t, "template", "logs", chart, "--set", set)
		require.Error(t, err, set)
		require.Contains(t, string(log), want)
	}
}

// renderReused renders the chart with the values of a released version alone, as helm upgrade --reuse-values does:
// values that were added since are missing. It checks that the volumes and the settings are kept.
func renderReused(t *testing.T) {
	t.Helper()
	files, err := filepath.Glob("released/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, file := range files {
		dir := filepath.Join(t.TempDir(), "logstore")
		require.NoError(t, os.CopyFS(dir, os.DirFS(chart)))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "values.yaml"), []byte(readFile(t, file)), 0o600))
		text := string(helm(t, "template", "logs", dir, "--set", "ingress.enabled=true,gateway.enabled=true"))
		readers := helm(t, "template", "logs", dir, "--set", "readers.enabled=true")
		require.EqualValues(t, 2, *find[*apps.Deployment](t, decode(t, string(readers)), "").Spec.Replicas, file)
		shipper := helm(t, "template", "logs", dir, "--set", "shipper.enabled=true")
		require.NotEmpty(t, find[*apps.DaemonSet](t, decode(t, string(shipper)), "").Spec.Template.Spec.PriorityClassName)
		set := find[*apps.StatefulSet](t, decode(t, text), "")
		require.Len(t, set.Spec.VolumeClaimTemplates, 1, file)
		require.Contains(t, text, "client_max_body_size 100m;")
	}
}

// TestValues checks that files/values.txt, which the chart uses to find misspelt values, has each value of the chart.
func TestValues(t *testing.T) {
	var values map[string]any
	require.NoError(t, yaml.Unmarshal([]byte(readFile(t, chart+"/values.yaml")), &values))
	known := strings.Fields(readFile(t, chart+"/files/values.txt"))
	for key, value := range values {
		require.Contains(t, known, key)
		if below, ok := value.(map[string]any); ok && key != "resources" {
			for name := range below {
				require.Contains(t, known, key+"."+name)
			}
		}
	}
}

// TestRendered checks that the committed files were rendered from the current chart.
func TestRendered(t *testing.T) {
	if *update {
		render(t)
	}
	sum, err := os.ReadFile(sumFile)
	require.NoError(t, err)
	require.Equal(t, sourceSum(t), strings.TrimSpace(string(sum)), "the chart or its values have changed: run make manifests")
	plain := splitPlain(readFile(t, "testdata/plain.yaml"))
	for name, want := range plain {
		require.Equal(t, want, readFile(t, filepath.Join(plainDir, name)), "it is not what the chart gives: run make manifests")
	}
	require.Equal(t, splitPlain(readFile(t, "testdata/plainshipper.yaml"))["shipper.yaml"], readFile(t, plainShipper))
	kustomization := readFile(t, filepath.Join(plainDir, "kustomization.yaml"))
	for name := range plain {
		require.Contains(t, kustomization, "- "+name+"\n")
	}
}

func render(t *testing.T) {
	t.Helper()
	renderRefused(t)
	renderRetentions(t)
	renderReused(t)
	for _, name := range cases(t) {
		values := "values/" + name + ".yaml"
		helm(t, "lint", "--strict", chart, "-f", values)
		release := "logs"
		if strings.HasPrefix(name, "plain") {
			release = "logstore" // so that objects are named logstore, not logs-logstore
		}
		text := helm(t, "template", release, chart, "--namespace", "logs", "-f", values)
		require.NoError(t, os.WriteFile("testdata/"+name+".yaml", text, 0o644))
	}
	for name, text := range splitPlain(readFile(t, "testdata/plain.yaml")) {
		require.NoError(t, os.WriteFile(filepath.Join(plainDir, name), []byte(text), 0o644))
	}
	shipper := splitPlain(readFile(t, "testdata/plainshipper.yaml"))["shipper.yaml"]
	require.NoError(t, os.WriteFile(plainShipper, []byte(shipper), 0o644))
	require.NoError(t, os.WriteFile(sumFile, []byte(sourceSum(t)+"\n"), 0o644))
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

// helmsOwn matches the lines that only make sense if Helm manages the objects, and the checksum, which would have to be
// updated by hand.
var helmsOwn = regexp.MustCompile(`(?m)^ *(helm\.sh/chart|app\.kubernetes\.io/managed-by|app\.kubernetes\.io/version|checksum/config): .*\n`)

var (
	sourceLine = regexp.MustCompile(`(?m)^# Source: \S+/templates/(\S+)\n`)
	noNotes    = regexp.MustCompile(`(?m)^ *annotations:\n( *spec:\n)`)
)

// splitPlain splits a rendered chart into the files of deploy/kubernetes: one for each template, without the lines that
// only Helm needs.
func splitPlain(rendered string) map[string]string {
	files := map[string]string{}
	for doc := range strings.SplitSeq(rendered, "---\n") {
		m := sourceLine.FindStringSubmatch(doc)
		if m == nil {
			continue
		}
		text := helmsOwn.ReplaceAllString(sourceLine.ReplaceAllString(doc, ""), "")
		text = noNotes.ReplaceAllString(text, "$1")
		if files[m[1]] == "" {
			text = "# Rendered from deploy/helm/logstore by make manifests.\n" + text
		} else {
			text = "---\n" + text
		}
		files[m[1]] += text
	}
	return files
}
