package logcli

import (
	"time"

	"logstore/pkg/tools/cli"
)

// noteZoneOfRange says so if -from or -to would mean another time in the zone of the output. They are read in local
// time, as logcli reads them, so the days of a table may be cut at both ends.
func (r *reading) noteZoneOfRange(io *cli.IO, now time.Time) {
	note := func(name, text string, end bool) {
		local, err := parseTime(text, now, end)
		zoned, _ := parseTimeIn(r.noteZone, text, now, end)
		if err == nil && !zoned.Equal(local) {
			io.Notef("-%[1]s=%[2]s is read as local time, not in the time zone %[3]s; for that zone, use -%[1]s=%[4]s",
				name, text, r.noteZone, zoned.In(r.noteZone).Format(time.RFC3339Nano))
		}
	}
	note("from", r.from, false)
	note("to", r.to, true)
}
