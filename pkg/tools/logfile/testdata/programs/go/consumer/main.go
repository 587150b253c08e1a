// Consumer reads a queue, and logs with the development or the production settings of zap.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"example.com/app/notes"
)

func newLogger() *zap.Logger {
	encoder, stackLevel := zapcore.NewConsoleEncoder(zap.NewDevelopmentEncoderConfig()), zap.WarnLevel
	if os.Getenv("LOG_FORMAT") == "json" {
		encoder, stackLevel = zapcore.NewJSONEncoder(zap.NewProductionEncoderConfig()), zap.ErrorLevel
	}
	var cores []zapcore.Core
	for level := zap.DebugLevel; level <= zap.ErrorLevel; level++ {
		only := zap.LevelEnablerFunc(func(l zapcore.Level) bool { return l == level })
		cores = append(cores, zapcore.NewCore(encoder, zapcore.AddSync(notes.Stderr(level.String())), only))
	}
	return zap.New(zapcore.NewTee(cores...), zap.AddCaller(), zap.AddStacktrace(stackLevel))
}

func handle(log *zap.Logger, offset int) {
	switch {
	case offset%13 == 0:
		log.Error("cannot store message", zap.Error(fmt.Errorf("insert: %w", os.ErrExist)))
	case offset%17 == 0:
		log.Warn("retrying", zap.Error(context.DeadlineExceeded))
		time.Sleep(400 * time.Millisecond)
	case offset%7 == 0:
		log.Debug("schema is not cached", zap.Error(os.ErrNotExist))
	default:
		log.Info("handled")
	}
}

func crash(kind string) {
	results := make(chan int)
	switch kind {
	case "deadlock":
		var workers sync.WaitGroup
		for worker := range 2 {
			workers.Go(func() { results <- worker })
		}
		workers.Wait()
	case "config":
		panic(errors.Join(errors.New("brokers must not be empty"), errors.New("group is required")))
	case "channel":
		close(results)
		results <- 1
	case "cleanup":
		var commit func()
		defer func() { commit() }()
		panic("partition was revoked")
	case "unlock":
		new(sync.Mutex).Unlock()
	}
}

func main() {
	log := newLogger()
	log.Info("joined the group", zap.String("topic", "orders"))
	if len(os.Args) > 1 {
		crash(notes.CrashFollows())
	}
	for partition := range 4 {
		fmt.Fprintf(notes.Stderr("none"), "  partition %d at offset 0\n", partition)
	}
	for offset := 1; offset <= 40; offset++ {
		handle(log.With(zap.Int("offset", offset)), offset)
		if offset%10 == 0 {
			fmt.Fprintf(notes.Stderr("info"), "level=info msg=committed offset=%d\n", offset)
			time.Sleep(100 * time.Millisecond)
		}
	}
	fmt.Fprintln(notes.Stderr("error"), "error: cannot leave the group:", context.Canceled)
}
