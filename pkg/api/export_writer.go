package api

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/prometheus/prometheus/model/labels"

	"logstore/internal/cpupool"
	"logstore/internal/iolock"
	"logstore/pkg/cluster/completeness"
	"logstore/pkg/logql/engine"
	"logstore/pkg/model"
	"logstore/pkg/querier"
)

const (
	// exportHeartbeat is how long JSON lines stay silent. Proxies and clients drop a silent response.
	exportHeartbeat = 5 * time.Second
	// exportPatience replaces the write time-out of a server that has none.
	exportPatience = 5 * time.Minute
	// exportFarewell is the time that a client has for the rest of a page once its export was stopped.
	exportFarewell = time.Second
	// maxLabelTexts bounds the bytes of the encoded labels that an export keeps.
	maxLabelTexts = 1 << 20
)

// exportWriter encodes an export.
type exportWriter struct {
	opts       exportOptions
	categorize bool

	// mu serializes the writes of pages and heartbeats. It is not needed after stopHeartbeat.
	mu iolock.Mutex
	encoder
	body exportBody
	// heartbeat is nil for text, and once it is stopped.
	heartbeat *time.Timer
	reached   int64
	entries   int64
	succeeded bool
	// labelTexts has the JSON of recent label sets, which take labelBytes.
	labelTexts map[labels.Labels]string
	labelBytes int
}

func (a *API) newExportWriter(
	w http.ResponseWriter, r *http.Request, req *engine.LogRequest, opts exportOptions,
) *exportWriter {
	x := &exportWriter{
		opts:       opts,
		categorize: req.Categorize,
		reached:    req.Start,
		labelTexts: map[labels.Labels]string{},
		body: exportBody{
			ResponseWriter: w,
			conn:           http.NewResponseController(w),
			contentType:    "application/x-ndjson",
			compress:       a.cfg.CompressResponses && acceptsGzip(r),
			patience:       cmp.Or(max(a.cfg.WriteTimeout, 0), exportPatience),
		},
	}
	flags, _ := encodingFlags(r)
	x.w, x.reads = &x.body, readingsOf(flags)
	if req.Direction == model.Backward {
		x.reached = req.End
	}
	if opts.text {
		x.body.contentType = "text/plain; charset=utf-8"
		return x
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.heartbeat = time.AfterFunc(exportHeartbeat, x.beat)
	return x
}

func (x *exportWriter) beat() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.heartbeat != nil {
		x.raw(`{"reached":"` + strconv.FormatInt(x.reached, 10) + "\"}\n")
		x.send()
	}
}

func (x *exportWriter) stopHeartbeat() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.heartbeat != nil {
		x.heartbeat.Stop()
		x.heartbeat = nil
	}
}

// send passes all that was encoded to the client.
func (x *exportWriter) send() {
	if x.flush(); x.err == nil {
		x.err = x.body.flush()
	}
	if x.heartbeat != nil {
		x.heartbeat.Reset(exportHeartbeat)
	}
}

// page writes a page. It fails if the client does not take it.
func (x *exportWriter) page(ctx context.Context, page *querier.ExportPage) error {
	hurried := make(chan struct{})
	stop := context.AfterFunc(ctx, func() {
		x.body.hurry()
		close(hurried)
	})
	defer func() {
		if !stop() {
			<-hurried // The response must not be used after its handler has returned.
		}
	}()
	x.mu.Lock()
	defer x.mu.Unlock()

	x.reached = page.Reached
	for _, warning := range page.Warnings {
		if x.opts.text {
			return &statusError{status: http.StatusServiceUnavailable, text: warning + " (format=jsonl " +
				"can include warnings)"}
		}
		x.raw(`{"warning":`)
		x.string(warning)
		x.raw("}\n")
	}
	x.cpu = cpupool.NewSlot(ctx)
	defer x.cpu.Release()
	_ = x.cpu.Acquire() // A page is no short work, but a part of a long one. A stopped export still ends its page.
	for i := 0; i < len(page.Entries) && x.err == nil; i++ {
		x.exportEntry(&page.Entries[i])
		x.flushIfFull()
	}
	if len(page.Entries)+len(page.Warnings) > 0 {
		x.send()
	}
	return x.err
}

func (x *exportWriter) exportEntry(en *querier.ExportEntry) {
	x.entries++
	if x.opts.text {
		x.raw(en.Line)
		x.raw("\n")
		return
	}
	x.raw(`{"timestamp":"`)
	x.buf = strconv.AppendInt(x.buf, en.Timestamp, 10)
	if x.opts.fields != nil {
		x.raw(`","row":`)
		x.strings(x.opts.fields.Row(en.Labels, en.LogEntry).Group)
		x.raw("}\n")
		return
	}
	x.raw(`","line":`)
	x.string(en.Line)
	if x.opts.labels || en.Tied {
		x.exportLabels(en)
	}
	x.raw("}\n")
}

func (x *exportWriter) exportLabels(en *querier.ExportEntry) {
	x.raw(`,"labels":`)
	if text, known := x.labelTexts[en.Labels]; known {
		x.raw(text)
	} else {
		if x.labelBytes > maxLabelTexts {
			clear(x.labelTexts)
			x.labelBytes = 0
		}
		begin := len(x.buf)
		x.labels(en.Labels)
		x.labelTexts[en.Labels] = string(x.buf[begin:])
		x.labelBytes += len(x.buf) - begin
	}
	if x.categorize {
		x.raw(",")
		begin := len(x.buf)
		x.categories(en.Labels, en.LogEntry)
		if len(x.buf) == begin {
			x.buf = x.buf[:begin-1] // No member follows the comma.
		}
	}
}

// succeed ends an export that has reached the end of its time range, or its limit.
func (x *exportWriter) succeed(res *engine.Result, explained any) {
	if !x.opts.text {
		if slices.ContainsFunc(res.Warnings, completeness.MissesLines) {
			x.status("incomplete")
		} else {
			x.status("complete")
		}
		if len(res.Warnings) > 0 {
			x.raw(`,"warnings":`)
			x.strings(res.Warnings)
		}
		x.endStatus(res, explained)
	}
	x.flush()
	x.succeeded = x.err == nil && x.body.end() == nil
}

// fail writes why an export ends early.
func (x *exportWriter) fail(code int, text string, res *engine.Result, explained any) {
	if x.opts.text {
		x.raw("logstore: the export is incomplete: " + text + "\n")
	} else {
		x.status("error")
		x.raw(`,"code":` + strconv.Itoa(code) + `,"error":`)
		x.string(text)
		x.endStatus(res, explained)
	}
	x.send()
}

// status begins the last record.
func (x *exportWriter) status(name string) {
	x.raw(`{"status":"` + name + `","entries":` + strconv.FormatInt(x.entries, 10))
}

// endStatus ends the last record with the statistics, and the explanation if there is one.
func (x *exportWriter) endStatus(res *engine.Result, explained any) {
	x.raw(`,"stats":`)
	x.stats(res.Stats)
	if explained != nil {
		text, _ := json.Marshal(explained) // It has only strings and integers.
		x.raw(`,"explain":` + string(text))
	}
	x.raw("}\n")
}

// close has the response aborted unless it is whole or has not begun. That also covers a panic.
func (x *exportWriter) close() {
	x.stopHeartbeat()
	if rec, ok := x.body.ResponseWriter.(*responseRecorder); ok {
		rec.cutShort = x.body.begun && !x.succeeded
	}
}

// exportBody is the body of a long response. Each write has its own deadline, and no deadline runs between writes. It
// compresses by itself, because the middleware would complete the gzip stream of a response that is cut short.
type exportBody struct {
	http.ResponseWriter
	conn        *http.ResponseController
	contentType string
	compress    bool
	patience    time.Duration
	begun       bool
	// zip is nil unless the body has begun and is compressed.
	zip *gzip.Writer

	mu sync.Mutex
	// hurried is set once the deadline is final.
	hurried bool
}

// Write implements io.Writer.
func (b *exportBody) Write(p []byte) (int, error) {
	b.prepareWrite()
	if b.zip != nil {
		return b.zip.Write(p)
	}
	return b.ResponseWriter.Write(p)
}

func (b *exportBody) prepareWrite() {
	if !b.begun {
		b.begun = true
		h := b.Header()
		h.Set("Content-Type", b.contentType)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cache-Control", "no-store")
		h.Set("Accept-Ranges", "none")
		h.Set("X-Accel-Buffering", "no") // nginx would write the export of a slow client to its disk.
		if b.compress {
			h.Set("Content-Encoding", "gzip")
			b.zip, _ = gzip.NewWriterLevel(b.ResponseWriter, gzip.BestSpeed) // The level is valid.
		}
		b.WriteHeader(http.StatusOK)
	}
	b.setDeadline(time.Now().Add(b.patience), false)
}

func (b *exportBody) flush() error {
	b.prepareWrite()
	defer b.setDeadline(time.Time{}, false)
	if b.zip != nil {
		if err := b.zip.Flush(); err != nil {
			return err
		}
	}
	return b.conn.Flush()
}

// end completes the body.
func (b *exportBody) end() error {
	b.prepareWrite()
	if b.zip != nil {
		return b.zip.Close()
	}
	return nil
}

// hurry gives all remaining writes a short deadline. Any goroutine may call it.
func (b *exportBody) hurry() { b.setDeadline(time.Now().Add(exportFarewell), true) }

func (b *exportBody) setDeadline(deadline time.Time, final bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.hurried {
		b.hurried = final
		_ = b.conn.SetWriteDeadline(deadline) // It fails only if the connection is closed, or has no deadlines.
	}
}

// acceptsGzip reports whether Accept-Encoding names gzip with a weight above zero.
func acceptsGzip(r *http.Request) bool {
	for coding := range strings.SplitSeq(strings.ToLower(r.Header.Get("Accept-Encoding")), ",") {
		name, weight, weighted := strings.Cut(strings.ReplaceAll(coding, " ", ""), ";q=")
		if name == "gzip" {
			return !weighted || strings.Trim(weight, "0.") != ""
		}
	}
	return false
}
