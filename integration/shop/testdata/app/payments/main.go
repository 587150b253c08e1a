// Payments charges cards, and logs with slog through the OpenTelemetry bridge.
package main

import (
	"context"
	"errors"
	"log"
	"log/slog"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"go.opentelemetry.io/contrib/bridges/otelslog"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/propagation"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	exporter, err := otlploghttp.New(ctx)
	if err != nil {
		log.Fatal(err)
	}
	provider := sdklog.NewLoggerProvider(sdklog.WithProcessor(sdklog.NewBatchProcessor(exporter)))
	s := &server{
		log:    otelslog.NewLogger("shop/payments", otelslog.WithLoggerProvider(provider), otelslog.WithSource(true)),
		tracer: sdktrace.NewTracerProvider().Tracer("shop/payments"),
	}
	go func() { log.Fatal(http.ListenAndServe("127.0.0.1:8083", s)) }()
	<-ctx.Done()
	if err := provider.Shutdown(context.Background()); err != nil {
		log.Fatal(err)
	}
}

type server struct {
	log    *slog.Logger
	tracer trace.Tracer
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	ctx, span := s.tracer.Start(ctx, r.Method+" "+r.URL.Path)
	defer span.End()

	start, order := time.Now(), r.FormValue("order")
	status, err := charge(order)
	// The bridge sends a time.Duration as nanoseconds, without a unit.
	logger := s.log.With("order.id", order, "duration", time.Since(start))
	if err != nil {
		logger.ErrorContext(ctx, "charge failed", "error", err)
	} else {
		logger.InfoContext(ctx, "card charged")
	}
	s.log.InfoContext(ctx, "request served",
		"http.request.method", r.Method,
		"url.path", r.URL.Path,
		"http.response.status_code", status,
		"http.server.request.duration", time.Since(start).Seconds())
	w.WriteHeader(status)
}

func charge(order string) (status int, err error) {
	n, err := strconv.Atoi(order)
	if err != nil {
		return http.StatusBadRequest, err
	}
	if os.Getenv("INCIDENT") == "pool" && n%3 > 0 {
		time.Sleep(640 * time.Millisecond)
		return http.StatusServiceUnavailable, errors.New("connection pool exhausted")
	}
	time.Sleep(time.Duration(40+n%80) * time.Millisecond)
	if n%11 == 0 {
		return http.StatusPaymentRequired, errors.New("card declined")
	}
	return http.StatusCreated, nil
}
