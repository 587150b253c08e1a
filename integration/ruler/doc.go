// Package ruler tests rules with a real Alertmanager and a real Prometheus, on one member and in a cluster.
package ruler
