package logcli

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"

	"logstore/pkg/tools/logfile"
)

// serviceLabel is the label by which the web page and Grafana group streams.
const serviceLabel = "service_name"

// nameSuffix matches what follows the name of a program in the name of its log: a date, a number and an extension.
var nameSuffix = regexp.MustCompile(
	`(?i)([._-](\d{4}-\d\d-\d\d[\d._T-]*|\d{8}[\d._-]*)|\.\d+)?(\.(log|txt|out|jsonl?|ndjson|csv|tsv))*$`)

// serviceOf returns the service of a file's lines: the name of the file without rotation and extension. A file that is
// named by a number or a date alone, as the kubelet's 0.log is, gets the name of its directory.
func serviceOf(path string) string {
	dir, file := filepath.Split(logfile.LogName(path))
	name := nameSuffix.ReplaceAllString(file, "")
	if !slices.ContainsFunc([]rune(name), func(c rune) bool { return c > '9' && c != '_' }) && len(dir) > 1 {
		return filepath.Base(dir)
	}
	if name == "" {
		return file
	}
	return name
}

// growingFiles returns the files that -follow follows. Of the files of one log, that is the one which was not rotated,
// or else the newest. The files are sorted by their first entries.
func growingFiles(files []logfile.Found) []logfile.Found {
	var growing []logfile.Found
	index := map[string]int{}
	for _, f := range files {
		log := logfile.LogName(f.Path)
		i, known := index[log]
		switch {
		case f.Pipe || logfile.IsPacked(f.Path):
		case !known:
			index[log], growing = len(growing), append(growing, f)
		case growing[i].Path != log:
			growing[i] = f
		}
	}
	return growing
}

// followAll follows files until ctx ends or one of them fails.
func (s *pushSource) followAll(ctx context.Context, files []logfile.Found) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended := make(chan error)
	for _, f := range files {
		go func() { ended <- s.follow(ctx, f) }()
	}
	var first error
	for range files {
		if err := <-ended; first == nil && err != nil {
			first = err
			cancel()
		}
	}
	return first
}
