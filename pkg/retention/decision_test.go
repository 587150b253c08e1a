package retention

import (
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/assert"
)

func TestPushedFileGetsTheLongerPeriodOfItsReadings(t *testing.T) {
	rules := compile(Rules{Period: 30, Streams: []StreamRule{
		{Selector: `{host="pay-1"}`, Period: 365},
		{Selector: `{host="dev-1"}`, Period: 3},
		{Selector: `{host="vault"}`, Period: 0},
		{Selector: `{pushed_from="dev-2"}`, Period: 3},
	}})
	for machine, want := range map[string]int64{"pay-1": 365, "dev-1": 30, "vault": 0, "dev-2": 3, "web-1": 30} {
		assert.Equal(t, want, rules.period(labels.FromStrings("pushed_from", machine)), machine)
	}
	assert.EqualValues(t, 3, rules.period(labels.FromStrings("host", "dev-1", "pushed_from", "pay-1")))
}
