// Package deploy tests the files of the top directory deploy with running processes: alerts, dashboards, Compose files,
// Kubernetes objects and packages.
package deploy
