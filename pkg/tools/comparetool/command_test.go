package comparetool

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/cli"
)

// recorded has the bodies of a store's answers, by query. The key "" answers all other queries. A body that is no JSON
// is a status code.
type recorded map[string]string

func (answers recorded) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasSuffix(r.URL.Path, "/labels") {
		fmt.Fprint(w, `{"data":[]}`)
		return
	}
	body, ok := answers[r.FormValue("query")]
	if !ok {
		body = answers[""]
	}
	if status, err := strconv.Atoi(body); err == nil {
		http.Error(w, "refused", status)
		return
	}
	fmt.Fprint(w, body)
}

func serve(t *testing.T, handler http.Handler) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

// labelsJSON converts a=1,b=2.
func labelsJSON(pairs string) string {
	return `{"` + strings.NewReplacer("=", `":"`, ",", `","`).Replace(pairs) + `"}`
}

// points returns a matrix. Each point is written as its labels and its value.
func points(list ...string) string {
	for i, point := range list {
		labels, value, _ := strings.Cut(point, " ")
		list[i] = fmt.Sprintf(`{"metric":%s,"values":[[60,%q]]}`, labelsJSON(labels), value)
	}
	return `{"data":{"resultType":"matrix","result":[` + strings.Join(list, ",") + `]}}`
}

// lines returns streams. Each line is written as its labels, its timestamp and its text.
func lines(list ...string) string {
	for i, line := range list {
		parts := strings.SplitN(line, " ", 3)
		list[i] = fmt.Sprintf(`{"stream":%s,"values":[[%q,%q]]}`, labelsJSON(parts[0]), parts[1], parts[2])
	}
	return `{"data":{"resultType":"streams","result":[` + strings.Join(list, ",") + `]}}`
}

func panelOf(text string) string {
	return fmt.Sprintf(`{"title":"Panel","datasource":{"type":"loki"},"expr":%q}`, text)
}

func run(t *testing.T, env map[string]string, stdin string, args ...string) (code int, stdout, stderr string) {
	var out, errs bytes.Buffer
	console := &cli.IO{Stdin: strings.NewReader(stdin), Stdout: &out, Stderr: &errs}
	console.LookupEnv = func(name string) (string, bool) {
		value, ok := env[name]
		return value, ok
	}
	code = Command().Main(t.Context(), console, append(args, "-retries=0"))
	return code, out.String(), errs.String()
}

func compareAll(t *testing.T, file string, loki, logstore recorded, flags ...string) (code int, results []Result) {
	args := []string{"-json", "-limit=3", serve(t, loki), serve(t, logstore), "-"}
	code, stdout, stderr := run(t, nil, file, append(args, flags...)...)
	var report Report
	require.NoError(t, json.Unmarshal([]byte(stdout), &report), stderr)
	return code, report.Results
}

func TestVerdicts(t *testing.T) {
	const (
		logs   = `{a="1"}`
		metric = `rate({a="1"}[1m])`
	)
	warned := `{"warnings":["lines may be missing"],` + points("a=1 1")[1:]
	for name, c := range map[string]struct {
		query, loki, logstore string
		want                  Verdict
	}{
		"order of series":  {metric, points("a=1 1", "a=2 2"), points("a=2 2", "a=1 1"), Equal},
		"rounding":         {metric, points("a=1 0.30000000000000004"), points("a=1 0.3"), Equal},
		"not a number":     {metric, points("a=1 NaN", "a=2 +Inf"), points("a=1 NaN", "a=2 +Inf"), Equal},
		"infinity":         {metric, points("a=1 +Inf"), points("a=1 1"), Different},
		"one of a billion": {metric, points("a=1 1000000001"), points("a=1 1000000000"), Different},
		"missing series":   {metric, points("a=1 1"), points(), Different},
		"empty":            {metric, points(), points(), Untested},
		"both reject":      {metric, "400", "400", Untested},
		"one rejects":      {metric, points(), "400", Failed},
		"both fail":        {metric, "500", "500", Failed},
		"warning":          {metric, points("a=1 1"), warned, Incomplete},
		"empty label":      {metric, points("a=1,x= 1"), points("a=1 1"), Known},
		"and a value":      {metric, points("a=1,x= 1"), points("a=1 2"), Different},

		"order of lines":  {logs, lines("a=1 1 x", "a=1 1 y"), lines("a=1 1 y", "a=1 1 x"), Equal},
		"duplicate":       {logs, lines("a=1 1 x"), lines("a=1 1 x", "a=1 1 x"), Different},
		"label of a line": {logs, lines("a=1 1 x"), lines("a=1,b=2 1 x"), Different},
		"added level":     {logs, lines("a=1 1 x"), lines("a=1,detected_level=info 1 x"), Equal},
		"other level":     {logs, lines("detected_level=warn 1 x"), lines("detected_level=info 1 x"), Known},
		"and a line":      {logs, lines("detected_level=warn 1 x"), lines("detected_level=info 1 y"), Different},
		"tie below limit": {logs, lines("a=1 2 x", "a=1 1 y"), lines("a=1 2 x", "a=1 1 z"), Different},
		"tie at limit": {
			logs, lines("a=1 3 x", "a=1 2 x", "a=1 1 y"), lines("a=1 3 x", "a=1 2 x", "a=1 1 z"), Equal,
		},
		"gap at limit": {
			logs, lines("a=1 4 x", "a=1 3 x", "a=1 2 x"), lines("a=1 4 x", "a=1 3 x", "a=1 1 x"), Different,
		},
		"only ties": {
			logs, lines("a=1 1 a", "a=1 1 b", "a=1 1 c"), lines("a=1 1 a", "a=1 1 b", "a=1 1 d"), Untested,
		},
	} {
		t.Run(name, func(t *testing.T) {
			code, results := compareAll(t, panelOf(c.query), recorded{"": c.loki}, recorded{"": c.logstore})
			require.Equal(t, c.want, results[0].Verdict)
			require.Equal(t, c.want == Equal, code == cli.ExitOK)
			require.Equal(t, c.want != Equal, code == cli.ExitFindings)
		})
	}
}

func TestTiesInTopK(t *testing.T) {
	const top = `topk(1, rate({a=~".+"}[1m]))`
	for _, c := range []struct {
		ofLoki, ofLogstore string
		want               Verdict
	}{
		{points("a=1 5", "a=2 5"), points("a=1 5", "a=2 5"), Equal},
		{points("a=1 5", "a=2 5", "a=3,x= 1"), points("a=1 5", "a=2 5", "a=3 1"), Known},
		{points("a=1 5", "a=2 4"), points("a=1 4", "a=2 5"), Different},
		{points("a=1 5", "a=2 5", "a=3 6"), points("a=1 5", "a=2 5", "a=3 6"), Different},
		{points("a=1 5"), points("a=1 5"), Different},
	} {
		loki := recorded{top: points("a=1 5"), "": c.ofLoki}
		logstore := recorded{top: points("a=2 5"), "": c.ofLogstore}
		_, results := compareAll(t, panelOf(top), loki, logstore)
		require.Equal(t, c.want, results[0].Verdict, c)
	}
}

func TestSeriesSplitByLevel(t *testing.T) {
	const text = `rate({a="1"}[1m])`
	logstore := recorded{text: points("a=1,detected_level=info 1"), "": points("a=1 1")}
	for want, loki := range map[Verdict]recorded{
		Known:     {text: points("a=1,detected_level=unknown 1"), `{a="1"}`: lines("detected_level=unknown 1 x")},
		Different: {text: points("a=1 1"), `{a="1"}`: lines("a=1 1 x")},
	} {
		loki[""] = points("a=1 1")
		_, results := compareAll(t, panelOf(text), loki, logstore)
		require.Equal(t, want, results[0].Verdict)
	}
}

func TestBareLogfmtValues(t *testing.T) {
	with := func(labels string) recorded {
		return recorded{"": strings.Replace(lines("a=1 1 x"), `"a":"1"`, labels, 1)}
	}
	for want, loki := range map[Verdict]recorded{Known: with(`"a":"1"`), Different: with(`"a":"1","uri":"/?x=2"`)} {
		_, results := compareAll(t, panelOf(`{a="1"} | logfmt`), loki, with(`"a":"1","uri":"/?x=1"`))
		require.Equal(t, want, results[0].Verdict)
	}
}

func TestEmptyInstantQuery(t *testing.T) {
	store := recorded{"": points()}
	_, results := compareAll(t, `{"expr": "rate({a=\"1\"}[1m])", "queryType": "instant"}`, store, store)
	require.Len(t, results, 2)
	require.Equal(t, "stdin, over the whole time range", results[1].Source)
}

func TestKnownDifferenceHidesNoOther(t *testing.T) {
	const text = `{a="1"} | env=~"prod.*"`
	loki := recorded{text: lines("env=nonprod 1 x", "env=prod 2 y"), "": lines("env=prod 2 y")}
	link := []string{"docs/loki-differences.md#label-regexp"}

	_, results := compareAll(t, panelOf(text), loki, recorded{"": lines("env=prod 2 y")})
	require.Equal(t, Known, results[0].Verdict)
	require.Equal(t, link, results[0].Known)

	_, results = compareAll(t, panelOf(text), loki, recorded{"": lines()})
	require.Equal(t, Different, results[0].Verdict)
	require.Equal(t, link, results[0].Known)
	require.Equal(t, `"y" {env="prod"}`, results[0].Difference.Loki)
}

func TestOnlyDifferencesThatOccurAreNamed(t *testing.T) {
	const text = `{a="1"} |~ "disk.*(error|failed)"`
	found := lines("detected_level=info 1 x")
	_, results := compareAll(t, panelOf(text), recorded{text: lines(), "": found}, recorded{"": found})
	require.Equal(t, []string{"docs/loki-differences.md#line-regexp"}, results[0].Known)

	more := lines("detected_level=info 1 x", "detected_level=info,empty= 2 y")
	_, results = compareAll(t, panelOf(`{a="1"} | size > 3KiB`), recorded{"": found}, recorded{"": more})
	require.Equal(t, Different, results[0].Verdict)
	require.Empty(t, results[0].Known)
	require.Equal(t, []string{"docs/loki-differences.md#filters"}, results[0].Suspected)
}

func TestKnownDifferencesAreDocumented(t *testing.T) {
	page, err := os.ReadFile("../../../" + differencesPage)
	require.NoError(t, err)
	var anchors []string
	for _, suspect := range suspects {
		anchors = append(anchors, suspect.anchor)
	}
	for _, known := range knownDifferences {
		anchors = append(anchors, known.anchor)
	}
	for _, anchor := range anchors {
		target := regexp.MustCompile(`(?im)<a id="` + anchor + `">|^## ` + strings.ReplaceAll(anchor, "-", " ") + `$`)
		require.True(t, target.Match(page), anchor)
	}
}

func TestAlertThatNeverFires(t *testing.T) {
	const alert = `sum(rate({app="shop"} |= "error" [5m])) > 1`
	loki := recorded{alert: points(), "": points("a=1 0.5")}
	code, results := compareAll(t, ruleFile, loki, loki)
	require.Equal(t, cli.ExitOK, code)
	require.Equal(t, []Verdict{Untested, Equal}, []Verdict{results[0].Verdict, results[1].Verdict})

	code, _ = compareAll(t, ruleFile, loki, loki, "-fail-if-empty")
	require.Equal(t, cli.ExitFindings, code)
}

func TestText(t *testing.T) {
	loki, logstore := serve(t, recorded{"": points("a=1 400")}), serve(t, recorded{"": points("a=1 12")})
	_, stdout, _ := run(t, nil, ruleFile, loki, logstore, "-")
	require.Regexp(t, `different +\d\.\d+s +\d\.\d+s  stdin: ManyErrors
    query:    sum.* > 1
    at:       1970-01-01T00:01:00Z
    Loki:     400 {a="1"}
    logstore: 12 {a="1"}

1 different
$`, stdout)
}

func TestRequests(t *testing.T) {
	requests := make(chan *http.Request, 10)
	store := serve(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("query") != "" {
			requests <- r
		}
		recorded{"": lines("a=1 1 x")}.ServeHTTP(w, r)
	}))
	env := map[string]string{"LOKI_BEARER_TOKEN": "secret-1", "LOGSTORE_BEARER_TOKEN": "secret-2"}
	code, stdout, stderr := run(t, env, logfmtLine, "-logstore=org-id=copy", store, store, "-")
	require.Equal(t, cli.ExitOK, code, stderr)
	require.NotRegexp(t, "secret|acme|copy", stdout+stderr)

	for _, want := range []string{"acme Bearer secret-1", "copy Bearer secret-2"} {
		r := <-requests
		require.Equal(t, want, r.Header.Get("X-Scope-OrgID")+" "+r.Header.Get("Authorization"))
		end, err := strconv.ParseInt(r.FormValue("end"), 10, 64)
		require.NoError(t, err)
		require.GreaterOrEqual(t, time.Since(time.Unix(0, end)), 3*time.Hour)
	}
}

func TestMistakes(t *testing.T) {
	store := serve(t, recorded{})
	locked := serve(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "no org id", http.StatusUnauthorized)
	}))
	for want, c := range map[string]struct {
		code int
		args []string
	}{
		"must be URLs":          {cli.ExitUsage, []string{store, "rules", "-"}},
		"expected NAME=VALUE":   {cli.ExitUsage, []string{"-loki=pasword=secret", store, store, "-"}},
		"default of -to":        {cli.ExitUsage, []string{"-from=1h", store, store, "-"}},
		"no such file":          {cli.ExitFailure, []string{store, store, "absent.yaml"}},
		"of other tenants":      {cli.ExitFailure, []string{"-org-id=other", store, store, "-"}},
		"the store requires a ": {cli.ExitFailure, []string{store, locked, "-"}},
	} {
		code, _, stderr := run(t, nil, logfmtLine, c.args...)
		require.Equal(t, c.code, code, stderr)
		require.Contains(t, stderr, want)
		require.NotContains(t, stderr, "secret")
	}
}
