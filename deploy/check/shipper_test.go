package check

import (
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"github.com/stretchr/testify/require"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	"sigs.k8s.io/yaml"
)

// TestShippers checks that both commands have what they need, and nothing that belongs to the members.
func TestShippers(t *testing.T) {
	objects := decode(t, readFile(t, "testdata/shipper.yaml"))
	members := find[*apps.StatefulSet](t, objects, "")
	files := find[*apps.DaemonSet](t, objects, "").Spec.Template
	events := find[*apps.Deployment](t, objects, "").Spec.Template
	monitor := find[*monitoring.PodMonitor](t, objects, "").Spec

	for _, pod := range []core.PodTemplateSpec{files, events} {
		require.False(t, selects(t, members.Spec.Selector, pod.Labels), "the Service would send requests to it")
		require.True(t, selects(t, &monitor.Selector, pod.Labels))
		require.Contains(t, containerPorts(pod), *monitor.PodMetricsEndpoints[0].Port)
		push := pod.Spec.Containers[0]
		require.NotEmpty(t, push.Resources.Requests)
		require.Contains(t, push.Args, "-label=cluster=eu1")
		require.Contains(t, push.Env, core.EnvVar{Name: "LOKI_ORG_ID", Value: "cluster"})
		require.Contains(t, push.Env, core.EnvVar{Name: "LOKI_ADDR", Value: "https://logs-logstore:3100"})

		ca := pod.Spec.Volumes[len(pod.Spec.Volumes)-1].Secret
		require.Equal(t, []core.KeyToPath{{Key: "ca.crt", Path: "ca.crt"}}, ca.Items)
		text, err := yaml.Marshal(pod)
		require.NoError(t, err)
		require.Contains(t, string(text), "shipper-user")
		require.NotContains(t, string(text), "members-auth")
	}
	require.False(t, *files.Spec.AutomountServiceAccountToken)
	require.Equal(t, "system-node-critical", files.Spec.PriorityClassName)

	role, binding := find[*rbac.ClusterRole](t, objects, ""), find[*rbac.ClusterRoleBinding](t, objects, "")
	require.Equal(t, "logstore-events:logs:logs", role.Name)
	require.Equal(t, role.Name, binding.RoleRef.Name)
	require.Equal(t, events.Spec.ServiceAccountName, binding.Subjects[0].Name)
	require.Equal(t, []rbac.PolicyRule{{
		APIGroups: []string{""},
		Resources: []string{"pods", "events"},
		Verbs:     []string{"list", "watch"},
	}}, role.Rules)
	require.Len(t, find[*monitoring.PrometheusRule](t, objects, "").Spec.Groups[1].Rules, 2)
}

func TestFilesystemHasOneMember(t *testing.T) {
	objects := decode(t, readFile(t, "testdata/filesystem.yaml"))
	require.EqualValues(t, 1, *find[*apps.StatefulSet](t, objects, "").Spec.Replicas)
	config := find[*core.ConfigMap](t, objects, "").Data["loki.yaml"]
	require.Contains(t, config, "replication_factor: 1")
	require.Contains(t, config, "retention_enabled: false")
	require.NotContains(t, config, "s3")
}
