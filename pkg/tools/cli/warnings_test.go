package cli

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWarningsOfAFailingCommand(t *testing.T) {
	var out strings.Builder
	for name, c := range map[string]struct {
		stdout io.Writer
		want   string
	}{
		"at once in a pipeline": {&out, "^Warning: lost\nresult\n.*broken"},
		"last on a terminal":    {&sanitizer{w: &out}, "^result\nWarning: lost\n.*broken"},
	} {
		t.Run(name, func(t *testing.T) {
			out.Reset()
			command := &Command{Name: "read", Run: func(_ context.Context, o *IO, _ []string) error {
				o.Warn("lost")
				o.Warn("lost")
				return errors.Join(o.Table([]string{"result"}), errors.New("broken"))
			}}
			command.Main(t.Context(), &IO{Stdout: c.stdout, Stderr: &out}, nil)
			require.Regexp(t, c.want, out.String())
		})
	}
}
