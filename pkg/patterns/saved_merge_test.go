package patterns

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSavedPatternsCompleteASample(t *testing.T) {
	for name, c := range map[string]struct {
		saved Pattern
		want  []string
	}{
		"missed":           {Pattern{Text: "disk full"}, []string{"order <_> paid", "disk full"}},
		"listed":           {Pattern{Text: "order <_> paid"}, []string{"order <_> paid"}},
		"worded otherwise": {Pattern{Text: "<_> paid"}, []string{"order <_> paid"}},
		"other level":      {Pattern{Text: "<_> paid", Level: "warn"}, []string{"order <_> paid", "<_> paid"}},
		"exact text":       {Pattern{Text: "order <_> paid", Exact: "order 7 paid"}, []string{"order 7 paid"}},
		"other exact text": {Pattern{Text: "order <_> paid", Exact: "order 8 paid"}, []string{"order <_> paid"}},
	} {
		t.Run(name, func(t *testing.T) {
			c.saved.Samples = []Sample{{T: noon, Count: 1}}
			m := newSavedMerge([]Pattern{c.saved}, 10e9)
			m.observe(Line{Timestamp: noon + 1, Text: []byte("order 7 paid"), Weight: 3})

			var texts []string
			for _, p := range m.complete([]Pattern{{Text: "order <_> paid", Samples: []Sample{{T: noon, Count: 3}}}}) {
				texts = append(texts, cmp.Or(p.Exact, p.Text))
			}
			require.Equal(t, c.want, texts)
		})
	}
}
