package cli

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"logstore/integration/harness"
)

// terminalOutput returns what a command writes if its standard output is a terminal.
func terminalOutput(t *testing.T, args ...string) string {
	t.Helper()
	screen, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	require.NoError(t, err)
	defer screen.Close()
	require.NoError(t, unix.IoctlSetPointerInt(int(screen.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(screen.Fd()), unix.TIOCGPTN)
	require.NoError(t, err)
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_WRONLY|unix.O_NOCTTY, 0)
	require.NoError(t, err)

	cmd := exec.CommandContext(t.Context(), harness.Binary(t), args...)
	cmd.Stdout, cmd.Env = terminal, append(os.Environ(), "PAGER=", "NO_COLOR=1", "COLUMNS=")
	require.NoError(t, cmd.Start())
	require.NoError(t, terminal.Close())
	out, _ := io.ReadAll(screen) // A terminal that is closed ends with an error.
	require.NoError(t, cmd.Wait())
	return string(out)
}

func TestShopOnATerminal(t *testing.T) {
	t.Parallel()
	search := []string{"search", "-addr=" + shopStore(t, "pool").URL, "-limit=0", "level>=error"}
	out := terminalOutput(t, search...)
	require.Regexp(t, `"payments"} +request served  POST /charges 503  [\d.]+ms  `, out)
	require.Regexp(t, `charge failed  duration=\d+  order_id=.*\n    connection pool exhausted`, out)
	require.Regexp(t, `"catalog"} +http.server.request.exception .*\n    RangeError: product \d+ has no picture`, out)
	require.NotContains(t, out, "process_")
	require.Contains(t, harness.Output(t, search...), "process_executable_path=", "a pipe gets all metadata")
}
