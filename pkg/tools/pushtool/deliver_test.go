package pushtool

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/internal/testseed"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/client"
	"logstore/pkg/tools/logfile"
)

// limitStreams refuses each request with a stream that has a word in its labels.
func limitStreams(word string) func([]wire.PushStream) (bool, error) {
	return func(streams []wire.PushStream) (bool, error) {
		refused := 0
		for _, stream := range streams {
			if strings.Contains(stream.Labels, word) {
				refused++
			}
		}
		if refused == 0 {
			return true, nil
		}
		message := fmt.Sprint(refused, " errors like: maximum active stream limit exceeded")
		return false, &client.StatusError{Status: http.StatusTooManyRequests, Message: message}
	}
}

func TestRefusedStreamsWaitInTheirFiles(t *testing.T) {
	asService(t, func(s *service) {
		path := filepath.Join(s.home, "positions")
		requests := 0
		s.answerWith(func(streams []wire.PushStream) (bool, error) {
			requests++
			return limitStreams("surplus")(streams)
		})
		for i := range 20 {
			s.write(fmt.Sprintf("surplus-%d.log", i), strings.Repeat("waits\n", 200))
		}
		s.write("z.log", "goes on\n")
		args := []string{"-positions", path, "-batch-lines=100", s.logs}
		_ = s.runFor(time.Minute, args...)
		require.Equal(s, []string{"goes on"}, s.lines())
		require.Contains(s, s.notes.String(), "stream limit")
		require.Less(s, requests, 100, "refused streams are tried again together")

		saved, err := (&positionsFile{path: path}).load()
		require.NoError(s, err)
		waiting := 0
		for _, p := range saved.Unacknowledged {
			waiting += len(p.Entries)
		}
		require.LessOrEqual(s, waiting, 100+20, "one batch, and one line for each further stream")

		s.answerWith(nil)
		_ = s.runFor(time.Minute, args...)
		require.Len(s, s.lines(), 20*200+1)
	})
}

func TestFollowHalvesLargeRequests(t *testing.T) {
	asService(t, func(s *service) {
		s.answerWith(func(streams []wire.PushStream) (bool, error) {
			if lines, _ := size(streams); lines > 3 {
				return false, &client.StatusError{Status: http.StatusRequestEntityTooLarge}
			}
			return true, nil
		})
		s.write("a.log", strings.Repeat("a\n", 20))
		s.write("b.log", strings.Repeat("b\n", 20))
		_ = s.runFor(5*time.Second, s.logs)
		require.Len(s, s.lines(), 40)
	})
}

func TestNewLineWithoutATimeHasTheTimeOfReading(t *testing.T) {
	asService(t, func(s *service) {
		old := time.Now().Add(-48 * time.Hour)
		s.write("a.log", old.Format(time.RFC3339)+" INFO tick\npanic: old\n")
		s.write("b.log", `{"time":"`+old.Format(time.RFC3339)+`"}`+"\n")
		stop := s.start(s.logs)
		time.Sleep(time.Minute)
		s.write("a.log", "panic: new\n")
		time.Sleep(5 * time.Second)
		_ = stop()
		s.write("b.log", `{"msg":"new"}`+"\n")
		_ = s.runFor(5*time.Second, s.logs)

		require.Len(s, s.entries, 5)
		for e := range s.entries {
			require.Equal(s, strings.Contains(e.line, "new"), time.Since(time.Unix(0, e.time)) < time.Minute, e.line)
		}
	})
}

// Three logs share a stream. Their lines are equal and out of order, and rotations fall between lines of one second.
func TestReadingAgainGivesTheSameEntries(t *testing.T) {
	for _, pattern := range []string{".", "*.log"} {
		rnd := rand.New(rand.NewPCG(testseed.Of(t), 0))
		asService(t, func(s *service) {
			args := []string{"-label=app=a", filepath.Join(s.logs, pattern)}
			for round := range 20 {
				name := fmt.Sprintf("%c.log", 'c'-rnd.IntN(3))
				text := fmt.Sprintf("2025-03-14 08:15:%02d round %d\n", 20+round/4, round)
				for range 29 {
					text += fmt.Sprintf("2025-03-14 08:15:%02d %d\n", 20+round/4-rnd.IntN(2)*rnd.IntN(15), rnd.IntN(2))
				}
				s.write(name, text)
				if round%6 == 5 {
					path := filepath.Join(s.logs, name)
					require.NoError(s, os.Rename(path, fmt.Sprint(path, ".", 99-round)))
					s.write(name, "")
				}
				_ = s.runFor(10*time.Second, args...)
			}
			require.Equal(s, 20*30, len(s.entries))
			_ = s.runFor(time.Minute, append([]string{"-restart"}, args...)...)
			require.Equal(s, 20*30, len(s.entries), "after a loss of the positions")
		})
	}
}

func TestLanesOfManyLogsLoseNoLine(t *testing.T) {
	place := func(order []int) []int64 {
		var l lanes
		times := map[int64]bool{}
		for _, i := range order {
			e := logfile.FollowedEntry{Log: fmt.Sprint(i / 2), Tie: int64(i % 2), First: 1e18}
			e.Time = e.First
			times[l.place(&e)] = true
		}
		return slices.Sorted(maps.Keys(times))
	}
	times := place(rand.Perm(10_000))
	require.Len(t, times, 10_000)
	require.Equal(t, times, place(rand.Perm(10_000)))
}

func TestPositionsGrowWithTheChanges(t *testing.T) {
	asService(t, func(s *service) {
		for i := range 100 {
			s.write(fmt.Sprintf("quiet-%d.log", i), "quiet\n")
		}
		path := filepath.Join(s.home, "positions")
		read := func() string {
			time.Sleep(5 * time.Second)
			text, err := os.ReadFile(path)
			require.NoError(s, err)
			return string(text)
		}
		stop := s.start("-positions", path, s.logs)
		before := read()
		require.Equal(s, before, read())
		s.write("quiet-7.log", "one more\n")
		added, appended := strings.CutPrefix(read(), before)
		require.True(s, appended)
		require.Less(s, len(added), 3000)
		_ = stop()
		require.Regexp(s, `^\{"version":1,.*\n$`, read())
	})
}

// The fixture was saved by a command that was killed before the store had answered its second request.
func TestPositionsOfVersion2(t *testing.T) {
	text, err := os.ReadFile("testdata/positions-v2.jsonl")
	require.NoError(t, err)
	for end := slices.Index(text, '\n'); end < len(text); end++ {
		_, err := parsePositions(text[:end])
		require.NoError(t, err, "a crash may cut the file after %d bytes", end)
	}
	_, err = parsePositions([]byte(strings.Replace(string(text), "\n", "\ndamage", 1)))
	require.ErrorIs(t, err, errNoPositions)

	asService(t, func(s *service) {
		const at = "2025-03-14T08:15:01.000000000Z stdout F "
		s.write("a.log", at+"one\n"+at+"two\n"+at+"two\n")
		s.write("positions", strings.ReplaceAll(string(text), `"/srv/logs`, `"`+s.logs))
		_ = s.runFor(5*time.Second, "-label=app=a", "-positions", filepath.Join(s.logs, "positions"),
			filepath.Join(s.logs, "a.log"))
		require.Equal(s, []string{"two", "two"}, s.lines())
	})
}

func TestLabelsOfDocker(t *testing.T) {
	asService(t, func(s *service) {
		id := strings.Repeat("0f", 32)
		log := filepath.Join(id, id+"-json.log")
		require.NoError(s, os.Mkdir(filepath.Join(s.logs, id), 0o700))
		s.write(log+".1", `{"log":"up\n","stream":"stdout","time":"2025-03-14T08:15:01Z"}`+"\n")
		s.write(id+"/config.v2.json", `{"Name":"/shop-web-1","Config":{"Env":["PASSWORD=x"],"Image":"shop:1",`+
			`"Labels":{"com.docker.compose.service":"web"}}}`+"\n")
		_ = s.runFor(5*time.Second, "-host=one", s.logs)

		labels := `{compose_service="web", container="shop-web-1", filename="` + filepath.Join(s.logs, log) +
			`", host="one", image="shop:1", service_name="web"}`
		require.Equal(s, map[storedEntry]bool{{labels, 1741940101e9, "up"}: true}, s.entries)
	})
}

func TestFollowOmitsMetadataThatTheStoreRefuses(t *testing.T) {
	asService(t, func(s *service) {
		refusals := 0
		s.answerWith(func(streams []wire.PushStream) (bool, error) {
			for _, stream := range streams {
				if len(stream.Entries[0].Metadata) > 0 {
					refusals++
					return false, &client.StatusError{
						Status:  http.StatusBadRequest,
						Message: "stream '{}' includes structured metadata, but this feature is disallowed.",
					}
				}
			}
			return true, nil
		})
		const head = "2025-03-14T08:15:01.000000001Z "
		s.write("a.log", head+"stdout F same\n"+head+"stderr F same\n")
		stop := s.start(s.logs)
		time.Sleep(5 * time.Second)
		s.write("a.log", head+"stdout F later\n")
		time.Sleep(5 * time.Second)
		_ = stop()
		require.Equal(s, []string{"later", "same", "same"}, s.lines())
		require.Equal(s, 1, refusals)
		require.Equal(s, 1, strings.Count(s.notes.String(), "allow_structured_metadata"))
	})
}
