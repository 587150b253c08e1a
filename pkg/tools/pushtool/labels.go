package pushtool

import (
	"cmp"
	"maps"
	"path/filepath"
	"regexp"
	"slices"

	"logstore/pkg/tools/logfile"
)

// serviceLabel is the label by which the web page and Grafana group streams.
const serviceLabel = "service_name"

// hostLabel names the machine on which the lines were written.
const hostLabel = "host"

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

// labelsOf returns the labels of a log's stream: those of -label, or else the path of the log and a service that is
// named after it. The host and the names of a container are added in both cases.
func (p *pusher) labelsOf(log string) map[string]string {
	if p.flags.input == inputJSONL {
		return p.flags.withGivenLabels(map[string]string{})
	}
	if whole, err := filepath.Abs(log); err == nil {
		log = whole
	}

	labels := map[string]string{}
	service := serviceOf(log)
	if c, ok := logfile.ContainerOf(log); ok {
		labels["namespace"], labels["pod"], labels["container"] = c.Namespace, c.Pod, c.Name
	} else if c, err := logfile.DockerContainerOf(log); c != nil {
		if err != nil {
			p.io.Notef("%v", err)
		}
		labels["container"] = c.Name
		labels["image"] = c.Image
		labels["compose_project"] = c.ComposeProject
		labels["compose_service"] = c.ComposeService
		service = cmp.Or(c.ComposeService, c.Name)
	}
	if len(p.flags.labels) == 0 {
		labels["filename"] = log
		labels[serviceLabel] = service
	}
	return p.flags.withGivenLabels(labels)
}

// withGivenLabels completes the labels that an input gives by -host and -label, and returns them.
func (p *pushFlags) withGivenLabels(labels map[string]string) map[string]string {
	labels[hostLabel] = cmp.Or(labels[hostLabel], p.host)
	maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
	maps.Copy(labels, p.labels)
	return labels
}
