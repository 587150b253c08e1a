package logfile

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Container names a container of Kubernetes.
type Container struct {
	Namespace string
	Pod       string
	UID       string
	Name      string
}

// podFile matches the files of the kubelet: pods/NAMESPACE_POD_UID/CONTAINER/N.log, and their rotated names. No part
// can have an underscore.
var podFile = regexp.MustCompile(`/pods/([^/_]+)_([^/_]+)_([^/_]+)/([^/]+)/\d+\.log(\.[^/]+)?$`)

// ContainerOf returns the container whose log has an absolute path, or is the target of a link with that path.
func ContainerOf(path string) (Container, bool) {
	m := podFile.FindStringSubmatch(filepath.ToSlash(podFileOf(path)))
	if m == nil {
		return Container{}, false
	}
	return Container{Namespace: m[1], Pod: m[2], UID: m[3], Name: m[4]}, true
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

// resolvePodLink is podFileOf for a file that is to be read. The link of another user stays in the path, so that it is
// checked whenever the file is opened.
func resolvePodLink(path string) string {
	if target := podFileOf(path); target != path {
		way, err := traceLinks(path)
		if err == nil && len(way.owners) == 0 && way.target == cmp.Or(targetOf(target), target) {
			return target
		}
	}
	return path
}

// hasLaterRun reports whether a path is the log of a pod's container that has been restarted since. The kubelet names
// each log after the number of restarts.
func hasLaterRun(log string) bool {
	if !podFile.MatchString(filepath.ToSlash(log)) {
		return false
	}
	restarts := func(name string) int {
		number, _, _ := strings.Cut(name, ".")
		n, _ := strconv.Atoi(number) // Another file is no later run.
		return n
	}
	own := restarts(filepath.Base(log))
	entries, _ := os.ReadDir(filepath.Dir(log)) // A scan reports a directory that cannot be listed.
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return restarts(e.Name()) > own })
}
