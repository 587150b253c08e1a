package shipper

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"logstore/internal/decbuf"
	"logstore/pkg/format/boltindex"
	"logstore/pkg/format/tsdb"
)

// maxUploadWait bounds the wait for the bucket at shutdown, before index files are transferred to peers.
const maxUploadWait = 10 * time.Second

// Transferred is an index file that a leaving member could not upload. The receiver uploads it.
type Transferred struct {
	// Table and Name identify the file. The name is unique.
	Table, Name string
	// Object is the file as an object of store boltdb-shipper, also for periods with store tsdb. The receiver can use
	// it for lookups, and converts it for the upload.
	Object []byte
}

// Append appends the encoding that ParseTransferred decodes: table and name, each preceded by its length as a uvarint,
// and the object.
func (h Transferred) Append(b []byte) []byte {
	return append(decbuf.AppendString(decbuf.AppendString(b, h.Table), h.Name), h.Object...)
}

var errTransferred = errors.New("cannot read an index file received from a peer")

// ParseTransferred decodes the encoding of Append. The object points into b.
func ParseTransferred(b []byte) (Transferred, error) {
	d := decbuf.Buf{B: b}
	h := Transferred{Table: d.Text(), Name: d.Text()}
	h.Object = d.B
	return h, d.Err(errTransferred)
}

// transferOut transfers the files that are not uploaded to peers. Those that a peer has accepted count as uploaded.
func (u *uploader) transferOut(ctx context.Context) {
	done, left, begin := 0, 0, u.now()
	for _, f := range u.local.due(u.now(), true) {
		err := u.transferFile(ctx, f)
		if err != nil {
			if left++; left == 1 {
				u.logger.Warn("cannot transfer index file to peer during shutdown",
					"table", f.table, "file", f.name, "err", err)
			}
			continue
		}
		u.local.uploadEnded(f, u.now(), nil)
		f.delivered()
		u.local.recordUploaded()
		done++
	}
	u.metrics.handedOver.Add(float64(done))
	u.logger.Info("transferred index files to peers", "files", done, "left", left, "duration", u.now().Sub(begin))
}

func (u *uploader) transferFile(ctx context.Context, f *localFile) error {
	if err := u.repair(f); err != nil || len(*f.segments.Load()) == 0 {
		return err
	}
	object, err := f.marshalBolt(boltindex.Compress)
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(strings.TrimSuffix(f.object().Name, tsdb.Suffix), ".gz")
	return u.transfer(ctx, Transferred{Table: f.table, Name: name, Object: object})
}

// TransferIn receives a file from a leaving member. When it returns nil, the file is on disk and visible to lookups. It
// is uploaded like a local one. TransferIn is idempotent.
func (s *Shipper) TransferIn(h Transferred) error {
	return s.uploader.transferIn(h)
}

func (u *uploader) transferIn(h Transferred) error {
	period, day, ok := u.periods.FindTable(h.Table)
	if !ok {
		return fmt.Errorf("cannot accept an index file from a peer: table %q does not belong to any schema period",
			h.Table)
	}
	if h.Name == "" || h.Name != filepath.Base(h.Name) || strings.HasPrefix(h.Name, ".") || len(h.Name) > 200 {
		return fmt.Errorf("cannot accept an index file: invalid file name %.200q", h.Name)
	}
	if err := u.begin(); err != nil {
		return err
	}
	defer u.work.Done()

	if u.local.has(h.Table, h.Name) {
		return nil
	}
	if err := u.dirs.makeDirectory(h.Table); err != nil {
		return err
	}
	path := filepath.Join(u.dirs.tableDir(h.Table), h.Name)
	temp, err := os.CreateTemp(filepath.Dir(path), h.Name+".*"+tempSuffix)
	if err != nil {
		return fmt.Errorf("cannot accept an index file: %w", err)
	}
	err = errors.Join(temp.Close(), boltindex.Unpack(temp.Name(), bytes.NewReader(h.Object), true))
	if err == nil {
		err = os.Rename(temp.Name(), path)
	}
	if err != nil {
		_ = os.Remove(temp.Name()) // The next start removes it if this fails.
		return fmt.Errorf("cannot accept index file %s of table %s: %w", h.Name, h.Table, err)
	}
	f := newLocalFile(u.dirs, period, day, h.Table, h.Name)
	f.sealed, f.partial = true, true
	u.dirs.markPending(h.Table, path)
	f.setSegments([]*segment{{path: path}})
	u.local.add(f)
	u.logger.Info("received index file from leaving peer", "table", h.Table, "file", h.Name, "bytes", len(h.Object))
	return nil
}
