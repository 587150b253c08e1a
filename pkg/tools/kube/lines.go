package kube

import (
	"cmp"
	"encoding/json/jsontext"
	"fmt"
	"path"
	"regexp"
	"slices"
	"time"

	"logstore/pkg/analysis/services"
)

// Line is a log line about a container or another object.
type Line struct {
	Labels   map[string]string
	Metadata map[string]string
	// Time is the end of a second, since Kubernetes rounds its times down. So a death follows the last output.
	Time time.Time
	Text string
}

// LogFile returns the path at which the kubelet would keep the line if its container had written it, without the UID
// of the pod. An Event can quote a container's output, as that of a failed probe does.
func (l *Line) LogFile() string {
	pod := cmp.Or(l.Labels["pod"], l.Metadata["pod"])
	return path.Join("/var/log/pods", l.Labels["namespace"]+"_"+pod+"_", l.Labels["container"], "0.log")
}

// newLine returns a line of logfmt. death is the reason if a container has died.
func newLine(labels map[string]string, at time.Time, fields, message, death string) Line {
	text, _ := jsontext.AppendQuote([]byte(fields+" msg="), message) // Invalid UTF-8 is replaced.
	return Line{
		Labels:   labels,
		Metadata: map[string]string{services.DeathName: death},
		Time:     at.Truncate(time.Second).Add(time.Second - 1),
		Text:     string(text),
	}
}

// object has the fields of a Pod and of an Event that lines need. All others are skipped while they are decoded.
type object struct {
	Metadata struct {
		Namespace       string    `json:"namespace"`
		Name            string    `json:"name"`
		UID             string    `json:"uid"`
		ResourceVersion string    `json:"resourceVersion"`
		Created         time.Time `json:"creationTimestamp"`
		Deleted         time.Time `json:"deletionTimestamp"`
		Annotations     struct {
			StaticUID string `json:"kubernetes.io/config.mirror"`
		} `json:"annotations"`
	} `json:"metadata"`

	Spec struct {
		Node string `json:"nodeName"`
	} `json:"spec"`
	Status struct {
		Containers     []containerStatus `json:"containerStatuses"`
		InitContainers []containerStatus `json:"initContainerStatuses"`
	} `json:"status"`

	About struct {
		Kind      string `json:"kind"`
		Namespace string `json:"namespace"`
		Name      string `json:"name"`
		UID       string `json:"uid"`
		FieldPath string `json:"fieldPath"`
	} `json:"involvedObject"`
	Type    string    `json:"type"`
	Reason  string    `json:"reason"`
	Message string    `json:"message"`
	Count   int       `json:"count"`
	Last    time.Time `json:"lastTimestamp"`
	First   time.Time `json:"eventTime"`
	Series  struct {
		Count int       `json:"count"`
		Last  time.Time `json:"lastObservedTime"`
	} `json:"series"`
	Source struct {
		Host string `json:"host"`
	} `json:"source"`
}

type containerStatus struct {
	Name  string         `json:"name"`
	State containerState `json:"state"`
	Last  containerState `json:"lastState"`
}

// containerState has the zero value unless the container has ended. Its message is left out: it may quote the
// container's output, which would pass the exclusions, masks and drop rules for that output.
type containerState struct {
	Terminated struct {
		ExitCode int       `json:"exitCode"`
		Reason   string    `json:"reason"`
		Finished time.Time `json:"finishedAt"`
	} `json:"terminated"`
}

// linesOfPod returns a line for each death that a pod shows: in the present run of a container, and in the one before.
func linesOfPod(pod *object) (lines []Line) {
	add := func(name string, state containerState, wasStopped bool) {
		end := state.Terminated
		death := end.Reason
		if death != "OOMKilled" {
			if death = services.ExitReason(end.ExitCode); end.ExitCode == 0 || wasStopped {
				return
			}
		}
		meta := &pod.Metadata
		c := Container{meta.Namespace, meta.Name, cmp.Or(meta.Annotations.StaticUID, meta.UID), name}
		message := fmt.Sprintf("Container %s ended with exit code %d (%s)", name, end.ExitCode, end.Reason)
		lines = append(lines, newLine(c.Labels(pod.Spec.Node), end.Finished, "level=error", message, death))
	}

	for i, c := range slices.Concat(pod.Status.InitContainers, pod.Status.Containers) {
		add(c.Name, c.Last, false) // A container that was stopped is not started again.
		add(c.Name, c.State, isLeftOver(pod, i) || !pod.Metadata.Deleted.IsZero())
	}
	return lines
}

// isLeftOver reports whether the init container at an index has ended after its Job. The kubelet stops such sidecars
// once all other containers have ended, or a later init container has failed.
func isLeftOver(pod *object, index int) bool {
	inits := pod.Status.InitContainers
	if index >= len(inits) {
		return false
	}
	outlasts := func(other containerStatus) bool {
		end := other.State.Terminated.Finished
		return end.IsZero() || end.After(inits[index].State.Terminated.Finished)
	}
	hasFailed := func(other containerStatus) bool { return other.State.Terminated.ExitCode != 0 && !outlasts(other) }
	return len(pod.Status.Containers) > 0 && !slices.ContainsFunc(pod.Status.Containers, outlasts) ||
		slices.ContainsFunc(inits[index+1:], hasFailed)
}

var (
	errorReasons = []string{"Failed", "BackOff", "FailedCreate", "BackoffLimitExceeded", "DeadlineExceeded"}
	// failedProbe matches the only Event that tells a kill by a probe from the end of a rollout.
	failedProbe   = regexp.MustCompile(`^Container \S+ failed (\w+ probe)`)
	containerPath = regexp.MustCompile(`^spec\.\w+\{(.+)\}$`)
)

// linesOfEvent returns the line for the latest occurrence of an Event, unless all is well.
func linesOfEvent(e *object) []Line {
	about, level, death := &e.About, "error", ""
	switch probe := failedProbe.FindStringSubmatch(e.Message); {
	case e.Reason == "Killing" && probe != nil:
		death = probe[1]
	case e.Reason == services.Evicted && e.Type == "Warning": // An autoscaler that drains a node calls that Normal.
		death = e.Reason
	case slices.Contains(errorReasons, e.Reason):
	case e.Type == "Warning":
		level = "warn"
	default:
		return nil
	}

	at := cmp.Or(e.Series.Last, e.Last, e.First, e.Metadata.Created)
	fields := fmt.Sprintf("level=%s reason=%q object=%q count=%d",
		level, e.Reason, about.Kind+"/"+about.Name, max(1, e.Count, e.Series.Count))
	line := newLine(map[string]string{"namespace": about.Namespace}, at, fields, e.Message, death)
	workload := workloadOfOwner(about.Kind, about.Name)
	if about.Kind == "Pod" {
		c := Container{Namespace: about.Namespace, Pod: about.Name, UID: about.UID}
		if m := containerPath.FindStringSubmatch(about.FieldPath); m != nil {
			c.Name = m[1]
			line.Labels = c.Labels(e.Source.Host)
			return []Line{line}
		}
		// As a label, the pod would make a stream for this line alone.
		workload, line.Metadata["pod"] = c.workload(e.Source.Host), about.Name
	}
	line.Labels["service_name"] = cmp.Or(workload, "kubernetes")
	return []Line{line}
}
