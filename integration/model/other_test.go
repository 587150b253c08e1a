//go:build !linux

package model

import (
	"testing"

	"logstore/integration/harness/needs"
)

// TestModel puts the model test on the list of skipped tests where it does not compile.
func TestModel(t *testing.T) { needs.Linux(t, "namespaces") }
