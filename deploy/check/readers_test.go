package check

import (
	"testing"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"github.com/stretchr/testify/require"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// TestReaders checks that readers take part in gossip and are scraped, and that no push is sent to them.
func TestReaders(t *testing.T) {
	objects := decode(t, readFile(t, "testdata/readers.yaml"))
	pod := find[*apps.Deployment](t, objects, "logs-logstore-read").Spec.Template
	container := pod.Spec.Containers[0]
	require.Contains(t, container.Args, "-target=read")
	require.Contains(t, container.Env, core.EnvVar{Name: "GOMEMLIMIT", Value: "3865470566"}, "of their own limit")
	for _, name := range []string{"logs-logstore", "logs-logstore-gossip"} {
		selector := labels.SelectorFromSet(find[*core.Service](t, objects, name).Spec.Selector)
		require.False(t, selector.Matches(labels.Set(pod.Labels)), name)
	}
	network := find[*networking.NetworkPolicy](t, objects, "").Spec
	require.True(t, selects(t, &network.PodSelector, pod.Labels))
	require.True(t, selects(t, network.Ingress[1].From[0].PodSelector, pod.Labels))
	scraped := &find[*monitoring.ServiceMonitor](t, objects, "").Spec.Selector
	require.True(t, selects(t, scraped, find[*core.Service](t, objects, "logs-logstore-read").Labels))
	require.False(t, selects(t, scraped, find[*core.Service](t, objects, "logs-logstore-gateway").Labels))
}

// TestPolicyWithoutCluster checks that rendered manifests can be applied to the StatefulSet of an earlier chart, whose
// policy Kubernetes does not allow to change.
func TestPolicyWithoutCluster(t *testing.T) {
	for name, want := range map[string]apps.PodManagementPolicyType{
		"plain":   apps.ParallelPodManagement,
		"readers": apps.OrderedReadyPodManagement,
	} {
		set := find[*apps.StatefulSet](t, decode(t, readFile(t, "testdata/"+name+".yaml")), "")
		require.Equal(t, want, set.Spec.PodManagementPolicy, name)
	}
}
