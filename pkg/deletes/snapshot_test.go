package deletes

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/pkg/objstore/objstoretest"
)

// The local copy and the lists of replaced chunks stay readable in their first format.
func TestKeptFormat(t *testing.T) {
	const (
		key  = "__logstore__/deletes/replaced/acme/0000019b5c1a2b40-8f1c2d3e-1.json"
		note = `{"tenant":"acme","created":1766793000000,"parts":[{"id":"8f1c2d3e","number":1,"start":1766700000000,"end":1766786400000,` +
			`"query":"{app=\"shop\"} |= \"card\""}],"chunks":"O7caa6YDR7U="}`
		file = `{"table":null,"objects":{"__logstore__/deletes/add/acme/8f1c2d3f.json":{"tenant":"acme","id":"8f1c2d3f","created":1766793000000,` +
			`"query":"{app=\"shop\"}","parts":[{"start":1766700000000,"end":1766786400000}],"generation":1766793000000000000},"` + key + `":` + note + `}}`
	)
	cfg := DefaultConfig
	cfg.Directory = t.TempDir()
	s, err := New(cfg, Deps{Bucket: objstoretest.NewMemory()})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(s.cfg.Directory, "known.json"), []byte(file), 0o600))
	s.loadSnapshot()
	s.rebuildViews()
	require.Len(t, s.events, 1)
	require.True(t, s.WasRewritten("acme", "1a2b3c4d5e6f7081/19b5bd3e4a0:19b5c0ad260:5c1d2e3f"))
	require.False(t, s.WasRewritten("acme", "1a2b3c4d5e6f7081/19b5bd3e4a0:19b5c0ad260:5c1d2e40"))

	body, err := json.Marshal(s.replaced[key])
	require.NoError(t, err)
	require.Equal(t, note, string(body))
	require.NoError(t, s.saveSnapshot())
	written, err := os.ReadFile(filepath.Join(s.cfg.Directory, "known.json"))
	require.NoError(t, err)
	require.Equal(t, file, string(written))
}
