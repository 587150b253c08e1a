package deploy

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const (
	apiServer   = "https://127.0.0.1:6443"
	adminToken  = "of-a-test"
	release     = "logs-logstore"
	podsPath    = "/api/v1/namespaces/logs/pods"
	appsPath    = "/apis/apps/v1/namespaces/logs/"
	membersPath = appsPath + "statefulsets/" + release
)

// kubernetes is an API server with the controller of StatefulSets. There is no kubelet: tests say which pods are ready.
type kubernetes struct {
	*testing.T
	client *http.Client
}

// apiObject has the fields of objects and lists that the tests read.
type apiObject struct {
	Items    []apiObject
	Metadata struct {
		Name       string
		UID        string
		Generation int
	}
	Spec struct {
		Replicas            int
		PodManagementPolicy string
		Template            json.RawMessage
	}
	Status struct {
		ObservedGeneration int
		ReadyReplicas      int
	}
}

func startKubernetes(t *testing.T) *kubernetes {
	t.Helper()
	dir := t.TempDir()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	block := &pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}
	keyFile := harness.WriteFile(t, dir, "key.pem", string(pem.EncodeToMemory(block)))
	config := harness.WriteFile(t, dir, "kubeconfig", fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: c,
clusters: [{name: c, cluster: {server: %q, insecure-skip-tls-verify: true}}], users: [{name: u, user: {token: %s}}],
contexts: [{name: c, context: {cluster: c, user: u, namespace: logs}}]}`, apiServer, adminToken))
	t.Setenv("KUBECONFIG", config)
	t.Setenv("HOME", dir)

	serve(t, "etcd", "--data-dir="+dir+"/etcd")
	serve(t, "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir="+dir, "--bind-address=127.0.0.1",
		"--advertise-address=10.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
		"--token-auth-file="+harness.WriteFile(t, dir, "tokens", adminToken+",admin,admin,system:masters\n"),
		"--service-account-key-file="+keyFile, "--service-account-signing-key-file="+keyFile,
		"--service-account-issuer=test")
	// The server has made its own certificate.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // see above
	k := &kubernetes{T: t, client: &http.Client{Transport: bearer{transport, adminToken}}}
	harness.Eventually(t, 5*time.Minute, "the API server is ready", func() bool {
		status, _ := get(k.client, apiServer+"/readyz")
		return status == http.StatusOK
	})
	serve(t, "kube-controller-manager", "--kubeconfig="+config, "--controllers=statefulset,garbagecollector",
		"--leader-elect=false", "--secure-port=0")
	t.Log(output(t, "kube-apiserver", "--version"), "Helm", output(t, "helm", "version", "--short"))
	return k
}

// do sends a request, which must succeed. A body is a merge patch.
func (k *kubernetes) do(method, path, body string) apiObject {
	k.Helper()
	req, err := http.NewRequest(method, apiServer+path, strings.NewReader(body))
	require.NoError(k, err)
	req.Header.Set("Content-Type", "application/merge-patch+json")
	status, text := harness.Do(k, k.client, req)
	require.Less(k, status, 300, text)
	var object apiObject
	require.NoError(k, json.Unmarshal([]byte(text), &object))
	return object
}

func (k *kubernetes) get(path string) apiObject { return k.do(http.MethodGet, path, "") }

// helm installs or upgrades the release with values in YAML, and returns its notes.
func (k *kubernetes) helm(values string, flags ...string) string {
	k.Helper()
	args := []string{
		"upgrade", "--install", "--create-namespace", "--namespace=logs",
		"logs", filepath.Join(harness.Root, "deploy/helm/logstore"),
		"-f", harness.WriteFile(k.T, k.TempDir(), "v.yaml", values),
	}
	return output(k.T, "helm", append(args, flags...)...)
}

// pods returns the UID of each pod by its name. A pod that was stopped and made again has another UID.
func (k *kubernetes) pods() map[string]string {
	uids := map[string]string{}
	for _, pod := range k.get(podsPath).Items {
		uids[pod.Metadata.Name] = pod.Metadata.UID
	}
	return uids
}

func memberName(ordinal int) string { return fmt.Sprint(release, "-", ordinal) }

// setReady reports that a member has been ready for long, or that it is not ready, as soon as its pod exists.
func (k *kubernetes) setReady(ordinal int, ready bool) {
	k.Helper()
	name := memberName(ordinal)
	harness.Eventually(k.T, 3*time.Minute, name+" exists", func() bool { return k.pods()[name] != "" })
	k.do(http.MethodPatch, podsPath+"/"+name+"/status", fmt.Sprintf(`{"status": {"phase": "Running", "conditions": [
		{"type": "Ready", "status": %q, "lastTransitionTime": "2020-01-01T00:00:00Z"}]}}`,
		map[bool]string{true: "True", false: "False"}[ready]))
}

// settle waits until the controller has acted on the present StatefulSet, and counts a number of ready members.
func (k *kubernetes) settle(ready int) {
	k.Helper()
	harness.Eventually(k.T, 3*time.Minute, fmt.Sprint(ready, " members are ready"), func() bool {
		set := k.get(membersPath)
		return set.Status.ObservedGeneration == set.Metadata.Generation && set.Status.ReadyReplicas == ready
	})
}

// install replaces the release with a new one, and makes its members ready.
func (k *kubernetes) install(values string, members int) {
	k.Helper()
	output(k.T, "helm", "uninstall", "--namespace=logs", "--ignore-not-found", "logs")
	harness.Eventually(k.T, 3*time.Minute, "no pod is left", func() bool { return len(k.pods()) == 0 })
	k.helm(values)
	for i := range members {
		k.setReady(i, true)
	}
	k.settle(members)
}
