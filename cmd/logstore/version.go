package main

import (
	_ "embed" // for the list of releases
	"regexp"
	"runtime/debug"
	"strings"
	"time"
)

//go:embed releases.txt
var releases string

// init gives a version to a build in which the linker has set none.
func init() {
	if info, ok := debug.ReadBuildInfo(); ok && version == "" {
		version = versionOf(info)
	}
}

// pseudoVersion matches the versions that go build invents for a commit without a tag, or with changed files.
var pseudoVersion = regexp.MustCompile(`\d{14}-[0-9a-f]{12}|\+dirty$`)

// versionOf returns the version of a plain go build, in the form of scripts/version.sh. The number of commits since the
// release is unknown, and so is 0.
func versionOf(info *debug.BuildInfo) string {
	tag, isVersion := strings.CutPrefix(info.Main.Version, "v")
	if isVersion && !pseudoVersion.MatchString(tag) {
		return tag
	}

	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	words := strings.Fields(releases)
	release := words[len(words)-2]
	committed, err := time.Parse(time.RFC3339, settings["vcs.time"])
	if err != nil {
		return release + "+0.unknown"
	}

	commit := settings["vcs.revision"]
	text := release + "+" + committed.UTC().Format("20060102150405") + ".0.g" + commit[:min(len(commit), 8)]
	if settings["vcs.modified"] == "true" {
		text += ".dirty"
	}
	return text
}
