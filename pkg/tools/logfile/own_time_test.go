package logfile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// lastTime returns the time of the last entry of a text, in UTC.
func lastTime(t *testing.T, text string, opts Options) (last string) {
	t.Helper()
	r, err := NewReader(strings.NewReader(text), opts)
	require.NoError(t, err)
	for e, err := r.Next(); err == nil; e, err = r.Next() {
		last = time.Unix(0, e.Time).UTC().Format(time.DateTime)
	}
	return last
}

func TestKeyOfTimeOutvotesOtherDates(t *testing.T) {
	fill := strings.NewReplacer("OWN", "2025-03-14T08:15:01Z", "OTHER", "2024-01-02T03:04:05Z")
	for _, line := range []string{
		`event=renewed paid_since=OTHER level=info timestamp=OWN`,
		`paid_since=OTHER ts=OWN`,
		`created_at=OTHER time="OWN"`,
		`level=info msg="paid until OTHER by card" @timestamp=OWN`,
		`expires=OTHER note=` + strings.Repeat("x", 300) + ` event_timestamp=OWN`,
		`due=OTHER ts=1741940101.5`,
		`ts=OWN level=info time=OTHER`,
		`t=OWN level=info timestamp=OTHER`,
		`level=info ts=OWN created_at=OTHER`,
		`on=OWN expires_time=OTHER`,
		`on=OWN msg="was time=OTHER"`,
		`on=OWN time=0.25 cpu_time=1700000000`,
		`OWN INFO renewed time=OTHER`,
	} {
		text := strings.Repeat(fill.Replace(line)+"\n", 3)
		assert.Equal(t, "2025-03-14 08:15:01", lastTime(t, text, Options{}), line)
	}
}

func TestZoneOfW3CLogs(t *testing.T) {
	machine := time.FixedZone("", 3600)
	for _, rows := range []string{
		"#Fields: date time cs-method\n2025-03-14 08:15:01 GET\n",
		"#Fields: time cs-method\n08:15:01 GET\n",
	} {
		for directive, want := range map[string]string{
			"#Software: IIS on localhost": "2025-03-14 08:15:01",
			"#Time Format: Local":         "2025-03-14 07:15:01",
			"#GMT-Offset: -0330":          "2025-03-14 11:45:01",
		} {
			text := directive + "\n#Date: 2025-03-14 08:00:00\n" + rows
			assert.Equal(t, want, lastTime(t, text, Options{Zone: machine, ZoneAssumed: true}), text)
			assert.Equal(t, "2025-03-14 07:15:01", lastTime(t, text, Options{Zone: machine}), text)
		}
	}
	const other = "# a comment\n2025-03-14 08:15:01 GET\n"
	assert.Equal(t, "2025-03-14 07:15:01", lastTime(t, other, Options{Zone: machine, ZoneAssumed: true}))
}
