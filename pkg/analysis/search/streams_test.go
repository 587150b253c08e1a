package search

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/syntax"
)

func TestStreams(t *testing.T) {
	isLabel := func(name string) bool { return slices.Contains([]string{"env", "job", "shard"}, name) }
	for text, want := range map[string]string{
		`service:web env:prod`:      `{job="web", env="prod"}`,
		`service_name:web`:          `{service_name="web"}`,
		`env:a OR env:b*`:           `{env=~"a|b.*"}`,
		`shard:1 -(env:a OR env:b)`: `{shard="1", env!~"a|b"}`,
		`-env:a`:                    `{service_name=~".+|", env!="a"}`,
		`env:a user:ann shard>1 x`:  `{env="a"};user:ann;shard>1;x`,
		`shard:1 env:a OR job:b`:    `{shard="1"};env:a OR job:b`,
		`shard:1 env:a OR -env:b`:   `{shard="1"};env:a OR -env:b`,
		`{a="b"} |= "x"`:            `{a="b"};|= "x"`,
	} {
		translation, err := Translate(text)
		require.NoError(t, err)
		query, err := syntax.ParseLog(translation.LogQL)
		require.NoError(t, err)
		matchers, leftOut := Streams(query, isLabel)
		require.Equal(t, want, strings.Join(append([]string{Selector(matchers)}, leftOut...), ";"), text)
	}
}
