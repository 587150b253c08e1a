package kube

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

const (
	longName = "kube-prometheus-stack-kube-state-metrics-extra"
	podUID   = "0b5c7c0e-6f0a-4c55-9a43-2f1d1f6f8a11"
)

func TestServiceOfAPod(t *testing.T) {
	for pod, want := range map[string]string{
		"cart-77567c697-f6tmq":                    "cart",
		"cart-httpd-5fd4b99fbb-hg7sj":             "cart-httpd",
		"shard-1-5fd4b99fbb-hg7sj":                "shard-1",
		"api-20270110-5fd4b99fbb-hg7sj":           "api-20270110",
		"hello-00007-deployment-5fd4b99fbb-hg7sj": "hello",
		"kube-proxy-24567":                        "kube-proxy",
		"cart-mssql-0":                            "cart-mssql",
		"shop-php82-0":                            "shop-php82",
		"redis-2-11":                              "redis-2",
		"debug-worker-1":                          "debug-worker",
		"backup-29992522-x7k2p":                   "backup",
		"postgres-15-backup-29992522-x7k2p":       "postgres-15-backup",
		"shards-29992522-0-fpvsr":                 "shards",
		"train-1-lcfkp":                           "train",
		"migrate-3f2a9c1-lcfkp":                   "migrate",
		"linux-f2g6l-runner-lcfkp":                "linux",
		"sales-0b5c7c0e6f0a4c55-exec-3":           "sales",
		longName + "-l-6cd464b45c64k4":            longName + "-l",
		longName + "-long-name-7lvv4x":            longName + "-long-name",
		longName + "-daily-29992lvv4x":            longName + "-daily",
		"invoices-load-eda7wfpc":                  "app",
		"etl-x7k2p-extract-3049112233":            "app",
		"toolbox":                                 "app",
	} {
		assert.Equal(t, want, Container{"shop", pod, podUID, "app"}.Labels("worker-1")["service_name"], pod)
	}
}

func TestLabelsOfStaticPodsAndProxies(t *testing.T) {
	assert.Equal(t, map[string]string{
		"namespace":    "kube-system",
		"pod":          "etcd-worker-1",
		"container":    "server",
		"node":         "worker-1",
		"service_name": "etcd",
	}, Container{"kube-system", "etcd-worker-1", "78ff1f619d858210619af0560f80cd48", "server"}.Labels("worker-1"))
	for pod, want := range map[string]string{"web-0": "web/envoy", "envoy-x7k2p": "envoy", "toolbox": "envoy"} {
		assert.Equal(t, want, Container{"shop", pod, podUID, "envoy"}.Labels("worker-1")["service_name"], pod)
	}
}

func TestAnOwnerHasTheWorkloadOfItsPods(t *testing.T) {
	for _, c := range [][3]string{
		{"Deployment", "shard-1", "shard-1"},
		{"ReplicaSet", "shard-1-bb865f55c", "shard-1"},
		{"ReplicaSet", longName + "-long-name-77567c697", longName + "-long-name"},
		{"StatefulSet", "redis-2", "redis-2"},
		{"CronJob", "backup", "backup"},
		{"Job", "backup-29992522", "backup"},
		{"Node", "worker-1", ""},
	} {
		assert.Equal(t, c[2], workloadOfOwner(c[0], c[1]), c)
	}
}
