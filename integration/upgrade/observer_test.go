package upgrade

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
)

// notOffered is the fact that the binary has no such route, command or flag. Nothing is promised about that answer.
const notOffered = "not offered"

// observer sends requests and runs commands, and keeps those facts about the answers on which a program may rely.
type observer struct {
	t    *testing.T
	seen behaviour
	// dir is the working directory of commands, and url the address of the store.
	dir string
	url string
	// begin is the time of the first line. It is recent, because some releases have only the patterns of recent lines.
	begin time.Time
	// prefix begins the names of the answers, and header is sent with each request.
	prefix string
	header http.Header
}

func newObserver(t *testing.T) *observer {
	dir, err := filepath.EvalSymlinks(t.TempDir()) // Commands print their directory without links.
	require.NoError(t, err)
	return &observer{
		t:      t,
		seen:   behaviour{},
		dir:    dir,
		begin:  time.Now().Truncate(time.Minute).Add(-5 * time.Minute),
		header: http.Header{},
	}
}

// with returns an observer for a part of the scene, with further headers, which are names and values in turn.
func (o *observer) with(part string, header ...string) *observer {
	c := *o
	c.prefix += part + ": "
	c.header = o.header.Clone()
	for pair := range slices.Chunk(header, 2) {
		c.header.Set(pair[0], pair[1])
	}
	return &c
}

func (o *observer) keep(name string, facts []string) {
	o.t.Helper()
	name = o.prefix + name
	require.Nil(o.t, o.seen[name], "two answers are named %s", name)
	o.seen[name] = slices.Compact(slices.Sorted(slices.Values(facts)))
}

// get observes a request for the hour that ends after the lines. Each parameter is NAME=VALUE.
func (o *observer) get(path string, params ...string) {
	o.t.Helper()
	o.send(http.MethodGet, path, "", params...)
}

// send is get with a method and a body.
func (o *observer) send(method, path, body string, params ...string) {
	o.t.Helper()
	o.keep(strings.Join(append([]string{method, path}, params...), " "), o.request(method, path, body, params...))
}

// await repeats a request until its answer has a fact.
func (o *observer) await(fact, path string, params ...string) {
	o.t.Helper()
	harness.Eventually(o.t, time.Minute, o.prefix+path+" has "+fact, func() bool {
		return slices.Contains(o.request(http.MethodGet, path, "", params...), fact)
	})
}

// tool observes a call of a tool for agents.
func (o *observer) tool(name, arguments string) {
	o.t.Helper()
	const call = `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":%q,"arguments":%s}}`
	agent := o.with("tool", "Accept", "application/json, text/event-stream")
	facts := agent.request(http.MethodPost, "/mcp", fmt.Sprintf(call, name, arguments))
	if slices.Contains(facts, ".result object") && !slices.Contains(facts, ".result.isError boolean") {
		facts = append(facts, "succeeds")
	}
	agent.keep(name+" "+arguments, facts)
}

// request returns the facts of a response. A relative path is below /loki/api/v1.
func (o *observer) request(method, path, body string, params ...string) []string {
	o.t.Helper()
	if !strings.HasPrefix(path, "/") {
		path = "/loki/api/v1/" + path
	}
	end := o.begin.Add(4 * time.Minute).Unix()
	form := url.Values{"start": {seconds(end - 3600)}, "end": {seconds(end)}, "time": {seconds(end)}}
	for _, param := range params {
		name, value, _ := strings.Cut(param, "=")
		form.Set(name, value)
	}
	req, err := http.NewRequestWithContext(o.t.Context(), method, o.url+path+"?"+form.Encode(), strings.NewReader(body))
	require.NoError(o.t, err)
	req.Header.Set("Content-Type", "application/json")
	maps.Copy(req.Header, o.header)

	resp, err := http.DefaultClient.Do(req)
	require.NoError(o.t, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	require.NoError(o.t, err)

	if resp.StatusCode == http.StatusMethodNotAllowed || bytes.HasPrefix(text, []byte("404 page not found")) {
		return []string{notOffered}
	}
	facts := append(jsonFacts(text), fmt.Sprint("status ", resp.StatusCode))
	if kind, _, _ := strings.Cut(resp.Header.Get("Content-Type"), ";"); len(text) > 0 {
		facts = append(facts, "type "+kind)
	}
	return facts
}

var (
	unknownArgument = regexp.MustCompile(`unknown (command|flag)|flag provided but not defined|no (such )?command`)
	digits          = regexp.MustCompile(`\d+(\.\d+)?`)
)

// command observes the exit code of a command, and the shape of its JSON or its first two lines.
func (o *observer) command(args ...string) {
	o.t.Helper()
	facts, out := o.run(args)
	shape := jsonFacts(out)
	if lines := harness.LinesOf(string(out)); shape == nil {
		for i, line := range lines[:min(2, len(lines))] {
			cells := strings.Fields(digits.ReplaceAllString(line, "N"))
			shape = append(shape, strings.TrimSpace(fmt.Sprintf("line %d: %s", i+1, strings.Join(cells, " "))))
		}
	}
	o.keep("logstore "+strings.Join(args, " "), append(facts, shape...))
}

// exitCode observes a command whose output is prose for people.
func (o *observer) exitCode(args ...string) {
	o.t.Helper()
	facts, _ := o.run(args)
	o.keep("logstore "+strings.Join(args, " "), facts)
}

func (o *observer) run(args []string) (facts []string, out []byte) {
	o.t.Helper()
	var notes bytes.Buffer
	cmd := exec.CommandContext(o.t.Context(), harness.Binary(o.t), args...)
	for i := range cmd.Args {
		cmd.Args[i] = strings.ReplaceAll(cmd.Args[i], "$URL", o.url)
	}
	cmd.Dir = o.dir
	cmd.Stderr = &notes
	cmd.Env = []string{
		"PATH=" + os.Getenv("PATH"),
		"HOME=" + o.dir,
		"TZ=UTC",
		"LOKI_ADDR=" + o.url,
		"LOKI_ORG_ID=" + o.header.Get("X-Scope-OrgID"),
	}
	out, err := cmd.Output()
	require.NotNil(o.t, cmd.ProcessState, "%v", err)

	if err != nil && unknownArgument.Match(notes.Bytes()) {
		return []string{notOffered}, nil
	}
	out = bytes.ReplaceAll(out, []byte(o.dir), []byte("$DIR"))
	return []string{fmt.Sprint("exit ", cmd.ProcessState.ExitCode())}, out
}

var (
	// countedLists have the lines, series or labels of a response, and exactValues are the same in each run.
	countedLists = []string{".data", ".data.result", ".data.result[].values"}
	exactValues  = []string{".status", ".data[]", ".data.resultType", ".data.result[].value[]"}
)

// jsonFacts returns the type at each path of a sequence of JSON values, and nil for any other text.
func jsonFacts(text []byte) (facts []string) {
	counts := map[string]int{}
	var walk func(path string, value any)
	walk = func(path string, value any) {
		kind := "null"
		switch v := value.(type) {
		case map[string]any:
			kind = "object"
			for key, member := range v {
				if path == ".intervals" {
					key = "TIME"
				}
				if !strings.HasSuffix(path, ".stats") { // The conformance cases have the statistics.
					walk(path+"."+key, member)
				}
			}
		case []any:
			kind = "list"
			counts[path] += len(v)
			for _, item := range v {
				walk(path+"[]", item)
			}
		case string:
			kind = "string"
			if slices.Contains(exactValues, path) {
				kind = fmt.Sprintf("%q", v)
			}
		case float64:
			kind = "number"
		case bool:
			kind = "boolean"
		}
		facts = append(facts, strings.TrimSpace(path+" "+kind))
	}

	for values := json.NewDecoder(bytes.NewReader(text)); values.More(); {
		var value any
		if values.Decode(&value) != nil {
			return nil
		}
		walk("", value)
	}
	for path, n := range counts {
		if slices.Contains(countedLists, path) {
			facts = append(facts, fmt.Sprint(path, " has ", n))
		}
	}
	return facts
}
