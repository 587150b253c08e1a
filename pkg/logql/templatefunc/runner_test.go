package templatefunc

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/cpupool"
	"logstore/internal/testshort"
)

func newTestRunner(t *testing.T, text string) *Runner {
	t.Helper()
	template, err := Parse("test", text)
	require.NoError(t, err)
	return NewRunner(template, &RegexpCache{})
}

func TestStepsOfALineAreBounded(t *testing.T) {
	testshort.Skip(t)
	r := newTestRunner(t, "{{ range 300000 }}{{ end }}")
	var budget Budget
	for range 300 {
		_, err := r.Append(nil, nil, Entry{}, &budget)
		require.ErrorIs(t, err, errSteps)
	}
	require.Equal(t, maxSteps, budget.steps)
}

func TestTemplateEndsWithItsQuery(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var budget Budget
	_, err := newTestRunner(t, "{{ range 250000 }}{{ end }}").Append(cpupool.NewSlot(ctx), nil, Entry{}, &budget)
	require.ErrorIs(t, err, errEnded)
	require.Less(t, budget.steps, 100)
}

func TestWhatTemplatesRead(t *testing.T) {
	names, all, err := ReadsLabels("test", `{{ .b }}{{ if .a }}{{ upper .b }}{{ else }}{{ .c }}{{ end }}`)
	require.NoError(t, err)
	require.Equal(t, []string{"a", "b", "c"}, names)
	require.False(t, all)
	for _, text := range []string{`{{ index . "a" }}`, `{{ $.a }}`} {
		_, all, err = ReadsLabels("test", text)
		require.NoError(t, err)
		require.True(t, all, text)
	}
	_, _, err = ReadsLabels("test", "{{ unknown }}")
	require.Error(t, err)

	require.True(t, ReadsLine("{{ __line__ }}"))
	require.False(t, ReadsLine("{{ __timestamp__ }}"))
	for _, text := range []string{"{{ __line__ }}", "{{ __timestamp__ }}", "{{ now }}"} {
		require.True(t, ReadsEntry(text), text)
	}
	require.False(t, ReadsEntry("{{ .a }}"))
}
