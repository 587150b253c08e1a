package logfile

import (
	"os"
	"path/filepath"
	"regexp"
)

// Container names a container of Kubernetes.
type Container struct {
	Namespace string
	Pod       string
	Name      string
}

// podFile matches the files of the kubelet: pods/NAMESPACE_POD_UID/CONTAINER/N.log, and their rotated names. No part
// can have an underscore.
var podFile = regexp.MustCompile(`/pods/([^/_]+)_([^/_]+)_[^/_]+/([^/]+)/\d+\.log(\.[^/]+)?$`)

// ContainerOf returns the container whose log has an absolute path, or is the target of a link with that path.
func ContainerOf(path string) (Container, bool) {
	m := podFile.FindStringSubmatch(filepath.ToSlash(podFileOf(path)))
	if m == nil {
		return Container{}, false
	}
	return Container{Namespace: m[1], Pod: m[2], Name: m[3]}, true
}

// podFileOf returns the file of the kubelet to which a link in /var/log/containers points, or else the path itself.
// The kubelet rotates the files beside that target.
func podFileOf(path string) string {
	if target, err := os.Readlink(path); err == nil {
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(path), target)
		}
		if podFile.MatchString(filepath.ToSlash(target)) {
			return target
		}
	}
	return path
}
