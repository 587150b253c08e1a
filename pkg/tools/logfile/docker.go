package logfile

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

const (
	// dockerConfig is the file in a container's directory that has its names, and also its environment.
	dockerConfig = "config.v2.json"
	// dockerLogSuffix follows the container's ID in the name of its log.
	dockerLogSuffix = "-json.log"
)

// DockerContainer names a container of Docker. Only Name is never empty.
type DockerContainer struct {
	Name           string
	Image          string
	ComposeProject string
	ComposeService string
}

func isDockerID(name string) bool {
	return len(name) == 64 && strings.Trim(name, "0123456789abcdef") == ""
}

// isDockerLog reports whether a path is that of a container's log, ID/ID-json.log, or of one of its rotated files.
func isDockerLog(path string) bool {
	id := filepath.Base(filepath.Dir(path))
	return isDockerID(id) && strings.HasPrefix(filepath.Base(path), id+dockerLogSuffix)
}

// isDockerState reports whether an absolute path lies in the directory of a container, and is not its log.
func isDockerState(path string) bool {
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if isDockerID(filepath.Base(dir)) &&
			(filepath.Base(filepath.Dir(dir)) == "containers" || isFile(filepath.Join(dir, dockerConfig))) {
			return !isDockerLog(path)
		}
	}
	return false
}

// DockerContainerOf returns the container whose log has an absolute path, or nil for another file. If the container's
// configuration cannot be read, the result is an error and a container that is named by its short ID.
func DockerContainerOf(path string) (*DockerContainer, error) {
	path = cmp.Or(targetOf(path), path)
	if !isDockerLog(path) {
		return nil, nil
	}

	dir := filepath.Dir(path)
	shortID := filepath.Base(dir)[:12]
	var saved struct {
		Name   string
		Config struct {
			Image  string
			Labels map[string]string
		}
	}
	text, err := os.ReadFile(filepath.Join(dir, dockerConfig)) //nolint:gosec // The user names the directory.
	if err == nil {
		err = json.Unmarshal(text, &saved)
	}
	if err != nil {
		return &DockerContainer{Name: shortID}, fmt.Errorf("cannot read the name of container %s: %w", shortID, err)
	}
	return &DockerContainer{
		Name:           cmp.Or(strings.TrimPrefix(saved.Name, "/"), shortID),
		Image:          saved.Config.Image,
		ComposeProject: saved.Config.Labels["com.docker.compose.project"],
		ComposeService: saved.Config.Labels["com.docker.compose.service"],
	}, nil
}
