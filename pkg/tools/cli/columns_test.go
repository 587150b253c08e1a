package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestColumns(t *testing.T) {
	for env, want := range map[string]int{"COLUMNS=132": 132, "COLUMNS=wide": 80, "COLUMNS=-1": 80, "": 80} {
		io, _ := onTerminal(t, env)
		require.Equal(t, want, io.Columns(), env)
		io.Stdout = &strings.Builder{}
		require.Zero(t, io.Columns(), env)
	}
}

func TestWrap(t *testing.T) {
	f := func(line string, columns int, want ...string) {
		t.Helper()
		require.Equal(t, want, Wrap(line, "  ", columns))
	}
	f("", 10, "")
	f("fits to it", 10, "fits to it")
	f("fits to it  ", 10, "fits to it")
	f("cannot reach the bank", 12, "cannot reach", "  the bank")
	f("a 0123456789abcdef", 10, "a 01234567", "  89abcdef")
	f("数据库连接失败", 9, "数据库连", "  接失败")
	f("abcde", 1, "abc", "  d", "  e")
}

func TestWidthOfCells(t *testing.T) {
	const red = "\x1b[31mred"
	for text, want := range map[string]int{"名前": 4, "e\u0301": 1, red: 3, "a\nb": 3} {
		require.Equal(t, want, Width((&IO{}).Cell(text)), text)
	}
	require.Equal(t, `\x1b[31mred`, (&IO{Stdout: &sanitizer{}}).Cell(red))
	require.Equal(t, red+"\x1b[0m", (&IO{Stdout: &sanitizer{colours: true}}).Cell(red))
}
