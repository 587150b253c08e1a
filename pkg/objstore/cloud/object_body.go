package cloud

import (
	"bytes"
	"fmt"

	"logstore/pkg/objstore"
)

// maxObject is above the size of any object. Ranges beyond are not sent, since some servers do not check for overflow.
const maxObject = 1 << 46

// objectBody is an object, or a part of one, as received from a store.
type objectBody struct {
	body []byte
	// part is the response's Content-Range; empty for a whole object.
	part string
	// stamp is the checksum of the whole object, if isStamped is set.
	stamp     checksumMeta
	isStamped bool
}

// whole returns the body of a whole object if it is what was put.
func (o *objectBody) whole() ([]byte, error) {
	if o.isStamped && o.stamp != stampOf(o.body) {
		return nil, &objstore.CorruptError{Body: o.body, Got: stampOf(o.body).String(), Want: o.stamp.String()}
	}
	return o.body, nil
}

// rangeOf returns the header Range for a part of an object. length must not be 0.
func rangeOf(offset, length int64) string {
	if length > maxObject {
		return fmt.Sprintf("bytes=%d-", offset)
	}
	return fmt.Sprintf("bytes=%d-%d", offset, offset+length-1)
}

// cut returns the requested part. A store that does not support ranges returns the whole object.
func (o *objectBody) cut(offset, length int64) ([]byte, error) {
	body := o.body
	if o.part == "" {
		if _, err := o.whole(); err != nil {
			return nil, err
		}
		n := objstore.ClipRange(offset, length, int64(len(body)))
		if n == 0 {
			return []byte{}, nil
		}
		return bytes.Clone(body[offset : offset+n]), nil
	}
	var first, last, size int64
	if _, err := fmt.Sscanf(o.part, "bytes %d-%d/%d", &first, &last, &size); err != nil {
		return nil, fmt.Errorf("%w: unknown Content-Range %q", objstore.ErrCorrupt, o.part)
	}
	if o.isStamped && size != o.stamp.size {
		return nil, fmt.Errorf("%w: the object has %d bytes, expected %d", objstore.ErrCorrupt, size, o.stamp.size)
	}
	if want := objstore.ClipRange(offset, length, size); first != offset || int64(len(body)) != want {
		return nil, fmt.Errorf("%w: got %d bytes from offset %d of %d, but requested %d bytes from offset %d",
			objstore.ErrTruncated, len(body), first, size, want, offset)
	}
	if int64(len(body)) == size {
		return o.whole()
	}
	return body, nil
}
