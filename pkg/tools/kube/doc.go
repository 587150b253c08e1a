// Package kube is what the command push knows of Kubernetes: the workload to which a pod belongs (labels.go), the
// lines that say why a container died (lines.go), and how the API server is watched for them (watch.go).
//
// Nothing is stored. Labels follow from names alone, so the follower needs no access to the API, and gives a container
// the same stream as the watcher does. A line follows from one object alone, so the store drops its repetitions.
package kube
