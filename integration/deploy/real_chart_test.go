package deploy

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// TestRealChart installs and upgrades the chart with Helm, on one API server.
func TestRealChart(t *testing.T) {
	if !beside(t, "helm", "etcd", "kube-apiserver", "kube-controller-manager") {
		return
	}
	client := startKubernetes(t).client
	for _, c := range []struct {
		name string
		test func(*kubernetes)
	}{
		{"changed values restart pods", changedValuesRestart},
		{"autoscaling keeps the members", autoscalingKeepsMembers},
		{"an update waits for all members", updateWaits},
		{"a release with the policy Parallel", parallelRelease},
		{"TLS and notes", tlsAndNotes},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(&kubernetes{T: t, client: client}) })
	}
}

func changedValuesRestart(k *kubernetes) {
	templates := func() (members, gateway string) {
		return string(k.get(membersPath).Spec.Template),
			string(k.get(appsPath + "deployments/" + release + "-gateway").Spec.Template)
	}
	k.install(`
gateway: {enabled: true}
x-own: {used: a, unused: a}
extraEnvFrom: [{configMapRef: {name: used}}]
extraObjects:
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: used}, data: {A: '{{ index .Values "x-own" "used" }}'}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: unused}, data: {A: '{{ index .Values "x-own" "unused" }}'}}
`, 0)
	for _, c := range []struct {
		values           string
		members, gateway bool
	}{
		{"s3: {secretKey: new}", true, false},
		{"s3: {existingSecret: keys}", true, false},
		{"s3: {bucket: other}", true, false},
		{"maxBodySize: 5m", false, true},
		{"x-own: {used: b}", true, false},
		{"{x-own: {unused: b}, replicas: 4}", false, false},
	} {
		members, gateway := templates()
		k.helm(c.values, "--reuse-values")
		newMembers, newGateway := templates()
		require.Equal(k, c.members, members != newMembers, "%s restarts members", c.values)
		require.Equal(k, c.gateway, gateway != newGateway, "%s restarts the gateway", c.values)
	}
}

func autoscalingKeepsMembers(k *kubernetes) {
	k.install("replicas: 6", 6)
	k.helm("{replicas: 6, autoscaling: {enabled: true}}")
	require.Equal(k, 6, k.get(membersPath).Spec.Replicas)
	// The autoscaler changes the number through this subresource.
	k.do(http.MethodPatch, membersPath+"/scale?fieldManager=autoscaler", `{"spec": {"replicas": 8}}`)
	k.helm("{replicas: 6, autoscaling: {enabled: true}, retention: 720h}")
	require.Equal(k, 8, k.get(membersPath).Spec.Replicas)

	k.helm("{autoscaling: {enabled: true}, readers: {enabled: true, replicas: 5}}")
	k.helm("{autoscaling: {enabled: true}, readers: {enabled: true, autoscaling: {enabled: true}}}")
	require.Equal(k, 5, k.get(appsPath+"deployments/"+release+"-read").Spec.Replicas)
}

func updateWaits(k *kubernetes) {
	k.install("replicas: 3", 3)
	checkUpdateWaits(k, "retention: 720h")
}

// checkUpdateWaits upgrades three ready members to new values, while the first member is not ready for some time.
func checkUpdateWaits(k *kubernetes, values string) {
	k.setReady(0, false)
	k.settle(2)
	before := k.pods()
	k.helm(values)
	harness.Eventually(k.T, 3*time.Minute, "the controller has seen the update", func() bool {
		set := k.get(membersPath)
		return set.Status.ObservedGeneration == set.Metadata.Generation
	})
	require.Equal(k, before, k.pods(), "no member is stopped while another is not ready")
	k.setReady(0, true)
	harness.Eventually(k.T, 3*time.Minute, "the update goes on", func() bool {
		return k.pods()[memberName(2)] != before[memberName(2)]
	})
}

// parallelRelease upgrades a release with the policy of earlier charts, and changes its policy as the notes say.
func parallelRelease(k *kubernetes) {
	const scaled = "autoscaling: {enabled: true, minReplicas: 2}"
	k.install("podManagementPolicy: Parallel", 3)
	require.Contains(k, k.helm(scaled), "delete statefulset "+release+" --cascade=orphan")
	before := k.pods()
	k.do(http.MethodDelete, membersPath+"?propagationPolicy=Orphan", "")
	harness.Eventually(k.T, 3*time.Minute, "the StatefulSet is gone", func() bool {
		return len(k.get(appsPath+"statefulsets").Items) == 0
	})
	require.NotContains(k, k.helm(scaled), "orphan")
	set := k.get(membersPath)
	require.Equal(k, "OrderedReady", set.Spec.PodManagementPolicy)
	require.Equal(k, 3, set.Spec.Replicas)
	// The pod template has another probe now, so the members are replaced one after the other.
	for i := 2; i >= 0; i-- {
		name := memberName(i)
		replaced := func() bool { return k.pods()[name] != before[name] }
		harness.Eventually(k.T, 3*time.Minute, name+" is replaced", replaced)
		if i > 0 {
			require.Equal(k, before[memberName(i-1)], k.pods()[memberName(i-1)])
		}
		k.setReady(i, true)
	}
	k.settle(3)
	checkUpdateWaits(k, "retention: 720h")
}

func tlsAndNotes(k *kubernetes) {
	k.install("{}", 0)
	ingress := func() string {
		_, text := get(k.client, apiServer+"/apis/networking.k8s.io/v1/namespaces/logs/ingresses/"+release)
		return text
	}
	const values = "tls: {existingSecret: tls}\ningress: {enabled: true, tlsSecret: outside}\n"
	notes := k.helm(values)
	require.Regexp(k, `nginx.ingress.kubernetes.io/backend-protocol": ?"HTTPS"`, ingress())
	require.NotContains(k, notes, "http://")
	require.NotContains(k, notes, "will not start")
	require.Contains(k, notes, "https://logs.example.com")

	notes = k.helm(values + "gateway: {enabled: true}")
	require.NotContains(k, ingress(), "HTTPS", "the gateway speaks plain HTTP")
	require.Contains(k, notes, "http://"+release+"-gateway.logs\n")
}
