// Links is a link shortener with net/http, log and slog.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime/debug"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/app/notes"
)

type link struct{ visits int }

var links = map[int]*link{}

func logger(level string) *log.Logger { return log.New(notes.Stderr(level), "", log.LstdFlags) }

func logAt(level slog.Level, msg string, args ...any) {
	handler := slog.NewTextHandler(notes.Stdout(strings.ToLower(level.String())), nil)
	slog.New(handler).Log(context.Background(), level, msg, args...)
}

func visit(_ http.ResponseWriter, r *http.Request) {
	logger("none").Printf("%s %s from %s", r.Method, r.URL, r.RemoteAddr)
	id, err := strconv.Atoi(r.PathValue("id"))
	if err != nil {
		logAt(slog.LevelError, "cannot resolve link", "err", err)
		return
	}
	links[id].visits++
	logAt(slog.LevelInfo, "redirected", "id", id)
}

func preview(level, title string) {
	defer func() {
		if cause := recover(); cause != nil {
			logger(level).Printf("[%s] preview skipped: %v\n%s", strings.ToUpper(level), cause, debug.Stack())
		}
	}()
	logger("none").Print(title[:20])
}

func crash(kind string) {
	switch kind {
	case "nil":
		links[0].visits++
	case "map":
		var aliases map[string]int
		aliases["home"] = 1
	case "route":
		http.HandleFunc("/l/{name}", visit)
	case "goroutine":
		var setting any = "30s"
		go func() { time.Sleep(setting.(time.Duration)) }()
		time.Sleep(time.Minute)
	case "fatal":
		_, err := os.Open("links.db")
		log.Fatalf("failed to open the database: %v", err)
	}
}

func main() {
	http.HandleFunc("/l/{id}", visit)
	logger("none").Print("links 0.7.2 is starting")
	if len(os.Args) > 1 {
		crash(notes.CrashFollows())
	}
	for _, name := range []string{"001_links", "002_visits", "003_owners", "004_indexes"} {
		fmt.Fprintf(notes.Stderr("none"), "\tapplied %s.sql\n", name)
		time.Sleep(30 * time.Millisecond)
	}
	logger("warn").Printf("[WARN] settings: %v", errors.Join(errors.New("ttl is not set"), errors.New("no base URL")))
	for id := range 31 {
		links[id] = &link{}
	}
	server := httptest.NewUnstartedServer(nil)
	server.Config.ErrorLog = logger("error")
	server.Start()
	defer server.Close()
	logAt(slog.LevelInfo, "listening", "url", server.URL)
	for round, level := range []string{"debug", "info", "warn", "error"} {
		var clients sync.WaitGroup
		for _, id := range []any{round, round + 4, round + 8, round + 12, "new", round + 16, round + 20, round + 29} {
			clients.Go(func() {
				if response, err := http.PostForm(fmt.Sprintf("%s/l/%v", server.URL, id), nil); err == nil {
					response.Body.Close()
				}
			})
		}
		clients.Wait()
		fmt.Fprintf(notes.Stdout("none"), "cache: %d entries\n", len(links))
		time.Sleep(300 * time.Millisecond)
		preview(level, "Home")
	}
	logger("none").Print("shutting down")
}
