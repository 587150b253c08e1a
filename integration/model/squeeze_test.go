//go:build linux

package model

import (
	"cmp"
	"fmt"
	"strings"
	"time"
)

const (
	// refuseAtPercent is the default of ingester.wal.disk_full_threshold.
	refuseAtPercent = 90
	// headroom is what a squeezed disk has left until its limit: enough for the store's own files, but not for columns.
	headroom = 384 << 10
)

// squeeze lets another program fill a disk nearly to the limit at which pushes are refused or days are deleted. Then
// queries ask for more columns than fit below the limit. That is no fault: as long as the files that have names stay
// below the limit, the cluster counts as calm, so pushes must be accepted and retention may remove nothing.
func (w *world) squeeze(m *member, b *Batch) {
	if !w.calm() || !m.disk.mounted {
		return
	}
	size := w.cfg.DiskMB << 20
	limit := size * int64(cmp.Or(w.cfg.MaxDiskPercent, refuseAtPercent)) / 100
	w.atRest(func() { w.must(m.disk.fill(size - limit + headroom)) })
	watch := func() {
		w.atRest(func() {
			if m.disk.namedBytes() > limit-headroom/4 {
				w.injectAtRest(Op{Kind: opFill, Members: []int{m.index}, N: int(size >> 10)})
			}
		})
	}
	for i := range 12 {
		var groups, names []string
		for k := range 8 {
			names = append(names, fmt.Sprintf("f%d_%d", i, k))
			groups = append(groups, "(?P<"+names[k]+">.?)")
		}
		for range 2 {
			text := fmt.Sprintf("count(sum by (%s) (count_over_time(%s | regexp `%s` [1h])))",
				strings.Join(names, ","), w.fresh("{app=~`.+`}"), strings.Join(groups, ""))
			_, path, values := w.params(&Query{Kind: kindInstant, Text: text, Window: b.Window})
			w.read(m, b.Tenant, path, values)
			time.Sleep(20 * time.Millisecond)
			watch()
		}
	}
	for range compactionInterval / time.Second {
		time.Sleep(time.Second)
		watch()
	}
	w.push(m, b)
	if w.calm() {
		w.count("disks squeezed")
	}
	w.atRest(func() { w.must(m.disk.free()) })
}
