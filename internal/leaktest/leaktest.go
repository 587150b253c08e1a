package leaktest

import (
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// endTimeout is how long goroutines may take to end: on a busy host, canceled ones may not be scheduled for a while.
const endTimeout = time.Minute

// Main runs the tests, and is all that TestMain calls. If they pass but leave a goroutine, it fails.
func Main(m *testing.M) {
	code := m.Run()
	if code == 0 {
		if err := stayed(endTimeout); err != nil {
			fmt.Fprintln(os.Stderr, "goroutines that the tests left:", err)
			code = 1
		}
	}
	os.Exit(code)
}

// stayed returns an error with the goroutines that still run after the timeout, or nil as soon as there are none.
func stayed(timeout time.Duration) error {
	for end := time.Now().Add(timeout); ; {
		err := goleak.Find() // which itself retries for some tenths of a second
		if err == nil || time.Now().After(end) {
			return err
		}
	}
}
