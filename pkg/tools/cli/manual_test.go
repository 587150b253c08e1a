package cli

import (
	"context"
	"flag"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestManual(t *testing.T) {
	tree := &Command{Name: "store", Summary: "keeps things", Sub: []*Command{{
		Name: "look", Summary: "look at things", Sub: []*Command{{
			Name: "at", Args: "THING", Summary: "look at a thing", Help: "Says what it is.\n\n  store look at 'a\\b'\n  .hidden\n\nAnd ends.\n",
			Flags: func(set *flag.FlagSet) { set.Int("times", 1, "how `OFTEN`") }, Run: func(context.Context, *IO, []string) error { return nil },
		}},
	}}}
	var out strings.Builder
	require.NoError(t, tree.WriteManual(&out, "Keeps.\n\n  store\n"))
	require.Equal(t, `.TH STORE 1
.SH NAME
store \- keeps things
.SH DESCRIPTION
Keeps.
.PP
.nf
  store
.fi
.SH COMMANDS
.SS store look at THING
Look at a thing.
.PP
Says what it is.
.PP
.nf
  store look at 'a\eb'
  .hidden

.fi
.PP
And ends.
.TP
.B \-times OFTEN
how OFTEN
`, out.String())
}
