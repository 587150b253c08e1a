package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const program = `package main

const limit = 2

func main() {
	report(count(3))
}

func count(n int) (sum int) {
	for i := range n {
		sum += i
	}
	return
}

func report(n int) { println(n > limit, n) }
`

// writePatch writes a patch that makes replacements in the program, and returns its path.
func writePatch(t *testing.T, name string, replacements ...string) string {
	t.Helper()
	require.NoError(t, writeFile("a/main.go", []byte(program)))
	require.NoError(t, writeFile("b/main.go", []byte(strings.NewReplacer(replacements...).Replace(program))))
	// The exit status is 1, because the files differ.
	diff, _ := exec.Command("git", "diff", "--no-index", "--no-prefix", "--no-color", "--no-ext-diff", "a", "b").
		Output()
	require.NoError(t, writeFile(name+".patch", append([]byte("What the bug is.\n\n"), diff...)))
	return name + ".patch"
}

func build(binary string) ([]byte, error) {
	return exec.Command("go", "build", "-overlay", "overlay/overlay.json", "-o", binary, "main.go", "planted_bug.go").
		CombinedOutput()
}

func TestOneBuildHasEachBugAlone(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, writeFile("main.go", []byte(program)))
	require.NoError(t, plant("overlay", []string{
		writePatch(t, "one-more", "range n", "range n + 1"),
		writePatch(t, "subtracts", "sum += i", "sum -= i"),
		writePatch(t, "imports", "const", "import \"math\"\n\nconst", "n > limit", "n > math.MaxInt8"),
	}))
	binary := filepath.Join(t.TempDir(), "program")
	output, err := build(binary)
	require.NoError(t, err, "%s", output)

	for bug, want := range map[string]string{
		"": "true 3\n", "one-more": "true 6\n", "subtracts": "false -3\n", "imports": "false 3\n",
	} {
		t.Setenv("LOGSTORE_PLANTED", bug)
		output, err := exec.Command(binary).CombinedOutput()
		require.NoError(t, err)
		require.Equal(t, want, string(output), bug)
	}
	checkout, err := os.ReadFile("main.go")
	require.NoError(t, err)
	require.Equal(t, program, string(checkout))
}

func TestCompilerNamesThePatch(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, writeFile("main.go", []byte(program)))
	require.NoError(t, plant("overlay", []string{
		writePatch(t, "one-more", "range n", "range n + 1"),
		writePatch(t, "misspelt", "sum += i", "sum += j"),
	}))
	output, err := build(os.DevNull)
	require.Error(t, err)
	require.Contains(t, string(output), "main.go with misspelt.patch:11")
	require.NotContains(t, string(output), "one-more")
}

func TestPatchThatCannotBePlantedIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, writeFile("main.go", []byte(program)))
	require.ErrorIs(t, plant("overlay", []string{writePatch(t, "constant", "= 2", "= 3")}), errOutsideBodies)
	require.ErrorIs(t, plant("overlay", []string{writePatch(t, "comment", "const", "// A.\nconst")}), errNoChange)

	require.NoError(t, writeFile("main.go", []byte(strings.ReplaceAll(program, "sum", "total"))))
	err := plant("overlay", []string{writePatch(t, "outdated", "sum += i", "sum -= i")})
	require.ErrorContains(t, err, "outdated.patch: the patch does not apply")
}

// Only make planted-bugs compiles the patches. This test notices at once when a change outdates one.
func TestEveryPatchApplies(t *testing.T) {
	t.Chdir("../../..")
	patches, err := filepath.Glob("integration/model/testdata/planted/*.patch")
	require.NoError(t, err)
	require.NotEmpty(t, patches)
	require.NoError(t, plant(t.TempDir(), patches))
}
