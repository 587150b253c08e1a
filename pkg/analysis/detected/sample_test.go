package detected_test

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/internal/testshort"
	"logstore/pkg/analysis/detected"
	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
	"logstore/pkg/model/tenant"
)

func TestValuesOfTheWholeRange(t *testing.T) {
	testshort.Skip(t)
	src := enginetest.New(halfDescribed)
	for i := range 3000 {
		level, line := "info", fmt.Sprint("version=", i/1000)
		switch {
		case i == 7:
			level, line = "error", "version=0 cause=disk"
		case i%100 == 0 && i < 2000:
			line += fmt.Sprint(" job=", i)
		}
		metadata := []model.Pair{{Name: "detected_level", Value: level}}
		src.Add(labels.FromStrings("app", "a"), model.Entry{Timestamp: int64(i), Line: line, Metadata: metadata})
	}
	finder, ctx := newFinder(t, src), tenant.Inject(t.Context(), "x")
	values := func(stages, name string, whole bool) []string {
		p := newest(t, `{app="a"}`+stages, second)
		found, err := finder.FieldValues(ctx, p, name, 100, detected.Options{Catalogue: whole})
		require.NoError(t, err)
		return found
	}

	for _, stages := range []string{"", ` |= "version"`, " | json"} {
		require.Equal(t, []string{"error", "info"}, values(stages, "detected_level", true))
		require.Equal(t, []string{"0", "1", "2"}, values(stages, "version", true))
		require.Equal(t, []string{"disk"}, values(stages, "cause", true))
	}
	require.Len(t, values("", "job", true), 20)
	require.Equal(t, []string{"info"}, values(` != "disk"`, "detected_level", true))
	require.Equal(t, []string{"2"}, values("", "version", false))

	p := newest(t, `{app="a"} |= "version"`, second)
	fields, err := finder.Fields(ctx, p, 100, detected.Options{Catalogue: true})
	require.NoError(t, err)
	require.Equal(t, "cause", fields[0].Label)
}
