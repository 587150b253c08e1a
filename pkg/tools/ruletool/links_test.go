package ruletool

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRuleFilesFollowLinks(t *testing.T) {
	// An entry of a layout is a file, or a link and its target.
	for name, c := range map[string]struct{ layout, args, want string }{
		"git-sync": {
			layout: ".trees/1/a.yaml .trees/1/team/b.yaml .trees/0/old.yaml rules>.trees/1",
			args:   "rules",
			want:   "rules/a.yaml rules/team/b.yaml",
		},
		"ConfigMap": {
			layout: "r/..1/a.yaml r/..1/team/b.yaml r/..data>..1 r/a.yaml>..data/a.yaml r/team>..data/team",
			args:   "r",
			want:   "r/a.yaml r/team/b.yaml",
		},
		"a file keeps its own name": {
			layout: "r/team/z.yaml r/a.yaml>team/z.yaml r/alias>team",
			args:   "r ./r/",
			want:   "r/team/z.yaml",
		},
		"loops": {
			layout: "outside.yaml r/a.yaml r/self>. r/up>.. r/other>../o o/b.yaml o/back>../r",
			args:   "r",
			want:   "r/a.yaml r/other/b.yaml",
		},
		"a broken link is read, and so reported": {
			layout: "r/a.yaml r/team>gone",
			args:   "r",
			want:   "r/a.yaml r/team",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			for entry := range strings.FieldsSeq(c.layout) {
				path, target, isLink := strings.Cut(entry, ">")
				require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o700))
				if isLink {
					require.NoError(t, os.Symlink(target, path))
				} else {
					require.NoError(t, os.WriteFile(path, []byte(fileWith("group Alert")), 0o600))
				}
			}
			files, err := ruleFiles(strings.Fields(c.args))
			require.NoError(t, err)
			require.Equal(t, strings.Fields(c.want), files)
		})
	}
}
