package api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploggrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlplog/otlploghttp"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/log"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/resource"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/emptypb"

	"logstore/integration/harness"
	"logstore/integration/harness/testservers"
	"logstore/pkg/auth"
)

// otlpClient is an SDK that compresses its requests, and does not retry them.
type otlpClient struct {
	transport string
	url       string
	token     string
	tenant    string
}

// export sends one record for each age, and returns what the exporter makes of the answer.
func (c otlpClient) export(t *testing.T, line string, ages ...time.Duration) error {
	headers := map[string]string{"Authorization": "Bearer " + c.token, "X-Scope-OrgID": c.tenant}
	heard := &listener{}
	var err error
	if c.transport == "grpc" {
		heard.Exporter, err = otlploggrpc.New(t.Context(), otlploggrpc.WithEndpointURL(c.url),
			otlploggrpc.WithHeaders(headers), otlploggrpc.WithCompressor("gzip"),
			otlploggrpc.WithRetry(otlploggrpc.RetryConfig{}))
	} else {
		heard.Exporter, err = otlploghttp.New(t.Context(), otlploghttp.WithEndpointURL(c.url+"/v1/logs"),
			otlploghttp.WithHeaders(headers), otlploghttp.WithCompression(otlploghttp.GzipCompression),
			otlploghttp.WithRetry(otlploghttp.RetryConfig{}))
	}
	require.NoError(t, err)

	provider := sdklog.NewLoggerProvider(
		sdklog.WithProcessor(sdklog.NewBatchProcessor(heard, sdklog.WithExportInterval(time.Hour))),
		sdklog.WithResource(resource.NewSchemaless(attribute.String("service.name", "shop"))))
	for _, age := range ages {
		var r log.Record
		r.SetTimestamp(time.Now().Add(-age))
		r.SetBody(attribute.StringValue(line))
		provider.Logger("checkout").Emit(t.Context(), r)
	}
	require.NoError(t, provider.Shutdown(t.Context()))
	return heard.err
}

// TestOTLPTransports checks that users, tenants, limits and ingest rules are the same over gRPC and over HTTP.
func TestOTLPTransports(t *testing.T) {
	t.Parallel()
	dir, token := t.TempDir(), auth.NewToken()
	password, err := auth.HashPassword([]byte("secret"), 4)
	require.NoError(t, err)
	harness.WriteFile(t, dir, "users.yaml", fmt.Sprintf(
		"users: [{name: sdk, password_hash: %q, token_hashes: [%q], tenants: [grpc, http], scopes: [read, write]}]",
		password, auth.HashToken([]byte(token))))
	harness.WriteFile(t, dir, "rules.yaml",
		`rules: [{name: mail, match: '{service_name="shop"}', action: mask, detect: [email]}]`)
	p := harness.NewProcess(t, dir, "-config.file="+harness.WriteFile(t, dir, "store.yaml", `
limits_config: {ingestion_rate_mb: 0.00001, ingestion_burst_size_mb: 0.1}
logstore: {auth: {file: users.yaml}, ingest_rules: {file: rules.yaml}}
`))
	p.Start()
	reader := &harness.Process{URL: strings.Replace(p.URL, "://", "://sdk:secret@", 1)}

	for _, transport := range []string{"grpc", "http"} {
		refused := func(err error, code codes.Code, text string) {
			t.Helper()
			require.ErrorContains(t, err, text, transport)
			if transport == "grpc" {
				require.Equal(t, code, status.Code(err))
			}
		}
		c := otlpClient{transport: transport, url: p.URL, token: token, tenant: transport}
		const year = 365 * 24 * time.Hour

		require.NoError(t, c.export(t, "größe for ann@example.com", 0))
		require.ErrorContains(t, c.export(t, "late", 0, year), "partial success")
		refused(c.export(t, "late", year), codes.InvalidArgument, "too old")
		require.Equal(t, 2, count(storedLines(t, reader, transport, `{service_name="shop"} != "ann@"`)))

		stranger, intruder := c, c
		stranger.token = auth.NewToken()
		intruder.tenant = "other"
		refused(stranger.export(t, "line", 0), codes.Unauthenticated, auth.ErrBadCredentials.Error())
		refused(intruder.export(t, "line", 0), codes.PermissionDenied, auth.ErrTenant.Error())

		long := strings.Repeat("x", 80_000)
		require.NoError(t, c.export(t, long, 0))
		throttled := c.export(t, long, 0)
		refused(throttled, codes.Unavailable, "rate limit")
		if transport == "grpc" {
			retry := status.Convert(throttled).Details()[0].(*errdetails.RetryInfo)
			require.Positive(t, retry.GetRetryDelay().AsDuration())
		}
	}
}

// TestOTLPRefusals sends what the store does not take, and to the port that does not take it.
func TestOTLPRefusals(t *testing.T) {
	t.Parallel()
	memberPort := fmt.Sprint(testservers.FreePort(t))
	p := harness.NewProcess(t, t.TempDir(), "-server.grpc-listen-port="+memberPort)
	p.Start()

	for _, traces := range []otlptrace.Client{
		otlptracegrpc.NewClient(otlptracegrpc.WithEndpointURL(p.URL)),
		otlptracehttp.NewClient(otlptracehttp.WithEndpointURL(p.URL + "/v1/traces")),
	} {
		require.NoError(t, traces.Start(t.Context()))
		err := traces.UploadTraces(t.Context(), []*tracepb.ResourceSpans{{}})
		require.ErrorContains(t, err, "only logs, not traces: set OTEL_TRACES_EXPORTER=none")
		require.NoError(t, traces.Stop(t.Context()))
	}

	misled := otlpClient{transport: "grpc", url: "http://127.0.0.1:" + memberPort}
	require.ErrorContains(t, misled.export(t, "line", 0), "to the HTTP port")

	plain := grpc.WithTransportCredentials(insecure.NewCredentials())
	conn, err := grpc.NewClient(fmt.Sprint("127.0.0.1:", p.Port), plain)
	require.NoError(t, err)
	defer conn.Close()
	for method, want := range map[string]codes.Code{
		"/opentelemetry.proto.collector.logs.v1.LogsService/Export":       codes.OK,
		"/opentelemetry.proto.collector.metrics.v1.MetricsService/Export": codes.Unimplemented,
		"/logstore.Member/ping": codes.Unimplemented,
		"/ingester/shutdown":    codes.Unimplemented,
	} {
		err := conn.Invoke(t.Context(), method, &emptypb.Empty{}, &emptypb.Empty{})
		require.Equal(t, want, status.Code(err), method)
	}
}
