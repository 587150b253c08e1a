package distributor

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"

	"logstore/pkg/push/discards"
	"logstore/pkg/push/writeapi"
	"logstore/pkg/wal"
)

// A peer sends only the text of its error, and so does the store to logstore push. The texts are those of 0.13.0.
func TestFormatOfRefusalsBetweenReleases(t *testing.T) {
	// Other releases look for these texts in this release's errors.
	assert.EqualError(t, wal.ErrNoSpace, "no space left for the write-ahead log")
	assert.Equal(t, "memory_limit", writeapi.MemoryLimitMark)
	assert.Equal(t, "first period of schema_config begins at ", writeapi.FirstPeriodMark)

	f := func(sent, reason string) {
		t.Helper()
		assert.Equal(t, reason, unavailableReason(errors.New(sent)), sent)
	}
	f("cannot write 00000001: no space left for the write-ahead log: no space left on device", discards.DiskFull)
	f("ingester unavailable: memory limit of the ingester reached: 9 bytes of entries are waiting to be flushed, "+
		"9 of them from this tenant; logstore.memory_limit is 8", discards.MemoryLimit)
	f("ingester unavailable: no member of the ring accepts pushes", discards.Unavailable)
}
