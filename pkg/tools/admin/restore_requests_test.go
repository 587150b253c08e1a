package admin

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/deletes"
	"logstore/pkg/tools/cli"
)

// TestRestoreOfPendingRequest restores a snapshot with a processed and a pending request. Each step of the latter's
// history is followed by another snapshot.
func TestRestoreOfPendingRequest(t *testing.T) {
	for name, tc := range map[string]struct {
		history    []string
		isRestored bool
	}{
		"still pending":           {[]string{"wait"}, true},
		"cancelled":               {[]string{"remove"}, false},
		"cancelled later":         {[]string{"wait", "remove", "wait"}, false},
		"processed":               {[]string{"process"}, true},
		"processed and removed":   {[]string{"process", "remove", "wait"}, true},
		"lost with the lines":     {[]string{"lose"}, true},
		"lost later":              {[]string{"wait", "lose"}, true},
		"cancelled beside a loss": {[]string{"lose another day"}, false},
		"lost after its end":      {[]string{"remove", "lose"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			source := r.small("live")
			first := r.backup(cli.ExitOK, source)
			live, err := deletesOf(t.Context(), r.open(source))
			require.NoError(t, err)
			processed, pending := live.Requests("fake")[0], live.Requests("fake")[1]
			var missingFrom string
			for _, step := range tc.history {
				code := cli.ExitOK
				switch step {
				case "process":
					require.NoError(t, live.MergeEvents(t.Context(), pending.Parts, func() error { return nil }))
				case "remove":
					require.NoError(t, live.Cancel(t.Context(), "fake", pending.ID, true))
				case "lose", "lose another day":
					if missingFrom == "" {
						require.NoError(t, live.Cancel(t.Context(), "fake", pending.ID, true))
					}
					day := map[string]string{"lose": "index/index_20818", "lose another day": "index/index_20817"}[step]
					require.NoError(t, r.bucket("live").Delete(t.Context(), r.keys("live", day)[0]))
					code = cli.ExitFindings
				}
				if later := r.backup(code, source); missingFrom == "" && step != "wait" && step != "process" {
					missingFrom = later.Name
				}
			}

			from, snapshot := "-from.config.file="+r.config("backup"), "-snapshot="+first.Name
			output := r.run(cli.ExitOK, "restore", "-config.file="+r.config("old"), from, snapshot)
			result := r.restoreFixture("old", from, snapshot) // The repetition only reports.
			restored, err := deletesOf(t.Context(), r.open(r.config("old")))
			require.NoError(t, err)

			want, listed, advice := []deletes.Request{processed}, result.Cancelled, "are not restored"
			if tc.isRestored {
				want, listed, advice = append(want, pending), result.Pending, "logstore delete cancel"
			}
			require.Equal(t, want, restored.Requests("fake"))
			require.Equal(t, len(want), result.DeleteRequests)
			require.Len(t, append(result.Pending, result.Cancelled...), 1)
			require.Equal(t, pending.ID, listed[0].ID)
			require.Equal(t, missingFrom, listed[0].MissingFrom)
			require.Regexp(t, "(?s)"+advice+".*"+pending.ID+".*"+missingFrom, output)
		})
	}
}
