package comparetool

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWhatLokiLacksIsNoDifference(t *testing.T) {
	const newest = `max_over_time({app="shop"} | unwrap __timestamp__ [1h]) by (a)`
	for _, c := range []struct {
		query, loki string
		want        Verdict
		note        string
	}{
		{"abs(" + errorRate + ")", "400", Untested, "Loki lacks the function abs"},
		{"time() - " + newest, "400", Untested, "Loki lacks the function time"},
		{errorRate + " or vector(-1)", "400", Untested, "Loki lacks the function vector"},
		{newest, points(), Untested, "Loki lacks unwrap __timestamp__"},
		{newest, points("a=1 7"), Equal, ""},
		{errorRate + " or vector(0)", "400", Failed, ""},
		{"abs(" + errorRate + ")", "500", Failed, ""},
		{"abs(" + errorRate + ")", points("a=1 8"), Different, ""},
	} {
		_, results := compareAll(t, panelOf(c.query), recorded{"": c.loki}, recorded{"": points("a=1 7")})
		require.Equal(t, c.want, results[0].Verdict, c.query)
		require.Contains(t, results[0].Note, c.note, c.query)
	}
}
