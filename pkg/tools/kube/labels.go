package kube

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
)

const (
	// suffixLetters are the characters of the five that Kubernetes appends to a generated name.
	suffixLetters = "bcdfghjklmnpqrstvwxz2456789"
	// maxStem is the length to which the API server cuts a name before it appends them.
	maxStem = 58
)

var (
	// suffixed and cutAndSuffixed match a generated name, whose stem is their group.
	suffixed       = regexp.MustCompile(`^(.+)-[` + suffixLetters + `]{5}$`)
	cutAndSuffixed = regexp.MustCompile(`^(.{58})[` + suffixLetters + `]{5}$`)
	// templateHash matches what a Deployment, and Knative before it, append to their name. The hash is a number whose
	// digits are written with ten of the suffixLetters. cutHash matches what may be left of it in a name that was cut.
	templateHash = regexp.MustCompile(`(-\d{5}-deployment)?-[4-9bcdf]{6,10}$`)
	cutHash      = regexp.MustCompile(`(-\d{5}-deployment)?-[4-9bcdf]{1,10}$`)
	// ordinal matches the number of a StatefulSet's pod, or the index of a Job's pod.
	ordinal = regexp.MustCompile(`-\d{1,4}$`)
	// generatedPart matches a part of a name such as a CronJob's time, a commit, or the suffix of a generated owner.
	generatedPart = regexp.MustCompile(`^(\d{5,}|[\da-f]{7,}|[` + suffixLetters + `]{5})$`)
	// wordPart matches the words that have such a form by chance: defaced, mssql, httpd, php82.
	wordPart = regexp.MustCompile(`^([a-f]{7,}|[bcdfghklmnpqrstv]{3,}\d{0,2})$`)
)

// proxies are the sidecars that log the requests of their pod a second time.
var proxies = []string{
	"istio-proxy", "linkerd-proxy", "envoy", "envoy-sidecar", "consul-dataplane", "kuma-sidecar", "queue-proxy",
	"oauth2-proxy",
}

// Container names a container. UID is that of its pod, as the kubelet knows it.
type Container struct {
	Namespace string
	Pod       string
	UID       string
	Name      string
}

// Labels returns the labels of the container's stream on a node.
func (c Container) Labels(node string) map[string]string {
	workload := c.workload(node)
	if workload != "" && slices.Contains(proxies, c.Name) && workload != c.Name {
		workload += "/" + c.Name
	}
	return map[string]string{
		"namespace":    c.Namespace,
		"pod":          c.Pod,
		"container":    c.Name,
		"node":         node,
		"service_name": cmp.Or(workload, c.Name),
	}
}

// workload returns the name of the pod's workload, or "" if the name of the pod does not tell it.
func (c Container) workload(node string) string {
	// The kubelet gives a static pod a hash as its UID, and appends the node to its name.
	if name, ok := strings.CutSuffix(c.Pod, "-"+node); ok && !strings.Contains(c.UID, "-") {
		return name
	}
	return workloadOf(c.Pod)
}

func workloadOf(pod string) string {
	stem, hash := pod, templateHash
	if m := suffixed.FindStringSubmatch(pod); m != nil {
		stem = m[1]
	} else if m := cutAndSuffixed.FindStringSubmatch(pod); m != nil {
		stem, hash = m[1], cutHash
	} else if !ordinal.MatchString(pod) {
		return ""
	}
	if stem != pod && hash.MatchString(stem) {
		return hash.ReplaceAllString(stem, "")
	}

	parts := strings.Split(ordinal.ReplaceAllString(stem, ""), "-")
	for i := 1; i < len(parts); i++ {
		if generatedPart.MatchString(parts[i]) && !wordPart.MatchString(parts[i]) {
			parts = parts[:i]
		}
	}
	return strings.Join(parts, "-")
}

// podInfixes has what stands between the name of an owner and the suffix of its pods, by example.
var podInfixes = map[string]string{
	"Deployment":              "-4444444444-",
	"HorizontalPodAutoscaler": "-4444444444-",
	"ReplicaSet":              "-",
	"DaemonSet":               "-",
	"StatefulSet":             "-0-",
	"Job":                     "-",
	"CronJob":                 "-30000000-",
}

// workloadOfOwner returns the workload that the pods of an object have, or "" for an object of another kind.
func workloadOfOwner(kind, name string) string {
	infix, ok := podInfixes[kind]
	if !ok {
		return ""
	}
	stem := name + infix
	return workloadOf(stem[:min(len(stem), maxStem)] + "bbbbb")
}
