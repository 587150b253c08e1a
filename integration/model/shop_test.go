//go:build linux

package model

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/logql/logqltest/refeval"
	pkgmodel "logstore/pkg/model"
)

// The contents of batches. Without one, a batch has the lines of the reference evaluator's generator, which are too
// irregular for most shortcuts. The label "source" of a stream names the format of its lines.
const (
	contentShop    = "shop"    // the regular lines of a web shop, as JSON, logfmt and text
	contentCrashes = "crashes" // the same, and reports of crashes
	contentTwins   = "twins"   // lines that other batches have, too, with other metadata
	contentWide    = "wide"    // lines with many fields
	contentWords   = "words"   // long lines of a few messages, which get a vocabulary
	contentTraced  = "traced"  // short lines, each with other metadata
	contentPods    = "pods"    // lines with many pairs of metadata, as OpenTelemetry sends them
	contentIDs     = "ids"     // long lines that consist of IDs
	contentFleet   = "fleet"   // long lines of many streams
	contentMoved   = "moved"   // the same, with a name that is a label here and metadata there
)

// crashes are errors today. Release 0.7.0 found no level in them.
var crashes = []string{"Traceback (most recent call last):", "KeyError: 'basket'", "Segmentation fault"}

const (
	// wideFields have too many combinations of values to be answered by columns together.
	wideFields = 16
	// idsPerLine makes the bundle of two batches large enough to be searched by its ID table.
	idsPerLine = 400
)

func sourceStream(app string, i int, source string) labels.Labels {
	return labels.FromStrings("app", app, "i", fmt.Sprint(i), "source", source)
}

// entrySource returns a function that draws the entries of a batch, without timestamps.
func (o *oracle) entrySource(r *rand.Rand, b *Batch) func() refeval.Entry {
	switch b.Content {
	case contentShop, contentCrashes:
		s := &shop{
			Rand:      r,
			minute:    b.Minute,
			traces:    b.ID%2 == 1,
			truncates: b.ID%3 == 1,
			crashes:   b.Content == contentCrashes,
		}
		return s.entry
	case contentTwins:
		return func() refeval.Entry { return twinEntry(r, b.Twin) }
	case contentWide:
		return func() refeval.Entry { return wideEntry(r) }
	case contentWords:
		return func() refeval.Entry { return entryOfWords(r) }
	case contentTraced:
		return func() refeval.Entry { return tracedEntry(r) }
	case contentPods:
		return func() refeval.Entry { return podEntry(r) }
	case contentFleet:
		return func() refeval.Entry { return fleetEntry(r) }
	case contentMoved:
		return func() refeval.Entry { return movedEntry(r) }
	case contentJobs:
		return func() refeval.Entry { return jobEntry(r) }
	case contentIDs:
		return func() refeval.Entry { return entryOfIDs(r) }
	}
	return func() refeval.Entry { return oneOf(r, o.pool...) }
}

// shop draws the lines of one batch. So some blocks are regular throughout, and others mix kinds of lines.
type shop struct {
	*rand.Rand
	// minute makes the field n grow with time, so that its bounds tell blocks apart. It also names one field.
	minute int
	// traces gives some lines metadata, and truncates cuts off the end of some JSON lines.
	traces    bool
	truncates bool
	crashes   bool
}

func (s *shop) entry() (e refeval.Entry) {
	level := oneOf(s.Rand, "info", "info", "warn", "error")
	message := oneOf(s.Rand, "order placed", "order placed", "order shipped", "basket changed")
	isRefused := s.IntN(12) == 0
	if isRefused {
		message = "card refused"
	} else if s.minute%4 == 2 && s.IntN(20) == 0 {
		message = "disk full"
	}
	n, status := 100*s.minute+s.IntN(100), oneOf(s.Rand, 200, 200, 200, 404, 502)
	branch, order := s.IntN(2), s.Uint32()

	switch s.IntN(3) {
	case 0:
		e.Stream = sourceStream("a", 0, "json")
		e.Line = fmt.Sprintf(`{"level":%q,"msg":%q,"n":%d,"status":%d,"shop":"s%d","order":"%08x"}`,
			level, message, n, status, branch, order)
		// The reference evaluator has no answer if a truncated line is parsed, so a search can exclude all of them.
		if s.truncates && !isRefused && s.IntN(8) == 0 {
			e.Line = e.Line[:len(e.Line)-6]
		}
	case 1:
		e.Stream = sourceStream("b", 1, "logfmt")
		e.Line = fmt.Sprintf(`level=%s msg=%q n=%d status=%d shop=s%d order=%08x minute%d=yes`,
			level, message, n, status, branch, order, s.minute)
	default:
		e.Stream = sourceStream("a", 2, "text")
		e.Line = oneOf(s.Rand,
			fmt.Sprintf(`10.0.0.%d - - "GET /orders/%08x HTTP/1.1" %d %d`, branch, order, status, n),
			fmt.Sprintf("%s %s for order %08x", strings.ToUpper(level), message, order))
		if s.crashes && s.IntN(2) == 0 {
			e.Line = oneOf(s.Rand, crashes...)
		}
	}

	if s.traces && s.IntN(8) == 0 {
		e.Metadata = []pkgmodel.Pair{{Name: "trace", Value: oneOf(s.Rand, "t1", "t2")}}
	}
	return e
}

// Twin makes a batch of contentTwins. Batches with the same Seed and time have the same lines and timestamps.
type Twin struct {
	Seed int
	// Stream and User tell the batches apart. User is the metadata of all lines.
	Stream int
	User   string
}

func twinEntry(r *rand.Rand, twin *Twin) (e refeval.Entry) {
	e.Stream = sourceStream("a", twin.Stream, contentTwins)
	e.Line = fmt.Sprintf("request %d was served %s", r.IntN(1000), strings.Repeat(".", 200))
	e.Metadata = []pkgmodel.Pair{{Name: "user", Value: twin.User}}
	return e
}

func wideEntry(r *rand.Rand) (e refeval.Entry) {
	e.Stream = sourceStream("b", 3, contentWide)
	for i := range wideFields {
		e.Line += fmt.Sprintf("f%d=%d ", i, r.IntN(100))
	}
	if r.IntN(40) == 0 {
		e.Line += overlongName + "=1"
	}
	return e
}

// overlongName is too long for the catalogue of a block.
var overlongName = strings.Repeat("name", 70)

func entryOfWords(r *rand.Rand) (e refeval.Entry) {
	e.Stream = sourceStream("b", 0, contentWords)
	message := oneOf(r, "order placed", "order shipped", "card refused")
	e.Line = message + " " + strings.Repeat(".", 500+r.IntN(400))
	return e
}

func tracedEntry(r *rand.Rand) (e refeval.Entry) {
	e.Stream = sourceStream("b", 1, contentTraced)
	e.Line = oneOf(r, "begun", "ended")
	e.Metadata = []pkgmodel.Pair{{Name: "trace", Value: fmt.Sprintf("t%04x", r.IntN(1<<16))}}
	return e
}

func podEntry(r *rand.Rand) (e refeval.Entry) {
	e.Stream = sourceStream("b", 2, contentPods)
	e.Line = fmt.Sprintf("request %d was served", r.IntN(1000))
	pod := r.IntN(5)
	for _, name := range strings.Fields("cluster container deployment image namespace node pod region team zone") {
		value := fmt.Sprintf("%s-of-the-web-shop-%d", name, pod)
		e.Metadata = append(e.Metadata, pkgmodel.Pair{Name: name, Value: value})
	}
	return e
}

// knownID is in a few lines of contentIDs.
const knownID = "4bf92f3577b34da6"

func entryOfIDs(r *rand.Rand) (e refeval.Entry) {
	ids := make([]string, idsPerLine)
	for i := range ids {
		ids[i] = fmt.Sprintf("%016x", r.Uint64())
	}
	if r.IntN(60) == 0 {
		ids[r.IntN(len(ids))] = knownID
	}
	e.Stream = sourceStream("a", r.IntN(4), contentIDs)
	e.Line = strings.Join(ids, " ")
	return e
}
