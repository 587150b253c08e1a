package distributor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/model"
)

func TestPlainLinesStayPlainBeforeV13(t *testing.T) {
	lim := conformanceLimits()
	lim.DiscoverLogLevels = true
	d, m := withRules(t, lim, dropRule(`{app="web"} | detected_level="debug"`))
	d.cfg.BeforeV13 = model.Intervals{{Start: 0, End: 10}}

	mustPush(t, d, "u",
		at(1, "level=debug dropped"),
		at(2, "level=warn plain"),
		at(3, "level=warn traced", model.Pair{Name: "trace", Value: "1"}),
		at(4, "own level", model.Pair{Name: detectedLevel, Value: "error"}),
		at(10, "level=warn v13"),
	)
	require.Equal(t, []string{
		"level=warn plain",
		"level=warn traced detected_level=warn,trace=1",
		"level=warn v13 detected_level=warn",
		"own level detected_level=error",
	}, storedLines(m))
}

func TestNoGenericFieldsWithoutMetadata(t *testing.T) {
	lim := conformanceLimits()
	lim.AllowStructuredMetadata, lim.DiscoverGenericFields = false, map[string][]string{"who": {"user"}}
	d, m := withRules(t, lim)
	mustPush(t, d, "u", "user=ann")
	require.Equal(t, []string{"user=ann"}, storedLines(m))
}
