// Package check tests the Kubernetes manifests. It is a module of its own, so that the store does not depend on Helm
// and the types of the Kubernetes API.
//
// `make manifests` renders the chart in deploy/helm with each file of values/ into testdata/, and with plain.yaml also
// into deploy/kubernetes. It also runs `helm lint`. The tests do not need Helm: they check that the rendered files are
// up to date with the chart, decode every object strictly into its Go type, and resolve each reference between objects.
// integration/deploy/kubernetes_test.go checks that the store accepts the rendered configuration and command line.
package check
