package cloud

import (
	"bytes"
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"logstore/pkg/objstore"
)

// afterMark begins the token of a page that is requested by the last key of the one before, as in version 1 of
// ListObjects. Servers that support only this version respond to requests of version 2 as if they were of version 1.
const afterMark = "after\x00"

func (b *s3Bucket) ListPage(ctx context.Context, l objstore.PageRequest) (objstore.Page, error) {
	if !objstore.PossiblePrefix(l.Prefix) {
		return objstore.Page{}, ctx.Err() // Some servers normalize such a prefix and then find objects.
	}
	if after, ok := strings.CutPrefix(l.Token, afterMark); ok || b.first.Load() {
		return b.listFirst(ctx, l, after)
	}
	in := &s3.ListObjectsV2Input{Bucket: &b.bucket, Prefix: &l.Prefix}
	if l.Dirs {
		in.Delimiter = aws.String("/")
	}
	if l.Token != "" {
		in.ContinuationToken = &l.Token
	}
	page, err := b.readPage(ctx, l, func(attempt context.Context, encoding types.EncodingType) (listed, error) {
		in.EncodingType = encoding
		out, err := b.client.ListObjectsV2(attempt, in, b.home.option, requireListing)
		if err != nil {
			return listed{}, b.failed(ctx, attempt, err)
		}
		return listed{out.Contents, out.CommonPrefixes, out.EncodingType, aws.ToBool(out.IsTruncated), aws.ToString(out.NextContinuationToken)}, nil
	})
	if e, ok := errors.AsType[*objstore.RequestError](err); ok && l.Token == "" && refusesKind(e) {
		if found, err := b.listFirst(ctx, l, ""); err == nil {
			b.first.Store(true)
			return found, nil
		}
	}
	return page, err
}

var (
	errNoListing = errors.New("the response is not a listing: check the endpoint, and any proxy in front of it")
	// listingRoot matches ListBucketResult, and the names that some compatible servers give that element.
	listingRoot = regexp.MustCompile(`<(\w+:)?List(Bucket|Objects)`)
)

// requireListing makes a request fail unless its response is a listing. The SDK takes an empty body, or any other XML,
// for an empty bucket.
func requireListing(o *s3.Options) {
	client := o.HTTPClient
	o.HTTPClient = smithyhttp.ClientDoFunc(func(req *http.Request) (*http.Response, error) {
		resp, err := client.Do(req)
		if err != nil || resp.StatusCode/100 != 2 {
			return resp, err
		}
		defer resp.Body.Close()
		body, err := readBody(resp.Body, resp.ContentLength)
		if err == nil && !listingRoot.Match(body) {
			err = errNoListing
		}
		resp.Body = io.NopCloser(bytes.NewReader(body))
		return resp, err
	})
}

// readPage requests a page with list. XML cannot hold a key with a control character, so a malformed page is requested
// again with encoded keys. Other pages are not, because some servers encode keys wrongly or without saying so.
func (b *s3Bucket) readPage(
	ctx context.Context, l objstore.PageRequest, list func(context.Context, types.EncodingType) (listed, error),
) (objstore.Page, error) {
	request := func(encoding types.EncodingType) (listed, error) {
		attempt, dog := b.beginAttempt(ctx)
		defer dog.stop()
		return list(attempt, encoding)
	}
	out, err := request("")
	if _, malformed := errors.AsType[*xml.SyntaxError](err); malformed {
		if encoded, failed := request(types.EncodingTypeUrl); failed == nil && encoded.encoding == types.EncodingTypeUrl {
			return pageOf(encoded, l)
		}
	}
	if err != nil {
		return objstore.Page{}, fmt.Errorf("cannot list objects under %q: %w", l.Prefix, err)
	}
	return pageOf(out, l)
}

// refusesKind reports whether the server may not support this kind of request.
func refusesKind(e *objstore.RequestError) bool {
	return e.Status == http.StatusNotImplemented || e.Status == http.StatusMethodNotAllowed || e.Status == http.StatusBadRequest && !e.Temporary && !e.Outdated
}

// listFirst requests a page with version 1 of ListObjects.
func (b *s3Bucket) listFirst(ctx context.Context, l objstore.PageRequest, after string) (objstore.Page, error) {
	in := &s3.ListObjectsInput{Bucket: &b.bucket, Prefix: &l.Prefix}
	if l.Dirs {
		in.Delimiter = aws.String("/")
	}
	if after != "" {
		in.Marker = &after
	}
	return b.readPage(ctx, l, func(attempt context.Context, encoding types.EncodingType) (listed, error) {
		in.EncodingType = encoding
		out, err := b.client.ListObjects(attempt, in, b.home.option, requireListing)
		if err != nil {
			return listed{}, b.failed(ctx, attempt, err)
		}
		return listed{out.Contents, out.CommonPrefixes, out.EncodingType, aws.ToBool(out.IsTruncated), ""}, nil
	})
}

// listed is a page of either version as the server returned it.
type listed struct {
	contents []types.Object
	prefixes []types.CommonPrefix
	encoding types.EncodingType
	cut      bool
	next     string
}

// text decodes a key. Some servers encode keys unrequested, and set the encoding type.
func (p *listed) text(key *string) string {
	if p.encoding != types.EncodingTypeUrl {
		return aws.ToString(key)
	}
	decoded, err := url.QueryUnescape(aws.ToString(key))
	if err != nil {
		return aws.ToString(key)
	}
	return decoded
}

func pageOf(out listed, l objstore.PageRequest) (objstore.Page, error) {
	p := objstore.Page{Next: out.next}
	last := ""
	if l.Dirs {
		for _, d := range out.prefixes {
			dir := out.text(d.Prefix)
			p.Dirs = append(p.Dirs, dir)
			// A name after all keys of the directory: some servers would continue with the rest of these.
			last = max(last, strings.TrimSuffix(dir, "/")+"0")
		}
	} else {
		p.Objects = make([]objstore.ObjectInfo, 0, len(out.contents))
	}
	for _, o := range out.contents {
		key := out.text(o.Key)
		if !l.Dirs || key > last {
			last = key // The server knows its own order, in which the last key need not be the greatest.
		}
		// Consoles create objects whose key ends with a slash as directories.
		if !l.Dirs && !strings.HasSuffix(key, "/") {
			p.Objects = append(p.Objects, objstore.ObjectInfo{Key: key, Size: aws.ToInt64(o.Size), ModTime: aws.ToTime(o.LastModified)})
		}
	}
	switch {
	case !out.cut:
		p.Next = ""
	case p.Next == "" && last == "":
		return objstore.Page{}, fmt.Errorf("cannot list objects under %q: the server says that more results follow, "+
			"but sent no continuation token or key to resume from", l.Prefix)
	case p.Next == "":
		p.Next = afterMark + last
	}
	return p, nil
}
