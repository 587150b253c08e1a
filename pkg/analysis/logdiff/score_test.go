package logdiff

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// services returns the services in the order of their first rows.
func (s *scene) services() (out []string) {
	s.t.Helper()
	for _, r := range s.rows() {
		if !slices.Contains(out, r.Service) {
			out = append(out, r.Service)
		}
	}
	return out
}

// shop has a web server that fails with a message in the time to explain, and a service that loses a pattern.
func shop(t *testing.T, failure string) *scene {
	s := newScene(t)
	s.every("web", 3, 0, 2*half, served)
	s.every("web", 4, 0, half, "level=info msg=rendered")
	s.every("web", 4, half+1, 2*half, failure)
	s.every("rates", 6, 0, 2*half, "level=info msg=listed")
	s.every("rates", 2, 0, half, "level=info msg=converted")
	return s
}

func TestSilentServiceExplainsTheErrorsOfItsCaller(t *testing.T) {
	s := shop(t, "level=error msg=failed")
	s.every("cart", 6, 0, half, "level=info msg=read")
	require.Equal(t, []string{"cart", "web", "rates"}, s.services())
}

func TestErrorsPointToTheServiceThatTheyName(t *testing.T) {
	for _, name := range []string{"cart", "CartService", "http://cart-service:8080", "carts"} {
		s := shop(t, fmt.Sprintf(`level=error msg="call failed" target=%s`, name))
		s.every("cart-service", 100, 0, half, "level=info msg=read")
		s.every("mail", 2, 0, half, "level=info msg=sent") // It is idle, because nobody orders.
		require.Equal(t, "cart-service", s.services()[0], name)
	}
}

func TestBlameFollowsAChainOfCalls(t *testing.T) {
	s := shop(t, `level=error msg="checkout is unavailable"`)
	s.every("checkout", 3, 0, 2*half, served)
	s.every("checkout", 4, half, 2*half, `level=error msg="no answer from payment"`)
	s.every("payment", 3, 0, 2*half, served)
	s.every("payment", 100, half+50, 2*half, `level=error msg="disk is full"`)
	require.Equal(t, "payment", s.services()[0])
}

func TestExceptionIsNotBlamedOnAnIdleService(t *testing.T) {
	f := func(source, exception, want string) {
		t.Helper()
		const trace = "ERROR failed\nTraceback (most recent call last):\n  File \"a.py\", line 1\n"
		s := shop(t, trace+source+"\n"+exception)
		s.every("mail", 6, 0, half, "level=info msg=sent")
		require.Equal(t, want, s.services()[0])
	}
	f("    send(order)", "KeyError: 'zip'", "web")
	f("    send(order, timeout=timeout, retry=retry)", "KeyError: 'zip'", "web")
	f("    send(order, read_timeout=self.timeout)", "KeyError: 'zip'", "web")
	f("    send(order, timeout=timeout)", "OSError: timeout after 5s", "mail")
}

func TestSmallSilentService(t *testing.T) {
	f := func(failure string, bursts []float64, want ...string) {
		t.Helper()
		s := newScene(t)
		s.every("web", 2, 0, 2*half, served)
		if failure != "" {
			s.every("web", 170, half, 2*half, failure)
		}
		for _, at := range bursts {
			s.every("checkout", 0.3, at, at+0.8, "level=info msg=ordered")
		}
		require.Equal(t, want, s.services())
	}
	seven, three := []float64{50, 70, 90, 110, 660, 680, 930}, []float64{200, 700, 900}
	f("", seven, "checkout")
	f("level=error msg=failed", seven, "checkout", "web")
	f("", three, "checkout")
	f("", []float64{20})
	f(`level=error msg="dial 10.0.0.7: connection refused"`, three, "checkout", "web")
	f(`level=error msg="checkout did not answer"`, []float64{20}, "checkout", "web")
	f("level=error msg=failed", []float64{20}, "web", "checkout")
}

func TestServiceWithOneBurstOfManyLinesMayBeDown(t *testing.T) {
	s := newScene(t)
	s.every("web", 2, 0, 2*half, served)
	s.every("search", 0.1, 1100, 1102, "level=info msg=indexed")
	require.Equal(t, []string{"search"}, s.services())
}

func TestServiceThatIsDownComesBeforeOneThatLacksRequests(t *testing.T) {
	s := newScene(t)
	s.every("web", 2, 0, 2*half, served)
	s.every("catalogue", 1, 0, half, "level=info msg=listed")
	s.every("rates", 2, 0, half, "level=info msg=converted")
	s.every("rates", 4, 0, half, "level=info msg=loaded")
	s.every("rates", 40, half, 2*half, "level=info msg=loaded")
	require.Equal(t, []string{"catalogue", "rates"}, s.services())
}

func TestServiceThatFailsToStart(t *testing.T) {
	for _, step := range []float64{5, 200} {
		s := shop(t, `level=error msg="dial 10.0.0.7: connection refused"`)
		s.every("cart", 6, 0, half, "level=info msg=read")
		s.every("cart", step, half, 2*half, `level=info msg="listening on :80"`)
		require.Equal(t, "cart", s.services()[0], step)
	}
}

func TestServiceThatWasDownForAWhile(t *testing.T) {
	s := newScene(t)
	s.every("web", 2, 0, 2*half, served)
	s.every("web", 2, 1400, 1800, "level=error msg=failed")
	s.every("cart", 5, 0, 1400, "level=info msg=read")
	s.every("cart", 5, 1800, 2*half, "level=info msg=read")
	r := s.requireRows("cart silent service_name=cart", "web new =failed")[0]
	require.Equal(t, []string{nanos(1400), nanos(1800)}, []string{r.Since, r.Until})
}

func TestHarmlessChangesComeAfterManyErrors(t *testing.T) {
	for name, harmless := range map[string]func(*scene){
		"one warning":   func(s *scene) { s.put("images", 1210, "level=warn msg=deprecated") },
		"one error":     func(s *scene) { s.put("images", 1210, "level=error msg=aborted") },
		"many warnings": func(s *scene) { s.every("images", 4, half, 2*half, "level=warn msg=deprecated") },
		"debug lines":   func(s *scene) { s.every("images", 1, half, 2*half, "level=info msg=cached") },
		"a job before":  func(s *scene) { s.every("batch", 0.1, 100, 130, rotated) },
	} {
		s := newScene(t)
		s.every("images", 4, 0, 2*half, served)
		s.every("volumes", 4, 0, 2*half, served)
		s.every("volumes", 2, 2000, 2160, `level=error msg="failed to attach"`)
		harmless(s)
		require.Equal(t, "volumes", s.services()[0], name)
	}
}

func TestEarlierErrorsExplainLaterOnes(t *testing.T) {
	s := newScene(t)
	for i, name := range []string{"store", "api"} {
		s.every(name, 4, 0, 2*half, served)
		s.every(name, float64(20-10*i), float64(1500+i), 2*half, "level=error msg=lost"+name)
	}
	require.Equal(t, []string{"store", "api"}, s.services())
}

func TestServicesTakeTurns(t *testing.T) {
	s := shop(t, "level=error msg=failed")
	s.requireRows("web new =failed", "rates gone =converted", "web gone =rendered")
}

func TestAllDataEnd(t *testing.T) {
	for _, until := range []float64{half, 1700} {
		s := newScene(t)
		for i := range 4 {
			s.every(fmt.Sprint("web", i), float64(1+3*i), 0, until, served)
			s.every(fmt.Sprint("web", i), 9, 0, until, rotated)
		}
		s.requireRows(" silent =")
		if until > half { // What happened before the end still has its row.
			s.every("web1", 5, 1500, until, "level=error msg=failed")
			s.requireRows(" silent =", "web1 new =failed")
		}
	}
}

func TestValuesThatTakeTurnsAreNoChange(t *testing.T) {
	f := func(before, after string, want ...string) {
		t.Helper()
		s := newScene(t)
		s.every("dhcp", 4, 0, 2*half, served)
		s.each("dhcp", 50, 0, 2*half, func(now bool) string { return rotated + " " + pick(now, before, after) })
		s.requireRows(want...)
	}
	f("network=0b6f3c1e-52aa-4c0d-9d11-3f2a7e8c9b01", "network=7d94e2b0-18c3-4f6e-a2b7-c05d1e6f4a22")
	f("job_id=17", "job_id=18")
	f("file=dump-20260313.gz", "file=dump-20260314.gz")
	f("session=a7Xk2q", "session=9fB3zz")
	f("free=134GB", "free=135GB")
	f("free=134GB", "free=2GB", "dhcp lower free=")
	f("replica=pg-1", "replica=pg-2", "dhcp new replica=pg-2")
	f("commit=0b6f3c1e", "commit=7d94e2b0", "dhcp new commit=7d94e2b0")
}

func TestRareLinesOfSeveralServicesAreOneRow(t *testing.T) {
	s := newScene(t)
	for i, name := range []string{"api", "auth", "mail"} {
		s.every(name, 4, 0, 2*half, served)
		s.put(name, float64(1300+300*i), "level=warn msg=old"+name)
	}
	require.Equal(t, 2, s.requireRows("api new =oldapi")[0].AlsoCount)
}

// The times of an access log have whole seconds, so its errors seem to come first.
func TestProxyComesAfterTheServiceBehindIt(t *testing.T) {
	const format = `10.0.0.1 - - [14/Mar/2026:08:00:00 +0000] "GET /a HTTP/1.1" %d 512`
	f := func(status int, want string, backend func(s *scene)) {
		t.Helper()
		s := newScene(t)
		s.every("edge", 2, 0, 2*half, fmt.Sprintf(format, 200))
		s.every("edge", 4, half, 2*half, fmt.Sprintf(format, status))
		backend(s)
		require.Equal(t, []string{want, "edge"}, s.services())
	}
	f(500, "pay", func(s *scene) {
		s.every("pay", 2, 0, 2*half, served)
		s.every("pay", 4, half+0.5, 2*half, "level=error msg=failed")
	})
	f(502, "pay", func(s *scene) { s.every("pay", 300, 0, half, served) })
}

func TestStackTraceThatIsWrittenLineByLineIsOneRow(t *testing.T) {
	s := newScene(t)
	s.every("api", 4, 0, 2*half, served)
	for i, line := range []string{
		"Traceback (most recent call last):", `  File "/a/b.py", line 7, in run`, "    return execute(task)",
		`  File "/a/c.py", line 12, in run`, "    if specs[name]:", "KeyError: 'qos'",
	} {
		s.every("api", 100, 1500+float64(i)/1000, 2*half, "2026-03-14 08:00:00.000 17 ERROR api.tasks "+line)
	}
	s.every("api", 100, 1501, 2*half, "level=error msg=unrelated")
	rows := s.rows()
	require.Len(t, rows, 2)
	require.Contains(t, rows[0].Value, "KeyError")
	require.Equal(t, 4, rows[0].AlsoCount)
}

func TestEmergencyOfSyslogIsAnError(t *testing.T) {
	s := newScene(t)
	s.every("images", 4, 0, 2*half, served)
	s.every("images", 20, half, 2*half, "level=warn msg=deprecated")
	s.every("kernel", 4, 0, 2*half, served)
	s.every("kernel", 20, half, 2*half, "level=emerg msg=overheated")
	require.Equal(t, "kernel", s.services()[0])
}
