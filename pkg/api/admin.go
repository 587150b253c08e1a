package api

import (
	"bytes"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"

	"logstore/internal/truncate"
)

// index is a page for a person who opened the address in a browser, and a health check for clients that ask for /.
func (a *API) index(w http.ResponseWriter, _ *http.Request) error {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, err := fmt.Fprintf(w, `<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>logstore</title></head><body>
<h1>logstore %s</h1>
<ul>
<li><a href="ui/">/ui</a>: search and watch the logs, members, tenants, rules and storage</li>
<li><a href="ready">/ready</a>: readiness check</li>
<li><a href="services">/services</a>: the state of its components</li>
<li><a href="config">/config</a>: the configuration in effect (<a href="config?mode=diff">what differs from the defaults</a>)</li>
<li><a href="metrics">/metrics</a>: for Prometheus</li>
<li><a href="loki/api/v1/labels">/loki/api/v1/labels</a>, /loki/api/v1/query_range, ...: the query API, as in Loki</li>
<li><a href="loki/api/v1/status/buildinfo">/loki/api/v1/status/buildinfo</a>, <a href="debug/pprof/">/debug/pprof/</a></li>
</ul></body></html>
`, a.deps.Build.Version)
	return ignoreGone(err)
}

func (a *API) ready(w http.ResponseWriter, _ *http.Request) error {
	if err := a.deps.Ready(); err != nil {
		return &statusError{status: http.StatusServiceUnavailable, text: err.Error(), cause: err}
	}
	writeText(w, http.StatusOK, "ready\n")
	return nil
}

func (a *API) services(w http.ResponseWriter, _ *http.Request) error {
	states := a.deps.Services()
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(states)) {
		fmt.Fprintf(&b, "%s => %s\n", name, states[name])
	}
	writeText(w, http.StatusOK, b.String())
	return nil
}

func (a *API) config(w http.ResponseWriter, r *http.Request) error {
	mode := r.URL.Query().Get("mode")
	switch mode {
	case "defaults", "diff":
	case "diffs": // the name in Loki's documentation
		mode = "diff"
	default:
		mode = ""
	}
	var b bytes.Buffer
	if err := a.deps.WriteConfig(&b, mode); err != nil {
		return err
	}
	writeText(w, http.StatusOK, b.String())
	return nil
}

func (a *API) buildInfo(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, a.deps.Build)
}

// flush starts a flush. With wait=true it answers once the lines and their index are in the bucket.
func (a *API) flush(w http.ResponseWriter, r *http.Request) error {
	wait, err := boolParam("wait", a.formValue(w, r, "wait"), false)
	if err != nil {
		return err
	}
	if outcome := a.deps.Flush(); wait {
		err = outcome(r.Context())
	}
	if err != nil {
		return &statusError{status: http.StatusServiceUnavailable, text: "cannot flush: " + err.Error(), cause: err}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// boolParam parses the text of a parameter, which may be absent.
func boolParam(name, text string, absent bool) (bool, error) {
	if text == "" {
		return absent, nil
	}
	on, err := strconv.ParseBool(text)
	if err != nil {
		return false, badRequest("invalid boolean in parameter %s: %q", name, truncate.Short(text))
	}
	return on, nil
}

// logLevel shows and, by POST, sets the level of the log.
func (a *API) logLevel(w http.ResponseWriter, r *http.Request) error {
	if r.Method != http.MethodPost {
		return writeJSON(w, http.StatusOK, map[string]string{"message": "Current log level is " + strings.ToLower(a.deps.LogLevel.Level().String())})
	}
	name := a.formValue(w, r, "log_level")
	level, ok := levels[name]
	if !ok {
		return writeJSON(w, http.StatusBadRequest, map[string]string{"status": "failed", "message": fmt.Sprintf("unrecognized log level %q", truncate.Short(name))})
	}
	a.deps.LogLevel.Set(level)
	return writeJSON(w, http.StatusOK, map[string]string{"status": "success", "message": "Log level set to " + name})
}

var levels = map[string]slog.Level{"debug": slog.LevelDebug, "info": slog.LevelInfo, "warn": slog.LevelWarn, "error": slog.LevelError}

// cmdline shows the command line as pprof's page does, without the values of flags, some of which are secrets.
func cmdline(w http.ResponseWriter, _ *http.Request) {
	args := slices.Clone(os.Args)
	for i, arg := range args[1:] {
		name, _, _ := strings.Cut(arg, "=")
		if !strings.HasPrefix(name, "-") {
			name = "..."
		}
		args[i+1] = name
	}
	writeText(w, http.StatusOK, strings.Join(args, "\x00"))
}
