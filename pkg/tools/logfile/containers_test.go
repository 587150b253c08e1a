package logfile

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestFollowLastWordsOfAContainer(t *testing.T) {
	const (
		at     = "2025-03-14T08:15:01.000000001Z"
		pod    = "pods/shop_api-1_0a1b/api/"
		cri    = at + " stdout F up\n" + at + " stderr P fatal\n"
		docker = `{"log":"up\n","stream":"stdout","time":"` + at + `"}` + "\n" +
			`{"log":"fatal","stream":"stderr","time":"` + at + `"}` + "\n"
	)
	id := strings.Repeat("a", 64)
	dockerLog := id + "/" + id + dockerLogSuffix
	for name, c := range map[string]struct {
		log  string
		text string
		end  func(*site)
	}{
		"next run":     {pod + "9.log", cri, func(s *site) { s.write(pod+"10.log", "") }},
		"no line feed": {pod + "0.log", strings.TrimSpace(cri), func(s *site) { s.write(pod+"1.log", "") }},
		"no next run":  {pod + "0.log", cri, func(s *site) { s.run(15 * time.Second) }},
		"stopped by Docker": {dockerLog, docker, func(s *site) {
			s.write(id+"/"+dockerConfig, `{"State":{"Running":false}}`)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(s *site) {
				s.write(c.log, c.text)
				s.expect("up")
				c.end(s)
				s.expect("fatal")
				s.restart()
				s.run(30 * time.Second)
				s.expect()
			}, ".")
		})
	}
}

func TestFollowNamesContainersWithOtherDrivers(t *testing.T) {
	shop, billing := strings.Repeat("a", 64), strings.Repeat("b", 64)
	for name, path := range map[string]string{
		"directory":  "containers",
		"any levels": "containers/**/*.log",
		"JSON logs":  "containers/*/*-json.log",
		"its file":   "containers/" + billing + "/local-logs/container.log",
	} {
		t.Run(name, func(t *testing.T) {
			onSite(t, func(s *site) {
				s.write("containers/"+shop+"/"+shop+dockerLogSuffix, "")
				s.write("containers/"+billing+"/"+dockerConfig, `{"Name":"/billing"}`)
				s.write("containers/"+billing+"/hostconfig.json", `{"LogConfig":{"Type":"local"}}`)
				s.write("containers/"+billing+"/local-logs/container.log", "\x00\x00\x00\x04paid")
				s.expect()
				require.Len(s, s.problems, 1)
				require.Regexp(s, `container billing.*"local".*json-file`, s.problems[0])
			}, path)
		})
	}
}

// Docker appends to the same file after a restart, so the file is neither idle nor at its end.
func TestFollowLastWordsBeforeABusyRun(t *testing.T) {
	const text = `{"log":"fatal","stream":"stderr","time":"2025-03-14T08:15:01Z"}
{"log":"up\n","stream":"stdout","time":"2025-03-14T08:16:01Z"}
{"log":"busy\n","stream":"stdout","time":"2025-03-14T08:16:02Z"}
`
	onSite(t, func(s *site) {
		s.write("a.log", text)
		s.expect("up", "fatal", "busy")
		s.restart()
		s.expect()

		// Release 0.6 had sent the later lines, and still waited for the rest of the first one.
		s.follower.files[0].Offset, s.follower.files[0].Drained = 0, false
		s.restart()
		s.expect("fatal")
		s.restart()
		s.expect()
	}, "a.log")
}
