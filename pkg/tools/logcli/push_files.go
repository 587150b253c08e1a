package logcli

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"logstore/pkg/tools/logfile"
)

// serviceLabel is the label by which the web page and Grafana group streams.
const serviceLabel = "service_name"

// nameSuffix matches what follows the name of a program in the name of its log: a date, a number and an extension.
var nameSuffix = regexp.MustCompile(
	`(?i)([._-](\d{4}-\d\d-\d\d[\d._T-]*|\d{8}[\d._-]*)|\.\d+)?(\.(log|txt|out|jsonl?|ndjson|csv|tsv))*$`)

// serviceOf returns the service of a file's lines: the name of the file without rotation and extension. A file that is
// named by a number or a date alone, as the kubelet's 0.log is, gets the name of its directory.
func serviceOf(path string) string {
	dir, file := filepath.Split(logfile.LogName(path))
	name := nameSuffix.ReplaceAllString(file, "")
	if !slices.ContainsFunc([]rune(name), func(c rune) bool { return c > '9' && c != '_' }) && len(dir) > 1 {
		return filepath.Base(dir)
	}
	if name == "" {
		return file
	}
	return name
}

// labelsOf returns the labels of a file's stream: those of the flags, or the name of the file before its rotation and a
// service that is named after it. The log of a container also has the labels that its path gives.
func (p *pushFlags) labelsOf(path string) map[string]string {
	if p.input == inputJSONL {
		return p.labels
	}
	if whole, err := filepath.Abs(path); err == nil {
		path = whole
	}
	labels := map[string]string{}
	if len(p.labels) == 0 {
		labels["filename"], labels[serviceLabel] = logfile.LogName(path), serviceOf(path)
	}
	if c, ok := logfile.ContainerOf(path); ok {
		labels["namespace"], labels["pod"], labels["container"] = c.Namespace, c.Pod, c.Name
	}
	maps.Copy(labels, p.labels)
	return labels
}
