package shop

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	logspb "go.opentelemetry.io/proto/otlp/logs/v1"
	"google.golang.org/protobuf/encoding/protodelim"
)

// extension ends the file of a recording: the gzip of the request bodies, each after its length as a varint.
const extension = ".otlp.gz"

// directory returns where the recordings are, from any working directory in the checkout.
func directory() string {
	const path = "integration/shop/testdata"
	dir, _ := os.Getwd()
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, path)); err == nil {
			return filepath.Join(dir, path)
		}
	}
	return path
}

// Calm is the recording without an incident.
const Calm = "calm"

// Names returns the names of all recordings.
func Names() []string {
	files, _ := os.ReadDir(directory()) // Load reports a missing directory.
	var names []string
	for _, file := range files {
		if name, ok := strings.CutSuffix(file.Name(), extension); ok {
			names = append(names, name)
		}
	}
	return names
}

// Exports are OTLP requests, in the order in which they were sent. LogsData has the encoding of such a request.
type Exports []*logspb.LogsData

// Load returns the recordings one after the other, shifted in time so that the last one ends just before end. A name
// may be repeated: each copy has its own trace IDs.
func Load(end time.Time, names ...string) (Exports, error) {
	var all Exports
	for i, name := range slices.Backward(names) {
		exports, err := read(name)
		if err != nil {
			return nil, fmt.Errorf("cannot read the recording %q: %w", name, err)
		}
		end = exports.shift(end)
		for _, record := range exports.Records() {
			if id := record.TraceId; len(id) > 0 {
				id[0] ^= byte(i)
				id[1] ^= byte(i >> 8)
			}
		}
		all = append(exports, all...)
	}
	return all, nil
}

func read(name string) (Exports, error) {
	compressed, err := os.ReadFile(filepath.Join(directory(), name+extension))
	if err != nil {
		return nil, fmt.Errorf("%w; the recordings are %q", err, Names())
	}
	plain, err := gzip.NewReader(bytes.NewReader(compressed))
	if err != nil {
		return nil, err
	}
	var exports Exports
	for reader := bufio.NewReader(plain); ; {
		export := new(logspb.LogsData)
		err := protodelim.UnmarshalOptions{MaxSize: -1}.UnmarshalFrom(reader, export)
		if errors.Is(err, io.EOF) {
			return exports, nil
		}
		if err != nil {
			return nil, err
		}
		exports = append(exports, export)
	}
}

// shift moves the records before end, and returns the time of the first one. It moves them by whole seconds, so that
// their times keep the precision of their SDKs.
func (e Exports) shift(end time.Time) (start time.Time) {
	first, last := uint64(math.MaxUint64), uint64(0)
	for _, record := range e.Records() {
		first, last = min(first, record.ObservedTimeUnixNano), max(last, record.ObservedTimeUnixNano)
	}
	by := uint64((end.Unix() - 1 - int64(last/1e9)) * 1e9)
	for _, record := range e.Records() {
		record.ObservedTimeUnixNano += by
		if record.TimeUnixNano != 0 {
			record.TimeUnixNano += by
		}
	}
	return time.Unix(0, int64(first+by))
}

// Records yields each record with the name of its service.
func (e Exports) Records() iter.Seq2[string, *logspb.LogRecord] {
	return func(yield func(string, *logspb.LogRecord) bool) {
		for _, export := range e {
			for _, resource := range export.ResourceLogs {
				service := serviceName(resource)
				for _, scope := range resource.ScopeLogs {
					for _, record := range scope.LogRecords {
						if !yield(service, record) {
							return
						}
					}
				}
			}
		}
	}
}

// Counts returns the number of records of each service.
func (e Exports) Counts() map[string]int {
	counts := map[string]int{}
	for service := range e.Records() {
		counts[service]++
	}
	return counts
}

func serviceName(resource *logspb.ResourceLogs) string {
	for _, attribute := range resource.GetResource().GetAttributes() {
		if attribute.Key == "service.name" {
			return attribute.Value.GetStringValue()
		}
	}
	return ""
}
