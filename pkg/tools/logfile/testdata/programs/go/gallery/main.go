// Gallery serves pictures with chi, logrus and errors that carry a stack.
package main

import (
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"text/template"
	"time"

	"github.com/go-chi/chi/v5"
	"github.com/go-chi/chi/v5/middleware"
	"github.com/pkg/errors"
	"github.com/sirupsen/logrus"

	"example.com/app/notes"
)

func logger(level string) *logrus.Logger {
	l := logrus.New()
	l.SetOutput(notes.Stderr(level))
	l.SetLevel(logrus.DebugLevel)
	if os.Getenv("LOG_FORMAT") == "json" {
		l.SetFormatter(&logrus.JSONFormatter{DisableTimestamp: true})
	}
	return l
}

func load(name string) error {
	_, err := os.Stat(name)
	return errors.Wrap(err, "cannot load picture")
}

func picture(w http.ResponseWriter, r *http.Request) {
	switch id := chi.URLParam(r, "id"); id {
	case "3":
		logger("debug").WithError(load("cache/3.jpg")).Debug("not cached")
	case "6":
		logger("warn").Warnf("using a placeholder: %+v", load("6.jpg"))
	case "9", "10":
		logger("error").WithError(load(id + ".jpg")).Error("request failed")
		w.WriteHeader(http.StatusInternalServerError)
	case "14":
		log.New(notes.Stderr("error"), "ERROR: ", log.LstdFlags|log.Lshortfile).Printf("%+v", load("14.jpg"))
	default:
		logger("info").WithField("id", id).Info("resizing")
		fmt.Fprintf(notes.Stderr("none"), "  %s.jpg -> 640x480\n", id)
	}
}

func crash(kind string, router chi.Router) {
	switch kind {
	case "template":
		template.Must(template.New("album").Parse("{{range .Pictures}}"))
	case "middleware":
		router.Use(middleware.NoCache)
	case "divide":
		var columns []int
		var workers sync.WaitGroup
		workers.Go(func() { columns[0] = 1280 / len(columns) })
		time.Sleep(time.Minute)
	case "counter":
		new(sync.WaitGroup).Done()
	}
}

func main() {
	router := chi.NewRouter()
	requests := log.New(notes.Stdout("none"), "", log.LstdFlags)
	router.Use(middleware.RequestLogger(&middleware.DefaultLogFormatter{Logger: requests}))
	router.Get("/pictures/{id}", picture)
	fmt.Fprint(notes.Stdout("none"), "Gallery\n  version: 1.1.0\n  storage: local\n")
	logger("info").Info("routes are ready")
	if len(os.Args) > 1 {
		crash(notes.CrashFollows(), router)
	}
	log.New(notes.Stderr("info"), "INFO: ", log.LstdFlags).Printf("no watermark: %+v", load("watermark.png"))
	server := httptest.NewServer(router)
	defer server.Close()
	for id := range 20 {
		if response, err := http.Get(fmt.Sprintf("%s/pictures/%d", server.URL, id)); err == nil {
			response.Body.Close()
		}
		if id%5 == 4 {
			time.Sleep(350 * time.Millisecond)
		}
	}
}
