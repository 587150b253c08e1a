package ui

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/pkg/analysis/services"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
)

// TestUITrouble asks the command, the route, the tool for agents and the page about the same services.
func TestUITrouble(t *testing.T) {
	t.Parallel()
	p := harness.NewProcess(t, t.TempDir())
	p.Start()
	day := time.Now().UTC().Truncate(24 * time.Hour).Add(-48 * time.Hour)
	end := day.Add(14*time.Hour + 130*time.Second)
	start := end.Add(-6 * time.Hour)
	pushTrouble(t, p, day, end)
	from, to := start.Format(time.RFC3339), end.Format(time.RFC3339)
	// Each row has a service, its lines, its errors and its trouble.
	want := []string{
		"pay 2160 56 failing since 13:40",
		"find 2160 0 slow since 13:15",
		"mail 1787 0 silent since 13:00",
		"cart 2160 90 failing from 11:00 to 11:15",
		"feed 2160 154",
		"auth 2160 0",
		"left 0 0 no lines since 01:00",
	}

	_, body, err := p.Get("/logstore/api/v1/services?start=" + from + "&end=" + to)
	require.NoError(t, err)
	var route services.Overview
	require.NoError(t, json.Unmarshal([]byte(body), &route), body)
	slices.SortFunc(route.Services, services.ByUrgency)
	var rows []string
	for _, s := range route.Services {
		trouble := strings.Join(s.Trouble(func(at time.Time) string { return at.Format("15:04") }), ", ")
		row := fmt.Sprintf("%s %d %d %s", s.Name, services.Total(s.Lines), services.Total(s.Errors), trouble)
		rows = append(rows, strings.TrimSpace(row))
	}
	require.Equal(t, want, rows, "the route")

	command := func(flags ...string) string {
		return outputInUTC(t, append([]string{"services", "-addr=" + p.URL, "-from=" + from, "-to=" + to}, flags...)...)
	}
	table := command()
	require.Equal(t, want, rowsOf(table, `(?m)^(\w+) +(\d+) +(\d+) +\S+ +(?:-|(.*))$`), table)
	require.Regexp(t, `(?m)^find .* 900ms `, table)
	var listed []struct {
		Name string
		Runs []*services.Run
	}
	require.NoError(t, json.Unmarshal([]byte(command("-json", "-limit=4", "-quiet")), &listed))
	require.Len(t, listed, 4)
	for i, s := range listed {
		require.Equal(t, route.Services[i].Runs, s.Runs, s.Name)
	}
	require.Contains(t, command("-before=1h"), "-before=1h makes the two time ranges overlap")
	require.Equal(t, want[2:3], rowsOf(command("service:mail"), `(?m)^(\w+) +(\d+) +(\d+) +\S+ +(.*)$`))

	agent, err := client.New(client.Config{Address: p.URL})
	require.NoError(t, err)
	text, _, err := agent.CallTool(t.Context(), "overview", fmt.Appendf(nil, `{"start":%q,"end":%q}`, from, to))
	require.NoError(t, err)
	inMinutes := regexp.MustCompile(`(\d\d:\d\d):\d\d`).ReplaceAllString(text, "$1")
	require.Equal(t, want, rowsOf(inMinutes, `(?m)^"(\w+)" (\d+) (\d+)[\d: ]*(.*)$`), text)

	pageTests(t, "trouble.test.mjs", "UI_URL="+p.URL, "END="+strconv.FormatInt(end.UnixMilli(), 10),
		"ROWS="+strings.Join(want, "\n"))
}

func outputInUTC(t *testing.T, args ...string) string {
	cmd := exec.CommandContext(t.Context(), harness.Binary(t), args...)
	cmd.Env = append(os.Environ(), "TZ=UTC", "HOME="+t.TempDir())
	out, err := cmd.CombinedOutput()
	require.Equal(t, slices.Contains(args, "-before=1h"), err != nil, "trouble is no failure: %v: %s", err, out)
	return string(out)
}

// rowsOf joins the groups of each match.
func rowsOf(text, expr string) (rows []string) {
	for _, groups := range regexp.MustCompile(expr).FindAllStringSubmatch(text, -1) {
		rows = append(rows, strings.TrimSpace(strings.Join(groups[1:], " ")))
	}
	return rows
}

// pushTrouble writes a line every ten seconds for each service.
func pushTrouble(t *testing.T, p *harness.Process, day, end time.Time) {
	for _, name := range []string{"auth", "cart", "feed", "find", "left", "mail", "pay"} {
		stream := wire.PushStream{Labels: fmt.Sprintf(`{service_name=%q, team=%q}`, name, name[:1])}
		for i := 0; ; i++ {
			since := time.Duration(10*i+5) * time.Second
			at, clock, level, millis := day.Add(since), day.Add(since).Format("15:04"), "info", 40
			if !at.Before(end) || name == "mail" && clock >= "13:00" || name == "left" && clock >= "01:00" {
				break
			}
			switch {
			case name == "pay" && clock >= "13:40" && i%12 < 5, name == "feed" && i%14 == 0,
				name == "cart" && clock >= "11:00" && clock < "11:15":
				level = "error"
			case name == "find" && clock >= "13:15":
				millis = 900
			}
			line := fmt.Appendf(nil, "level=%s msg=served route=/%d duration_ms=%d", level, i%2, millis)
			stream.Entries = append(stream.Entries, wire.PushEntry{Timestamp: at.UnixNano(), Line: line})
		}
		require.NoError(t, harness.PushProto(t.Context(), http.DefaultClient, p.URL, []wire.PushStream{stream}))
	}
}
