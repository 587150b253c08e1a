package logfile

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTheFilesOfSeveralTimesShareAZone(t *testing.T) {
	for _, name := range []string{
		"app-2027-01-10.log", "app-2027-01-10-09.log", "app-2027011009.log", "app.202701100900.log",
		"app-20270110090000.log", "app-2027-01-10T09-00-00.log", "app-2027-01-10.3.log", "app.2027.01.10.log",
		"app-1799585000.log",
	} {
		assert.Equal(t, "app.log", zoneKeyOf(name), name)
	}
	for _, name := range []string{"10.0.0.1.log", "fw-2027-01-10-10.20.30.40.log", "device-12345678.log"} {
		assert.Equal(t, name, zoneKeyOf(name))
	}
}
