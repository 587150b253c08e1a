package leaktest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) { Main(m) }

// TestStayed checks that a goroutine that is slow to end is no leak, and that one that does not end is.
func TestStayed(t *testing.T) {
	end := make(chan struct{})
	go func() { <-end }()
	require.ErrorContains(t, stayed(0), "TestStayed")
	time.AfterFunc(time.Second, func() { close(end) })
	require.NoError(t, stayed(time.Minute))
}
