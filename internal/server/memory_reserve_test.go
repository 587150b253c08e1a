package server

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"

	"logstore/internal/membudget"
)

func TestReserveMemory(t *testing.T) {
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	tenth := membudget.SystemLimit() / 10
	after := func(limit, reserved int64) int64 {
		debug.SetMemoryLimit(limit)
		ReserveMemory(reserved)
		return debug.SetMemoryLimit(-1)
	}
	require.Equal(t, 8*tenth, after(9*tenth, tenth))
	require.Equal(t, 5*tenth, after(5*tenth, tenth), "a limit that leaves room stays")
	require.Equal(t, 10*tenth, after(10*tenth, 0), "so does any limit without files in memory")
}
