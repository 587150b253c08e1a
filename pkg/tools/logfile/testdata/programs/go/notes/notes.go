// Package notes notes each event of a program for the recorder.
package notes

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"
)

var mu sync.Mutex // Keeps the notes in the order of the output.

var file = sync.OnceValue(func() *os.File {
	f, err := os.Create(os.Getenv("NOTES"))
	if err != nil {
		panic(err)
	}
	return f
})

// Writer notes each write to its stream as one event.
type Writer struct {
	Stream *os.File
	Level  string
}

func (w Writer) Write(text []byte) (int, error) {
	mu.Lock()
	defer mu.Unlock()
	fmt.Fprintf(file(), "%s\t%s\twhole\t%s\x00", filepath.Base(w.Stream.Name()), w.Level, text)
	return w.Stream.Write(text)
}

// Stdout returns a writer for events of a level.
func Stdout(level string) Writer { return Writer{os.Stdout, level} }

// Stderr returns a writer for events of a level.
func Stderr(level string) Writer { return Writer{os.Stderr, level} }

// CrashFollows returns the name of the crash that the command line asks for.
func CrashFollows() string {
	if len(os.Args) > 2 {
		time.Sleep(600 * time.Millisecond)
	}
	fmt.Fprint(file(), "stderr\tcrash\tstart\t\x00")
	return os.Args[1]
}
