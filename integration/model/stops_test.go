//go:build linux

package model

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"time"
)

// opRetire stops a member, gives it all the time that it wants, and takes its disk away.
const opRetire = "retire"

// drawStops draws a history in which members stop one after the other and lose their disks, while the bucket takes no
// chunks. The seed chooses whether they can reach their peers.
func drawStops(seed uint64) *History {
	r := rand.New(rand.NewPCG(seed, 13))
	h := &History{Seed: seed, Config: drawConfig(r, seed)}
	c := &h.Config
	c.Members, c.Settings = oneOf(r, 2, 3, 3), Settings{Replicas: 2}
	c.Bucket, c.IdlePeriod, c.Expiry = "s3", 30*time.Minute, Expiry{}

	d := newDrawer(r, h)
	d.push()
	d.work(4)
	d.add(Op{Kind: opSettle})
	// There are more chunks than a slow link carries in ten seconds, if each takes a call.
	for i := range crowdSize {
		for _, window := range d.windows {
			b := d.batch(fmt.Sprint("tenant", 1+i), window)
			b.Lines, b.Content = 40, ""
			d.add(Op{Kind: opPush, Members: d.one(), Batch: b})
		}
	}
	fault, isCutOff := oneOf(r, bucketNoChunks, bucketNoChunks, bucketNoPuts), seed%2 == 0
	d.add(Op{Kind: opBucket, Members: d.all(), Fault: fault})
	for _, m := range d.all() {
		member := []int{m}
		if isCutOff {
			d.add(Op{Kind: opPartition, Members: member, Fault: cutRefusesCalls})
		} else {
			d.add(Op{Kind: opSlow, Members: member, Sleep: 400 * time.Millisecond})
		}
		if r.IntN(2) == 0 {
			d.race()
		}
		d.add(Op{Kind: opRetire, Members: member}, Op{Kind: opPartition}, Op{Kind: opSlow})
		d.add(Op{Kind: opStart, Members: member}, Op{Kind: opSleep, Sleep: 20 * time.Second})
		// While the bucket takes no records, no member can tell that another one has lost its disk.
		if !isCutOff || fault != bucketNoPuts {
			d.add(Op{Kind: opCheck})
		}
	}
	d.add(Op{Kind: opBucket, Members: d.all()}, Op{Kind: opSleep, Sleep: 2 * time.Minute}, Op{Kind: opCheck})
	d.add(Op{Kind: opSettle}, Op{Kind: opCheck})
	d.scaleDown()
	for _, step := range []string{inFlush, inDrain} {
		d.push()
		d.add(Op{Kind: opReboot, Fault: step, Sleep: oneOf(r, 2*time.Second, 4*time.Second)})
		d.add(Op{Kind: opSettle}, Op{Kind: opCheck})
	}
	h.Ops = d.ops
	return h
}

// scaleDown lets a member hand its lines over and stay away. Then another member dies, which must cause no warning.
func (d *drawer) scaleDown() {
	if d.cfg.Members < 3 {
		return
	}
	members := d.all()
	d.add(Op{Kind: opFlush, Members: members})
	d.push()
	d.add(Op{Kind: opScaleDown, Members: members, Fault: oneOf(d.Rand, bucketNoChunks, bucketNoPuts)})
	d.add(Op{Kind: opSettle}, Op{Kind: opCheck})
}

// opScaleDown retires the first of some members in a calm cluster, while its bucket has a fault. Then it kills the
// second, and asks the third.
const opScaleDown = "scale-down"

func (w *world) scaleDown(indexes []int, fault string) {
	if !w.calm() {
		return
	}
	w.apply(Op{Kind: opBucket, Members: indexes[:1], Fault: fault})
	w.apply(Op{Kind: opRetire, Members: indexes[:1]})
	time.Sleep(20 * time.Second)
	w.apply(Op{Kind: opKill, Members: indexes[1:2]})
	time.Sleep(silentFailOver)
	query := url.Values{"query": {`sum(count_over_time({app=~".+"}[1h]))`}}
	r := w.send(w.members[indexes[2]], tenants[0], http.MethodGet, "/loki/api/v1/query", query, nil)
	if r.status != http.StatusOK || bytes.Contains(r.body, []byte(`"warnings"`)) {
		w.fail(unavailable, "one member is missing after a scale-down: %s", r)
	}
	w.count("answers demanded after a scale-down")
}

// opReboot stops all members of a calm cluster, kills them after Op.Sleep, and reboots their machines. They keep their
// disks, so there is no gap. Op.Fault is the step of the stop that takes too long.
const opReboot = "reboot"

const (
	inFlush = "in the flush"
	inDrain = "in the drain of requests"
)

func (w *world) reboot(op Op) {
	if !w.calm() {
		return
	}
	writers := w.indexes()[:w.cfg.Members]
	w.apply(Op{Kind: opBucket, Members: writers, Fault: bucketNoChunks})
	if op.Fault == inDrain {
		for _, i := range writers {
			w.stallRequest(w.members[i], op.Sleep+time.Minute)
		}
		time.Sleep(time.Second)
	}
	w.apply(Op{Kind: opStop, Members: writers})
	time.Sleep(op.Sleep)
	w.atRest(func() {
		for _, m := range w.members[:w.cfg.Members] {
			if m.process != nil {
				w.count("stops cut off " + op.Fault)
			}
			w.killAtRest(m)
			m.copies++
		}
	})
}

// stallRequest begins a push whose body does not arrive for a while.
func (w *world) stallRequest(m *member, d time.Duration) {
	body, sender := io.Pipe()
	time.AfterFunc(d, func() { _ = sender.Close() })
	req, err := http.NewRequest(http.MethodPost, urlOf(m, "/loki/api/v1/push", nil), body)
	w.must(err)
	req.Header = headersOf(tenants[0])
	go func() {
		if resp, err := w.client.Do(req); err == nil {
			_ = resp.Body.Close()
		}
	}()
}

// retire does opRetire. The lines of the member lose no replica in the model: if the stop leaves some behind, and they
// are lost, answers must have a warning.
func (w *world) retire(m *member) {
	if !m.serving() {
		return
	}
	ended := m.process.ended
	takesLines := func(peer *member) bool {
		return peer != m && peer.serving() && !peer.full && time.Since(peer.started) > failOver
	}
	mustFinish := len(w.net.partition.cutOff) == 0 && slices.ContainsFunc(w.members[:w.cfg.Members], takesLines)
	w.apply(Op{Kind: opStop, Members: []int{m.index}})
	select {
	case <-ended:
	case <-time.After(10 * time.Minute):
		w.fail(unavailable, "%s does not stop", m)
	}
	if mustFinish && m.mayHaveLeftLines {
		w.fail(lost, "%s has left lines on its disk, although a peer takes them", m)
	}
	w.atRest(func() {
		w.disturb(Op{Kind: opWipe, Members: []int{m.index}})
		var err error
		m.disk, err = newDisk(w.dir, w.cfg.DiskMB<<20)
		w.must(err)
		m.knows, m.lostReplicas = 0, true
		w.mayHaveGap = w.mayHaveGap || m.mayHaveLeftLines
	})
	w.count("disks lost after a stop")
}

// noteLog reads from a line of the log whether a process ends with lines on its disk.
func (p *process) noteLog(line []byte) {
	for _, text := range []string{"cannot flush or transfer", "index files not uploaded"} {
		if bytes.Contains(line, []byte(text)) {
			p.leavesLines.Store(true)
		}
	}
}

// acceptGaps does what the warning of an unfinished stop tells an operator to do. Only if the store has reported such a
// gap may lines be missing afterwards.
func (w *world) acceptGaps() {
	if !w.mayHaveGap {
		return
	}
	time.Sleep(calmAfter)
	for _, m := range w.members[:w.cfg.Members] {
		r := w.send(w.members[0], "", http.MethodPost, "/ring", url.Values{"forget": {m.String()}}, nil)
		if w.trace("forget %s: %d", m, r.status); r.status == http.StatusOK {
			w.count("gaps accepted")
			for range w.cfg.Members {
				w.oracle.loseReplica()
			}
		}
	}
	w.mayHaveGap, w.disturbed = false, time.Now()
}
