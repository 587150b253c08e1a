package pushtool

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"

	"logstore/internal/imageargs"
	"logstore/pkg/tools/kube"
	"logstore/pkg/tools/logfile"
)

// serviceLabel is the label by which the web page and Grafana group streams.
const serviceLabel = "service_name"

// hostLabel names the machine on which the lines were written.
const hostLabel = "host"

// pushedFromLabel names the machine that has read a file, unless the user sets hostLabel. A label hides the field of
// its name, and many programs write a field host.
const pushedFromLabel = "pushed_from"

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
	if c, ok := logfile.ContainerOf(log); ok && p.flags.node != "" {
		labels = kube.Container(c).Labels(p.flags.node)
		maps.Copy(labels, p.flags.labels)
		return labels
	} else if ok {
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
		labels[p.machineLabel] = p.flags.machineName()
	}
	if len(p.flags.labels) == 0 {
		labels["filename"] = log
		labels[serviceLabel] = service
	}
	return p.flags.withGivenLabels(labels)
}

// machineName returns the name that plain files get by default, or "" if the user has chosen a host. Without it, the
// same file of two machines is one stream, in which the store keeps only one of their equal lines. In the image, the
// name would change with each container.
func (p *pushFlags) machineName() string {
	if _, labeled := p.labels[hostLabel]; labeled || p.isGiven("host") || imageargs.InImage() {
		return ""
	}
	name, _ := os.Hostname() // A machine without a name gets no label.
	return name
}

// continueMachineLabel keeps the default label of the follower that has saved some positions, because masks and alerts
// may select it. Positions that record no label are from a release whose default was hostLabel. A start with -host ends
// that.
func (s *shipper) continueMachineLabel(saved *positions) {
	isEarlier := saved.Version != 0 && saved.MachineLabel == ""
	if s.flags.machineName() == "" || !isEarlier && saved.MachineLabel != hostLabel {
		return
	}
	s.machineLabel = hostLabel
	if isEarlier && len(s.paths) > 0 {
		s.io.Notef("plain files keep the label host, which hides a field of that name; to switch to the label " +
			"pushed_from, adapt the queries, alerts and ingest rules that select host, and then start once with -host=")
	}
}

// withGivenLabels completes the labels that an input gives by -host and -label, and returns them.
func (p *pushFlags) withGivenLabels(labels map[string]string) map[string]string {
	labels[hostLabel] = cmp.Or(labels[hostLabel], p.host)
	maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
	maps.Copy(labels, p.labels)
	return labels
}
