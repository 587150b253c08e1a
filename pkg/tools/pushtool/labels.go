package pushtool

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"

	"logstore/internal/imageargs"
	"logstore/pkg/tools/logfile"
)

// serviceLabel is the label by which the web page and Grafana group streams.
const serviceLabel = "service_name"

// hostLabel names the machine on which the lines were written.
const hostLabel = "host"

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
		service = c.Name
	} else if c, err := logfile.DockerContainerOf(log); c != nil {
		if err != nil {
			p.io.Notef("%v", err)
		}
		labels["container"] = c.Name
		labels["image"] = c.Image
		labels["compose_project"] = c.ComposeProject
		labels["compose_service"] = c.ComposeService
		service = cmp.Or(c.ComposeService, c.Name)
	} else {
		labels[hostLabel] = p.flags.defaultHost()
	}
	if len(p.flags.labels) == 0 {
		labels["filename"] = log
		labels[serviceLabel] = service
	}
	return p.flags.withGivenLabels(labels)
}

// defaultHost returns the host of a plain file if there is no -host, or "". Without it, the same file of two machines
// is one stream, in which the store keeps only one of their equal lines. In the image, the name would change with each
// container.
func (p *pushFlags) defaultHost() string {
	if !p.follow || p.isGiven("host") || imageargs.InImage() {
		return ""
	}
	name, _ := os.Hostname() // A machine without a name gets no label.
	return name
}

// withGivenLabels completes the labels that an input gives by -host and -label, and returns them.
func (p *pushFlags) withGivenLabels(labels map[string]string) map[string]string {
	labels[hostLabel] = cmp.Or(labels[hostLabel], p.host)
	maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
	maps.Copy(labels, p.labels)
	return labels
}
