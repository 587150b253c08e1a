package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// patchedFile finds the files of a unified diff.
var patchedFile = regexp.MustCompile(`(?m)^\+\+\+ b/(\S+)`)

// switchFile is added to each patched package.
const switchFile = `package %s

import "os"

var plantedBug = os.Getenv("LOGSTORE_PLANTED")
`

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: plant DIRECTORY PATCH...")
		os.Exit(2)
	}
	if err := plant(os.Args[1], os.Args[2:]); err != nil {
		fmt.Fprintln(os.Stderr, "plant:", err)
		os.Exit(1)
	}
}

func plant(dir string, patches []string) error {
	sources := map[string]*source{}
	for _, patch := range patches {
		if err := addPatch(sources, patch); err != nil {
			return fmt.Errorf("%s: %w", patch, err)
		}
	}

	files := map[string]string{}
	for path, s := range sources {
		files[path] = s.withBugs()
		files[filepath.Join(filepath.Dir(path), "planted_bug.go")] = fmt.Sprintf(switchFile, s.syntax.Name)
	}
	return writeOverlay(dir, files)
}

func addPatch(sources map[string]*source, patch string) error {
	patched, err := apply(patch)
	if err != nil {
		return err
	}
	for path, changed := range patched {
		if sources[path] == nil {
			if sources[path], err = readSource(path); err != nil {
				return err
			}
		}
		if err := sources[path].addBug(strings.TrimSuffix(filepath.Base(patch), ".patch"), changed); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
	}
	return nil
}

// apply patches copies of the files, and returns them by the paths of the originals.
func apply(patch string) (map[string]*source, error) {
	diff, err := os.ReadFile(patch)
	if err != nil {
		return nil, err
	}
	copies, err := os.MkdirTemp("", "plant")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(copies)

	patched := map[string]*source{}
	for _, match := range patchedFile.FindAllStringSubmatch(string(diff), -1) {
		path := match[1]
		text, err := os.ReadFile(path)
		if err == nil {
			err = writeFile(filepath.Join(copies, path), text)
		}
		if err != nil {
			return nil, err
		}
		patched[path] = nil
	}

	// A hunk may lack context on one side, so that it quotes no message and survives rewording.
	git := exec.Command("git", "apply", "--unidiff-zero")
	git.Dir = copies
	git.Stdin = strings.NewReader(string(diff))
	// Within a repository, git would take the paths to begin at its root.
	git.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+filepath.Dir(copies))
	if output, err := git.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("the patch does not apply; write it again for today's code: %w\n%s", err, output)
	}

	for path := range patched {
		if patched[path], err = readSource(filepath.Join(copies, path)); err != nil {
			return nil, err
		}
	}
	return patched, nil
}

func writeOverlay(dir string, files map[string]string) error {
	replace := map[string]string{}
	for path, text := range files {
		// The go command may run in another directory, such as that of the module bench.
		original, err := filepath.Abs(path)
		if err != nil {
			return err
		}
		if replace[original], err = filepath.Abs(filepath.Join(dir, path)); err != nil {
			return err
		}
		if err := writeFile(replace[original], []byte(text)); err != nil {
			return err
		}
	}

	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	return writeFile(filepath.Join(dir, "overlay.json"), overlay)
}

func writeFile(path string, data []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, data, 0o600)
}
