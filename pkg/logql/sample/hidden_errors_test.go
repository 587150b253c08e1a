package sample

import (
	"fmt"
	"testing"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/stretchr/testify/require"

	"logstore/pkg/logql/logqltest/enginetest"
	"logstore/pkg/model"
)

func TestSampleHasTheRareErrorsOfTheJournal(t *testing.T) {
	for _, priority := range []string{"info", "NOTICE", "6"} {
		s := newStore(enginetest.Options{})
		stream := labels.FromStrings(serviceLabel, "shop", "pod", "1", "unit", "shop.service", "level", priority)
		metadata := []model.Pair{{Name: levelLabel, Value: priority}}
		s.lines = 5000
		for i := range s.lines {
			line := fmt.Sprint("INFO order paid ", i)
			if i%2000 == 7 {
				line = fmt.Sprint("ERROR booking refused ", i)
			}
			s.Add(stream, model.Entry{Timestamp: i * hour / s.lines, Line: line, Metadata: metadata})
		}
		require.Equal(t, map[string]int64{"INFO": 4997, "ERROR": 3}, s.estimate(t, "", 100), priority)
	}
}
