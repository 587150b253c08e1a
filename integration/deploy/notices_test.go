package deploy

import (
	"debug/buildinfo"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

const noticesFile = "THIRD-PARTY-NOTICES"

// TestNotices checks that the notices have a licence for each Go module of the binary and each npm package of its page.
func TestNotices(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), noticesFile)
	output(t, filepath.Join(harness.Root, "scripts", "notices.sh"), harness.Binary(t), file)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	requireAllNotices(t, string(text))

	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	_, embedded, err := p.Get("/ui/assets/licences.txt")
	require.NoError(t, err)
	require.Contains(t, embedded, "==== preact ")
	require.True(t, strings.HasSuffix(string(text), embedded), "the binary's page has other notices")
}

// checkPackagedNotices reads the notices from each file that scripts/package.sh has written to a directory.
func checkPackagedNotices(t *testing.T, dir string) {
	const installed = "./usr/share/doc/logstore/" + noticesFile
	for _, command := range []string{
		"dpkg-deb --fsys-tarfile *.deb | tar -xO " + installed,
		"bsdtar -xOf *.rpm '*/" + noticesFile + "'",
		"tar -xzOf *_" + runtime.GOARCH + ".tar.gz logstore/" + noticesFile,
		"tar -xzOf *.image.tar.gz layer.tar | tar -xO " + installed,
	} {
		t.Log(command)
		requireAllNotices(t, output(t, "sh", "-c", `cd "$0" && `+command, dir))
	}
}

var (
	noticeHeadings = regexp.MustCompile(`(?m)(^==== .*\n)+`)
	// permissiveLicence matches the licences under which a component may be part of a binary with the Apache licence.
	permissiveLicence = regexp.MustCompile(`Apache License|Permission is hereby granted|Redistribution and use|` +
		`Permission to use, copy|Mozilla Public License|public domain`)
)

func requireAllNotices(t *testing.T, text string) {
	t.Helper()
	notices := map[string]string{}
	bodies := noticeHeadings.Split(text, -1)
	for i, headings := range noticeHeadings.FindAllString(text, -1) {
		for _, heading := range harness.LinesOf(headings) {
			notices[strings.TrimPrefix(heading, "==== ")] = bodies[i+1]
		}
	}

	for _, component := range components(t) {
		require.Regexp(t, permissiveLicence, notices[component], "the licence of %s", component)
		if strings.HasPrefix(component, "github.com/prometheus/prometheus ") {
			require.Contains(t, notices[component], "---- NOTICE\n", "the Apache licence demands this file, too")
		}
	}
}

// components returns the names and versions of all that the binary is made of.
func components(t *testing.T) []string {
	t.Helper()
	info, err := buildinfo.ReadFile(harness.Binary(t))
	require.NoError(t, err)
	require.NotEmpty(t, info.Deps)
	all := []string{"Go " + info.GoVersion}
	for _, module := range info.Deps {
		all = append(all, module.Path+" "+module.Version)
	}

	text, err := os.ReadFile(filepath.Join(harness.Root, "ui", "package-lock.json"))
	require.NoError(t, err)
	var lock struct {
		Packages map[string]struct {
			Version string
			Dev     bool
		}
	}
	require.NoError(t, json.Unmarshal(text, &lock))
	require.NotEmpty(t, lock.Packages)
	for directory, p := range lock.Packages {
		if parts := strings.Split(directory, "node_modules/"); directory != "" && !p.Dev {
			all = append(all, parts[len(parts)-1]+" "+p.Version)
		}
	}
	return all
}
