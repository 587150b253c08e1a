package pushtool

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/pkg/tools/logfile"
)

// noZone takes back the flag that service.start passes.
const noZone = "-timezone="

// program writes numbered lines whose clock is ahead of the machine's.
type program struct {
	*service
	file    string
	ahead   time.Duration
	layout  string
	written []time.Time
}

func newProgram(s *service, ahead time.Duration) *program {
	s.write("a.log", "")
	return &program{service: s, file: "a.log", ahead: ahead, layout: time.DateTime}
}

// log writes some lines, and pauses after each. Without a pause, the follower sees them all at once.
func (p *program) log(lines int, pause time.Duration) {
	for range lines {
		synctest.Wait() // A poll that is due at this instant would race with the write.
		p.write(p.file, fmt.Sprintf("%s INFO line %d\n", time.Now().Add(p.ahead).Format(p.layout), len(p.written)))
		p.written = append(p.written, time.Now())
		time.Sleep(pause)
	}
}

// misplaced returns the numbers of the lines that are not stored at the time at which they were written.
func (p *program) misplaced() (numbers []int) {
	require.Len(p, p.lines(), len(p.written))
	for n, at := range p.written {
		for e := range p.entries {
			if strings.HasSuffix(e.line, fmt.Sprint(" ", n)) && time.Unix(0, e.time).Sub(at).Abs() > time.Minute {
				numbers = append(numbers, n)
			}
		}
	}
	return numbers
}

func TestFollowAdoptsTheZoneOfNewLines(t *testing.T) {
	for _, c := range []struct{ ahead, pause time.Duration }{
		{-time.Hour, 2 * time.Second},
		{-5*time.Hour - 45*time.Minute, time.Second},
		{2*time.Hour + 20*time.Second, 2 * time.Second},
		{-time.Hour, 11 * time.Minute}, // The file is closed between its lines.
	} {
		asService(t, func(s *service) {
			p := newProgram(s, c.ahead)
			stop := s.start(noZone, s.logs)
			p.log(4, c.pause)
			time.Sleep(5 * time.Second)
			_ = stop()
			require.Equal(s, []int{0, 1}, p.misplaced(), c)
			require.Contains(s, s.notes.String(), "a.log: new times read as UTC")
		})
	}
}

func TestFollowKeepsAnAdoptedZone(t *testing.T) {
	asService(t, func(s *service) {
		p := newProgram(s, -time.Hour)
		path := filepath.Join(s.logs, p.file)
		stop := s.start(noZone, s.logs)
		p.log(4, 3*time.Second)

		// An edit makes it read the file again, which must give each line the time that it has got before.
		text, err := os.ReadFile(path)
		require.NoError(s, err)
		require.NoError(s, os.Remove(path))
		time.Sleep(time.Minute)
		s.write(p.file, string(text))
		time.Sleep(10 * time.Second)

		require.NoError(s, os.Rename(path, path+".1"))
		p.log(1, 10*time.Second)
		_ = stop()
		p.log(1, time.Hour)
		stop = s.start(noZone, s.logs)
		p.file = "a-2000-01-02.log"
		p.log(1, 10*time.Second)

		p.file, p.ahead = "a.log", 0 // The program has been mended.
		p.log(2, 3*time.Second)
		_ = stop()
		require.Equal(s, []int{0, 1}, p.misplaced())
	})
}

func TestFollowLeavesOldLinesOld(t *testing.T) {
	live := func(p *program) { p.log(5, 2*time.Second) }
	for name, c := range map[string]struct {
		flag  string
		write func(p *program)
	}{
		"a stated zone": {"-timezone=Local", live},
		"a named zone":  {noZone, func(p *program) { p.layout = time.RFC3339; live(p) }},
		"late lines":    {noZone, func(p *program) { p.ahead = -37 * time.Minute; live(p) }},
		"a day late":    {noZone, func(p *program) { p.ahead = -24 * time.Hour; live(p) }},
		"one write":     {noZone, func(p *program) { p.log(20, 0) }},
		"a slow copy": {noZone, func(p *program) {
			for p.ahead = -65 * time.Minute; p.ahead < -55*time.Minute; p.ahead += 15 * time.Second {
				p.log(1, time.Second)
			}
		}},
	} {
		asService(t, func(s *service) {
			p := newProgram(s, -time.Hour)
			p.log(5, 0)
			stop := s.start(c.flag, s.logs)
			time.Sleep(5 * time.Second)
			c.write(p)
			time.Sleep(5 * time.Second)
			_ = stop()
			require.Len(s, p.misplaced(), len(p.written), name)
		})
	}
}

func TestFollowLearnsNoZoneFromAnOutage(t *testing.T) {
	asService(t, func(s *service) {
		p := newProgram(s, 0)
		stop := s.start(noZone, "-batch-lines=1", s.logs)
		s.failWith(http.StatusServiceUnavailable)
		p.log(10, 2*time.Second)
		time.Sleep(15*time.Minute - 20*time.Second)
		s.answerWith(nil)
		p.log(10, logfile.PollInterval)
		time.Sleep(5 * time.Minute) // The pause before the next attempt is random.
		_ = stop()
		require.Empty(s, p.misplaced())
		require.NotContains(s, s.notes.String(), "new times")
	})
}

func TestFormatOfPositionsWithLabelAndZone(t *testing.T) {
	golden, err := os.ReadFile("testdata/positions-zone.json")
	require.NoError(t, err)
	p, err := parsePositions(golden)
	require.NoError(t, err)
	require.Equal(t, hostLabel, p.MachineLabel)
	require.EqualValues(t, -3600, p.Files[0].Zone.Offset)
	written, err := p.line()
	require.NoError(t, err)
	require.JSONEq(t, string(golden), string(written))
}

func TestTheZoneOfOneSenderMovesNoLineOfAnother(t *testing.T) {
	for _, c := range []struct {
		taught, other string
		ahead         time.Duration
	}{
		{"10.0.0.1.log", "10.0.0.2.log", 2 * time.Hour},
		{"2000-01-01-10.0.0.1.log", "2000-01-01-10.0.0.2.log", 2 * time.Hour},
		{"all.log", "all.log", -time.Hour},
	} {
		asService(t, func(s *service) {
			p := newProgram(s, c.ahead)
			p.file = c.taught
			s.write(c.taught, "")
			stop := s.start(noZone, s.logs)
			p.log(5, 3*time.Second)
			_ = stop()
			time.Sleep(3 * time.Hour)
			p.file, p.ahead = c.other, 0
			p.log(2, time.Minute)
			require.NoError(s, os.Chtimes(filepath.Join(s.logs, c.other), time.Now(), time.Now()))
			_ = s.runFor(10*time.Second, noZone, s.logs)
			require.Subset(s, []int{0, 1, 2}, p.misplaced(), "only the lines that teach the zone: %v", c)
		})
	}
}
