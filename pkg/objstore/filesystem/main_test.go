package filesystem_test

import (
	"testing"

	"logstore/internal/leaktest"
)

func TestMain(m *testing.M) { leaktest.Main(m) }
