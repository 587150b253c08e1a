package pipeline

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/format/logline"
	"logstore/pkg/model"
)

func TestSharedStreams(t *testing.T) {
	const byLevel = `sum by (level) (count_over_time({app="a"} | json | status="500" [1m]))`
	for _, c := range []struct {
		query string
		// The streams differ only in the label with this name.
		name   string
		shared bool
	}{
		{byLevel, "pod", true},
		{byLevel, "level", false},
		{byLevel, "level_extracted", false},
		{byLevel, "status", false},
		{`count_over_time({app="a"} | json [1m])`, "pod", false},
		{`sum without (level) (count_over_time({app="a"} | json [1m]))`, "pod", false},
		{`sum by (x) (count_over_time({app="a"} | label_format x="{{.pod}}" [1m]))`, "pod", false},
		{`sum by (x) (count_over_time({app="a"} | label_format x="{{.}}" [1m]))`, "pod", false},
		{`sum(count_over_time({app="a"} | __search__=~"? service:shop" [1m]))`, "service_name", false},
	} {
		p := samplePipeline(c.query)
		require.NotNil(t, p, c.query)
		var streams SharedStreams
		first := streams.For(p, labels.FromStrings("app", "a", c.name, "1"), p.ForStream)
		second := streams.For(p, labels.FromStrings("app", "a", c.name, "2"), p.ForStream)
		require.Equal(t, c.shared, first == second, "%s with %s", c.query, c.name)
	}
}

// TestSharedStreamsWithDetectedLevels checks two ways in which a detected level differs from a stored one: a label of
// another name can give it, and no text of the line needs to spell it.
func TestSharedStreamsWithDetectedLevels(t *testing.T) {
	p := samplePipeline(`sum(count_over_time({app="a"} | json | detected_level="error" [1m]))`).WithLevels(Levels{
		Asked:     true,
		BeforeV13: model.Intervals{{Start: 0, End: 100}},
		Tenants:   map[string]TenantLevels{"t": {Detector: logline.DefaultDetector}},
	})
	var streams SharedStreams
	for _, level := range []string{"info", "error"} {
		stream := labels.FromStrings("app", "a", "level", level)
		require.Equal(t, level == "error", streams.For(p, stream, p.ForStream).Keeps(1, []byte("{}"), nil))
		require.Nil(t, p.TextTest(stream))
	}
}
