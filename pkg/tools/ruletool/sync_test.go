package ruletool

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"logstore/pkg/ruler/rules"
	"logstore/pkg/tools/cli"
)

// rulesAPI serves Loki's API of rule groups, and nothing else.
type rulesAPI struct {
	addr string

	mu     sync.Mutex
	groups map[string][]rules.Group
	writes []string
	// refusals has the answers to the changes of some groups, and comments is appended to the listing.
	refusals map[string]string
	comments string
}

// newRulesAPI starts a server with namespaces, which have the result of fileWith.
func newRulesAPI(t *testing.T, namespaces map[string]string) *rulesAPI {
	t.Helper()
	a := &rulesAPI{groups: map[string][]rules.Group{}, refusals: map[string]string{}}
	for name, text := range namespaces {
		files, errs := rules.ParseFile([]byte(text))
		require.Empty(t, errs)
		a.groups[name] = rules.Groups(files)
	}
	list := func(w http.ResponseWriter, _ *http.Request) {
		if len(a.groups) == 0 {
			http.Error(w, "no rule groups found", http.StatusNotFound)
			return
		}
		text, _ := rules.Marshal(a.groups)
		fmt.Fprint(w, string(text), a.comments)
	}
	change := func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		g, namespace := rules.Group{Name: r.PathValue("group")}, r.PathValue("namespace")
		assert.NoError(t, rules.Decode(body, &g))
		if refusal := a.refusals[g.Name]; refusal != "" {
			http.Error(w, refusal, http.StatusBadRequest)
			return
		}
		a.writes = append(a.writes, r.Method+" "+namespace+"/"+g.Name)
		isReplaced := func(old rules.Group) bool { return old.Name == g.Name }
		a.groups[namespace] = slices.DeleteFunc(a.groups[namespace], isReplaced)
		if r.Method == http.MethodPost {
			a.groups[namespace] = append(a.groups[namespace], g)
		}
		w.WriteHeader(http.StatusAccepted)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /loki/api/v1/rules", list)
	mux.HandleFunc("GET /loki/api/v1/rules/{namespace}", list)
	mux.HandleFunc("POST /loki/api/v1/rules/{namespace}", change)
	mux.HandleFunc("DELETE /loki/api/v1/rules/{namespace}/{group}", change)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a.mu.Lock()
		defer a.mu.Unlock()
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	a.addr = "-addr=" + server.URL
	return a
}

// takeWrites returns the changes since the last call.
func (a *rulesAPI) takeWrites() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	writes := a.writes
	a.writes = nil
	return writes
}

func (a *rulesAPI) refuse(group, text string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.refusals[group] = text
}

// fileWith returns a rule file. Each group is its name and the names of its alerts.
func fileWith(groups ...string) string {
	var list []string
	for _, g := range groups {
		names := strings.Fields(g)
		var alerts []string
		for _, name := range names[1:] {
			alerts = append(alerts, "{alert: "+name+", expr: vector(1)}")
		}
		list = append(list, "{name: "+names[0]+", rules: ["+strings.Join(alerts, ", ")+"]}")
	}
	return "groups: [" + strings.Join(list, ", ") + "]\n"
}

func directoryWith(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		require.NoError(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return dir
}

func TestSyncWrites(t *testing.T) {
	type files = map[string]string
	shop := fileWith("cart A", "pay B")
	for name, test := range map[string]struct {
		files   files
		prune   bool
		writes  []string
		refusal string
	}{
		"equal": {files: files{"shop.yaml": shop}},
		"adds before it removes": {
			files:  files{"shop.yaml": fileWith("pay B C", "zone D")},
			writes: []string{"POST shop/pay", "POST shop/zone", "DELETE shop/cart"},
		},
		"merged": {files: files{"a/shop.yml": fileWith("cart A"), "b.yaml": "namespace: shop\n" + fileWith("pay B")}},
		"moved to another namespace": {
			files:  files{"shop.yaml": fileWith("cart", "pay B"), "zoo.yaml": fileWith("z A")},
			writes: []string{"POST zoo/z", "POST shop/cart"},
		},
		"no groups":       {files: files{"old.yaml": fileWith()}, writes: []string{"DELETE old/g"}},
		"empty file":      {files: files{"old.yaml": ""}},
		"empty document":  {files: files{"old.yaml": "namespace: shop\n" + shop + "---\n"}},
		"file of tests":   {files: files{"shop.yaml": shop, "old.yaml": "rule_files: [shop.yaml]\ntests: []"}},
		"pruned":          {files: files{"shop.yaml": shop}, prune: true, writes: []string{"DELETE old/g"}},
		"nothing to keep": {files: files{"old.yaml": ""}, prune: true, refusal: "only empty files"},
		"no file":         {files: files{"README.md": "rules"}, prune: true, refusal: "no rule files"},
		"beside the page": {files: files{"alerts.yaml": fileWith("new N")}, writes: []string{"POST alerts/new"}},
		"instead of the page": {
			files:  files{"a.yaml": "namespace: alerts\n" + fileWith(), "alerts.yaml": fileWith()},
			writes: []string{"DELETE alerts/clicked"},
		},
		"twice":   {files: files{"shop.yaml": shop, "shop.yml": fileWith("pay C")}, refusal: "shop/pay is also in"},
		"invalid": {files: files{"a.yaml": shop, "z.yaml": "groups: ["}, refusal: "z.yaml"},
		"log query": {
			files:   files{"a.yaml": shop, "z.yaml": `groups: [{name: g, rules: [{alert: A, expr: '{a="b"}'}]}]`},
			refusal: "not a metric query",
		},
		"dots":      {files: files{"a.yaml": fileWith("a", "..")}, refusal: "could not be removed"},
		"slash":     {files: files{"a.yaml": "namespace: /\n" + shop}, refusal: "could not be removed"},
		"long name": {files: files{"a.yaml": fileWith("a", strings.Repeat("z", 200))}, refusal: "longer than"},
	} {
		t.Run(name, func(t *testing.T) {
			api := newRulesAPI(t, files{"shop": shop, "old": fileWith("g O"), "alerts": fileWith("clicked P")})
			args := []string{"sync", api.addr, fmt.Sprint("-prune=", test.prune), directoryWith(t, test.files)}
			runRules(t, args...)
			require.Empty(t, api.takeWrites())
			for _, want := range [][]string{test.writes, nil} {
				code, _, errs := runRules(t, append(args, "-write")...)
				require.Equal(t, test.refusal == "", code == cli.ExitOK, errs)
				require.Contains(t, errs, test.refusal)
				require.Equal(t, want, api.takeWrites())
			}
		})
	}
}

func TestSyncShowsTheChangedLines(t *testing.T) {
	const file = `groups: [{name: g, rules: [%s
  {alert: A, expr: vector(1), for: 5m}, {alert: B, expr: vector(1), for: %s}]}]`
	api := newRulesAPI(t, map[string]string{"shop": fmt.Sprintf(file, "", "5m")})
	edited := fmt.Sprintf(file, "{alert: New, expr: vector(1), for: 5m},", "1m")
	dir := directoryWith(t, map[string]string{"shop.yaml": edited})
	code, out, _ := runRules(t, "sync", api.addr, dir)
	require.Equal(t, cli.ExitOK, code)
	require.Equal(t, `change shop/g
  +    - alert: New
  +      expr: vector(1)
  +      for: 5m
       - alert: B
  -      for: 5m
  +      for: 1m
0 groups to add, 1 to change, 0 to remove
`, out)

	_, out, _ = runRules(t, "sync", "-json", "-write", api.addr, dir)
	var changes []map[string]any
	require.NoError(t, json.Unmarshal([]byte(out), &changes))
	require.Len(t, changes, 1)
	require.Subset(t, changes[0], map[string]any{"action": "change", "namespace": "shop", "group": "g"})
	require.Len(t, changes[0]["lines"], 6)
	_, out, _ = runRules(t, "sync", "-json", api.addr, dir)
	require.JSONEq(t, "[]", out)
}

func TestSyncLeavesTheGroupsOfTheStoresFiles(t *testing.T) {
	api := newRulesAPI(t, map[string]string{"shop": fileWith("marked A", "z C")})
	api.comments = rules.FileComment("shop", "marked")
	code, out, errs := runRules(t, "sync", "-write", api.addr, directoryWith(t, map[string]string{"shop": fileWith()}))
	require.Equal(t, cli.ExitOK, code, errs)
	require.Contains(t, out, "keep shop/marked")
	require.Equal(t, []string{"DELETE shop/z"}, api.takeWrites())
}

func TestFormatOfTheMarksOfFileGroups(t *testing.T) {
	require.Equal(t, `# In a rule file: "a b" "\u00e4\n"`+"\n", rules.FileComment("a b", "ä\n"))
	require.Equal(t, `# Cannot be read: "a b" "\u00e4\n"`+"\n", rules.UnreadComment("a b", "ä\n"))
}

func TestSyncGoesOnAfterAnInterruption(t *testing.T) {
	api := newRulesAPI(t, nil)
	dir := directoryWith(t, map[string]string{"shop.yaml": fileWith("a A", "b B", "c C")})
	api.refuse("b", "not now")
	code, _, errs := runRules(t, "sync", "-write", api.addr, dir)
	require.Equal(t, cli.ExitFailure, code)
	require.Contains(t, errs, "namespace shop, group b")
	api.refuse("b", "")
	code, _, _ = runRules(t, "sync", "-write", api.addr, dir)
	require.Equal(t, cli.ExitOK, code)
	require.Equal(t, []string{"POST shop/a", "POST shop/b", "POST shop/c"}, api.takeWrites())

	code, _, _ = runRules(t, "sync", api.addr+"/elsewhere", dir)
	require.Equal(t, cli.ExitFailure, code, "another 404 is no empty store")
}

func TestSetSendsTheGroupsThatGainARuleFirst(t *testing.T) {
	api := newRulesAPI(t, map[string]string{"shop": fileWith("a A", "b B", "x X", "y Y")})
	dir := directoryWith(t, map[string]string{"f": fileWith("a", "b A", "c B", "x Y", "y X")})
	code, _, errs := runRules(t, "set", api.addr, "shop", filepath.Join(dir, "f"))
	require.Equal(t, cli.ExitOK, code, errs)
	require.Equal(t, []string{"POST shop/c", "POST shop/b", "POST shop/a", "POST shop/y", "POST shop/x"},
		api.takeWrites())
}

func TestCheckSkipsTestFilesOnlyInDirectories(t *testing.T) {
	dir := directoryWith(t, map[string]string{"a.yaml": fileWith("g A"), "t.json": `{"tests": [{"name": "x"}]}`})
	code, out, _ := runRules(t, "check", dir)
	require.Equal(t, cli.ExitOK, code, out)
	code, _, _ = runRules(t, "check", filepath.Join(dir, "t.json"))
	require.Equal(t, cli.ExitFindings, code)
	code, _, _ = runRules(t, "check", directoryWith(t, map[string]string{"both.yaml": fileWith("g A") + "tests: []"}))
	require.Equal(t, cli.ExitFindings, code)
}

func TestSyncRemovesAStoredGroupNamedWithDots(t *testing.T) {
	api := newRulesAPI(t, map[string]string{"shop": fileWith("cart A", ".. B")})
	runRules(t, "sync", api.addr, "-write", directoryWith(t, map[string]string{"shop.yaml": fileWith("cart A")}))
	require.Equal(t, []string{"DELETE shop/.."}, api.takeWrites())
}
