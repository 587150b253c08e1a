package pushtool

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"logstore/internal/english"
	"logstore/internal/truncate"
	"logstore/pkg/push/wire"
	"logstore/pkg/tools/cli"
	"logstore/pkg/tools/client"
)

// pushItem is an entry on its way to the store.
type pushItem struct {
	labels string
	entry  wire.PushEntry
	// end is the offset of its end in file; file is "" if the position is not saved.
	file string
	end  int64
	// isTooLong is set for a container's line of more than maxContainerLine bytes.
	isTooLong bool
}

type pushFunc = func(context.Context, []wire.PushStream) error

// pusher collects entries and sends them. It is not safe for concurrent use.
type pusher struct {
	flags    *pushFlags
	client   *client.Client
	io       *cli.IO
	progress *cli.Progress
	metrics  metrics
	state    *pushState
	// push sends a request, with all retries.
	push pushFunc
	// times belongs to the goroutine that reads the inputs.
	times pushTimes
	// machineLabel is the name of the label that plain files get by default.
	machineLabel string

	batch                   pushBatch
	span                    timeSpan
	summaries               pushSummaries
	stored, bytes, requests int
	refused                 refusals
	// parts has the recent parts of entries that were too large.
	parts       map[partIdentity]bool
	toldCutting bool
}

func newPusher(p *pushFlags, cl *client.Client, io *cli.IO) *pusher {
	progress := io.Progress("lines pushed", 0)
	if p.quiet {
		progress = new(cli.IO).Progress("", 0) // Without a terminal it shows nothing.
	}
	push := func(ctx context.Context, streams []wire.PushStream) error {
		return cl.Push(ctx, streams, p.compression)
	}
	return &pusher{
		flags:        p,
		client:       cl,
		io:           io,
		progress:     progress,
		metrics:      newMetrics(),
		push:         push,
		machineLabel: pushedFromLabel,
	}
}

// pushBatch is the next request.
type pushBatch struct {
	streams      map[string]*wire.PushStream
	order        []string
	lines, bytes int
	read         map[string]int64
}

// interruptGrace is how long an interrupted push goes on sending the entries that it has read.
const interruptGrace = 5 * time.Second

// withGrace returns a context that ends interruptGrace after ctx.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	sending, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(interruptGrace, giveUp) })
	return sending, func() { stop(); giveUp() }
}

// run reads all inputs to their ends, or until ctx ends, and sends their entries.
func (p *pusher) run(ctx context.Context, args []string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	items := make(chan []pushItem, 4)
	failed := make(chan error, 1)
	source, err := newPushSource(p, args, items)
	if err != nil {
		return err
	}
	go func() {
		defer close(items)
		failed <- source.run(ctx)
	}()
	sending, giveUp := withGrace(ctx)
	defer giveUp()
	err = p.forward(sending, ctx.Done(), items, failed)
	if sending.Err() != nil && err != nil {
		return errors.New("interrupted before the store had confirmed the last lines")
	}
	return err
}

// forward sends the entries of items until the source ends, or until stop is closed. Then it sends the entries that
// have been read, and returns context.Canceled.
func (p *pusher) forward(ctx context.Context, stop <-chan struct{}, items <-chan []pushItem, failed <-chan error) error {
	timer := time.NewTimer(p.flags.wait)
	defer timer.Stop()
	for {
		select {
		case <-stop:
			for range len(items) {
				if err := p.addAll(ctx, <-items); err != nil {
					return err
				}
			}
			return cmp.Or(p.flush(ctx), context.Canceled)
		case <-timer.C:
			if err := p.flush(ctx); err != nil {
				return err
			}
		case group, ok := <-items:
			if !ok {
				if err := cmp.Or(p.flush(ctx), <-failed); err != nil {
					return err
				}
				p.state.remove()
				return nil
			}
			if p.batch.lines == 0 {
				timer.Reset(p.flags.wait)
			}
			if err := p.addAll(ctx, group); err != nil {
				return err
			}
		}
	}
}

func (p *pusher) addAll(ctx context.Context, group []pushItem) error {
	for i := range group {
		if err := p.add(ctx, &group[i]); err != nil {
			return err
		}
	}
	return nil
}

// add adds an entry to the batch, which is sent before if it would become too large.
func (p *pusher) add(ctx context.Context, item *pushItem) error {
	if item.isTooLong {
		return p.addAll(ctx, p.inParts(*item))
	}
	if !p.flags.hasRoom(p.batch.lines, p.batch.bytes, item.entry.Size()) {
		if err := p.flush(ctx); err != nil {
			return err
		}
	}
	p.batch.add(item)
	return nil
}

// hasRoom reports whether a batch with some lines and bytes can take an entry of a size.
func (p *pushFlags) hasRoom(lines, bytes, size int) bool {
	return lines == 0 || lines < p.lines && bytes+size <= p.bytes
}

func (b *pushBatch) add(item *pushItem) {
	if b.streams == nil {
		b.streams, b.read = map[string]*wire.PushStream{}, map[string]int64{}
	}
	s := b.streams[item.labels]
	if s == nil {
		s = &wire.PushStream{Labels: item.labels}
		b.streams[item.labels] = s
		b.order = append(b.order, item.labels)
	}
	s.Entries = append(s.Entries, item.entry)
	b.lines++
	b.bytes += item.entry.Size()
	if item.file != "" {
		b.read[item.file] = item.end
	}
}

func (b *pushBatch) request() []wire.PushStream {
	streams := make([]wire.PushStream, 0, len(b.order))
	for _, labels := range b.order {
		streams = append(streams, *b.streams[labels])
	}
	return streams
}

func (p *pusher) flush(ctx context.Context) error {
	b := p.batch
	p.batch = pushBatch{}
	if b.lines == 0 {
		return nil
	}
	if err := p.send(ctx, b.request()); err != nil {
		return err
	}
	p.metrics.unread.Sub(float64(b.bytes))
	p.state.note(b.read)
	return nil
}

// maxRefusals limits the rejections that are printed without -follow; all are counted.
const maxRefusals = 10

// send sends a request, in two halves if it is too large for the store.
func (p *pusher) send(ctx context.Context, streams []wire.PushStream) error {
	err := p.push(ctx, streams)
	var refused *client.StatusError
	if errors.As(err, &refused) && refused.IsTooLarge() {
		if a, b := halves(streams); a != nil {
			if err := p.send(ctx, a); err != nil {
				return err
			}
			return p.send(ctx, b)
		}
	}
	if refused != nil {
		if sent, err := p.sendInParts(ctx, streams, refused); sent {
			return err
		}
	}
	return p.count(streams, err)
}

// count counts the stored and the refused lines of a request by its result. It returns an error that is no refusal.
func (p *pusher) count(streams []wire.PushStream, err error) error {
	var refused *client.StatusError
	tooLarge := errors.As(err, &refused) && refused.IsTooLarge()
	lines, bytes := size(streams)
	switch {
	case refused != nil && refused.RejectsLines(), tooLarge && p.flags.isService(): // One line must not stop a service.
		if p.refused.requests++; p.refused.requests <= maxRefusals || p.flags.isService() {
			p.progress.End()
			p.io.Notef("the store refused some or all of %s: %.600s", english.Plural(lines, "line"), refused.Message)
		}
		stored := p.refused.add(refused, lines)
		if _, tooOld := refused.OldestAccepted(); tooOld && p.flags.follow { // The summary may be months away.
			p.io.Notef("  lines are %s", reasonOf(refused))
		}
		p.metrics.lost.Add(float64(bytes - bytes*stored/lines)) // The store does not say which lines it has refused.
		lines, bytes = stored, bytes*stored/lines
	case err != nil:
		return err
	default:
		p.span.addStreams(streams)
		p.metrics.lastSuccess.SetToCurrentTime()
	}
	p.stored, p.bytes, p.requests = p.stored+lines, p.bytes+bytes, p.requests+1
	p.progress.Add(int64(lines))
	return nil
}

// refusals are the lines that the store rejected.
type refusals struct {
	requests, lines int
	// unknown counts the lines of requests for which the store did not report the number of stored lines.
	unknown int
	reason  string
}

// add counts the rejected lines of a request and returns the number of stored ones.
func (r *refusals) add(err *client.StatusError, lines int) int {
	if r.reason == "" {
		r.reason = reasonOf(err)
	}
	if err.Stored < 0 {
		r.unknown += lines
		return 0
	}
	r.lines += lines - err.Stored
	return err.Stored
}

func (r *refusals) err(stored int) error {
	all := stored + r.lines + r.unknown
	if r.unknown > 0 {
		return refusedError(fmt.Sprintf("at least %s of %s stored: %s", english.Grouped(stored), english.Grouped(all), r.reason))
	}
	return refusedError(fmt.Sprintf("%s of %s stored: %s", english.Grouped(stored), english.Grouped(all), r.reason))
}

// refusedError has the number of stored lines, and the reasons for the others.
type refusedError string

func (e refusedError) Error() string        { return string(e) }
func (e refusedError) Is(target error) bool { return target == cli.ErrFindings }

// reasonOf returns a short reason for rejected lines, and the setting that causes it.
func reasonOf(refused *client.StatusError) string {
	message := refused.Message
	if at, ok := refused.OldestAccepted(); ok && strings.Contains(message, "too old") {
		const remedy = "; `reject_old_samples: false` in the store's `limits_config` accepts any age"
		age := time.Since(at).Round(time.Minute)
		if days := age.Round(time.Hour) / (24 * time.Hour); days > 1 && age.Round(time.Hour)%(24*time.Hour) == 0 {
			return fmt.Sprintf("older than `reject_old_samples_max_age` (%s)", english.Plural(int(days), "day")) + remedy
		}
		return fmt.Sprintf("older than `reject_old_samples_max_age` (%s)", age) + remedy
	}
	if strings.Contains(message, "no schema config found") {
		return "older than the first period of `schema_config`"
	}
	first, _, _ := strings.Cut(message, "\n")
	if _, one, ok := strings.Cut(first, " errors like: "); ok {
		first = one
	}
	return truncate.Short(first)
}

func size(streams []wire.PushStream) (lines, bytes int) {
	for _, s := range streams {
		lines += len(s.Entries)
		for i := range s.Entries {
			bytes += s.Entries[i].Size()
		}
	}
	return lines, bytes
}

// halves splits a request into two with about the same number of lines, or returns nil for a single line.
func halves(streams []wire.PushStream) (a, b []wire.PushStream) {
	lines, _ := size(streams)
	if lines < 2 {
		return nil, nil
	}
	left := lines / 2
	for _, s := range streams {
		n := min(left, len(s.Entries))
		if n > 0 {
			a = append(a, wire.PushStream{Labels: s.Labels, Entries: s.Entries[:n]})
		}
		if n < len(s.Entries) {
			b = append(b, wire.PushStream{Labels: s.Labels, Entries: s.Entries[n:]})
		}
		left -= n
	}
	return a, b
}
