package completeness

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql"
)

func TestRefusal(t *testing.T) {
	for name, fact := range map[string]func(*logql.FetchStats){
		"too many":     func(f *logql.FetchStats) { f.Incomplete.Store(true); f.MissMember("a") },
		"unreplicated": func(f *logql.FetchStats) { f.Unreplicated.Store(true) },
		"rejected":     func(f *logql.FetchStats) { f.Refused.Store(true) },
		"unread":       func(f *logql.FetchStats) { f.Unread.Store(true) },
		"lost":         func(f *logql.FetchStats) { f.Lose("a chunk") },
	} {
		facts := &logql.FetchStats{}
		fact(facts)
		warnings := Of(facts).Warnings
		require.NoError(t, Refusal(t.Context(), warnings...), name)

		ctx := WithStrictReads(t.Context(), "a reason")
		require.NoError(t, Refusal(ctx, WarnUndeleted, "maximum number of series reached"), name)
		require.ErrorIs(t, Refusal(ctx, warnings...), ErrIncomplete, name)
		require.EqualError(t, Refusal(ctx), "incomplete answer: "+warnings[0]+" (a reason)", "the refusal lasts")
	}
}
