package cloud

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"logstore/internal/httpclient"
	"logstore/pkg/objstore"
)

// A gateway in front of a store may answer a request itself. Such an answer must not pass for the store's word that an
// object was written, was removed, or does not exist.

var errPage = errors.New("the response is a page of HTML, so the change may not have reached the store: " +
	"check the endpoint, and any proxy in front of it")

// rejectPage returns an error, and closes the response, if a request that changes an object has succeeded with a page
// of HTML.
func rejectPage(r *http.Request, answer *http.Response) error {
	isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
	if isRead || answer.StatusCode >= http.StatusMultipleChoices || !httpclient.IsPage(answer) {
		return nil
	}
	_ = answer.Body.Close()
	return errPage
}

// errForeign404 is a 404 that has neither the store's error code nor its request ID.
var errForeign404 = fmt.Errorf("%w", objstore.ErrNotFound)

// confirmAbsent returns ErrNotFound if a listing lacks the key, too. A gateway may have lost its route to the object.
// But it may also have replaced the store's own 404 by a page, and some stores send neither a code nor an ID.
func (b remoteBucket) confirmAbsent(ctx context.Context, key string) error {
	// A key is the first of all keys that begin with it.
	page, err := b.ListPage(ctx, objstore.PageRequest{Prefix: key})
	isListed := slices.ContainsFunc(page.Objects, func(o objstore.ObjectInfo) bool { return o.Key == key })
	switch {
	case isListed || errors.Is(err, objstore.ErrNotFound):
		return &objstore.RequestError{
			Status:    http.StatusNotFound,
			Message:   "no listing confirms this answer: check the endpoint, and any proxy in front of it",
			Temporary: true,
		}
	case err == nil || objstore.IsDenied(err):
		return objstore.ErrNotFound
	}
	return err
}
