package readings

import (
	"flag"
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "rewrite the files in testdata with the present readings")

func TestReadings(t *testing.T) {
	t.Parallel()
	files := readRecord(t)
	var sections []*section
	for _, f := range files {
		sections = append(sections, f.sections...)
	}

	st := startStore(t)
	for _, s := range sections {
		st.send(t, s)
	}
	foundAsError := st.foundAsErrors(t)
	for _, s := range sections {
		st.readMeanings(t, s, foundAsError)
		st.readRows(t, s)
	}
	// The rules come last, because they are evaluated every second from then on.
	st.setRules(t, sections)
	st.readAlerts(t)

	t.Run("meaning", func(t *testing.T) { checkMeaning(t, files) })
	for _, f := range files {
		t.Run(f.name(), func(t *testing.T) {
			if *update {
				require.NoError(t, os.WriteFile(f.path, []byte(f.render()), 0o644))
				return
			}
			require.Equal(t, f.text, f.render(),
				"A reading has changed. Run go test ./integration/readings -update, and judge the diff.")
		})
	}
}
