package cloud_test

import (
	"flag"
	"testing"

	"logstore/internal/leaktest"
)

func TestMain(m *testing.M) {
	// Most parallel tests wait for a store that hangs, so there may be more of them than processors. The command line is
	// parsed later and takes precedence.
	if err := flag.Set("test.parallel", "32"); err != nil {
		panic(err)
	}
	leaktest.Main(m)
}
