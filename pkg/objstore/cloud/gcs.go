package cloud

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"logstore/internal/truncate"
	"logstore/pkg/objstore"
)

// gcs is the provider for one bucket of Google Cloud Storage, with its JSON API.
type gcs struct {
	bucket string // escaped
}

func (g gcs) holds(string) bool { return true }

func (g gcs) object(method, key string) restRequest {
	return restRequest{method: method, path: "/storage/v1/b/" + g.bucket + "/o/" + url.PathEscape(key), query: url.Values{}}
}

// put sends the checksum too, so that the store rejects a body that was damaged on its way. The boundary of the parts
// is random, since a pushed line with a known boundary could end the body.
func (g gcs) put(key string, body []byte, create bool) restRequest {
	boundary := rand.Text()
	crc := binary.BigEndian.AppendUint32(nil, stampOf(body).crc)
	about, _ := json.Marshal(map[string]string{"name": key, "crc32c": base64.StdEncoding.EncodeToString(crc)}) // it cannot fail
	a := restRequest{
		method: http.MethodPost, path: "/upload/storage/v1/b/" + g.bucket + "/o",
		query:  url.Values{"uploadType": {"multipart"}, "fields": {"size"}},
		header: map[string]string{"Content-Type": "multipart/related; boundary=" + boundary},
		parts: [][]byte{
			[]byte("--" + boundary + "\r\nContent-Type: application/json; charset=UTF-8\r\n\r\n"), about,
			[]byte("\r\n--" + boundary + "\r\nContent-Type: application/octet-stream\r\n\r\n"), body,
			[]byte("\r\n--" + boundary + "--\r\n"),
		},
	}
	if create {
		a.query.Set("ifGenerationMatch", "0")
	}
	return a
}

func (g gcs) get(key string) restRequest {
	a := g.object(http.MethodGet, key)
	a.query.Set("alt", "media")
	return a
}

const gcsFields = "name,size,updated"

func (g gcs) stat(key string) restRequest {
	a := g.object(http.MethodGet, key)
	a.query.Set("fields", gcsFields)
	return a
}

func (g gcs) remove(key string) restRequest { return g.object(http.MethodDelete, key) }

func (g gcs) list(l objstore.PageRequest) restRequest {
	a := restRequest{method: http.MethodGet, path: "/storage/v1/b/" + g.bucket + "/o", query: url.Values{"prefix": {l.Prefix}}}
	a.query.Set("fields", "nextPageToken,prefixes,items("+gcsFields+")")
	if l.Dirs {
		a.query.Set("delimiter", "/")
	}
	if l.Token != "" {
		a.query.Set("pageToken", l.Token)
	}
	return a
}

type gcsObject struct {
	Name    string
	Size    int64 `json:",string"`
	Updated time.Time
}

func (o gcsObject) info() objstore.ObjectInfo {
	return objstore.ObjectInfo{Key: o.Name, Size: o.Size, ModTime: o.Updated}
}

func (g gcs) described(_ http.Header, body []byte) (objstore.ObjectInfo, error) {
	var o gcsObject
	err := json.Unmarshal(body, &o)
	return o.info(), err
}

// stamped returns the size and checksum that the store itself computed.
func (g gcs) stamped(header http.Header) (checksumMeta, bool) {
	size, err := strconv.ParseInt(header.Get("X-Goog-Stored-Content-Length"), 10, 64)
	if err != nil || header.Get("X-Goog-Stored-Content-Encoding") == "gzip" {
		return checksumMeta{}, false // Google decompresses what another program stored with gzip.
	}
	for hash := range strings.SplitSeq(strings.Join(header.Values("X-Goog-Hash"), ","), ",") {
		if text, ok := strings.CutPrefix(strings.TrimSpace(hash), "crc32c="); ok {
			if crc, err := base64.StdEncoding.DecodeString(text); err == nil && len(crc) == 4 {
				return checksumMeta{crc: binary.BigEndian.Uint32(crc), size: size}, true
			}
		}
	}
	return checksumMeta{}, false
}

func (g gcs) page(body []byte, l objstore.PageRequest) (objstore.Page, error) {
	var answer struct {
		Kind          string
		NextPageToken string
		Prefixes      []string
		Items         []gcsObject
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return objstore.Page{}, err
	}
	// Google leaves out all members of an empty listing.
	isListing := answer.Items != nil || answer.Prefixes != nil || answer.NextPageToken != "" ||
		answer.Kind == "storage#objects" || strings.Join(strings.Fields(string(body)), "") == "{}"
	if !isListing {
		return objstore.Page{}, errNoListing
	}
	p := objstore.Page{Next: answer.NextPageToken}
	if l.Dirs {
		p.Dirs = answer.Prefixes
		return p, nil
	}
	for _, o := range answer.Items {
		if !strings.HasSuffix(o.Name, "/") { // consoles create such objects as directories
			p.Objects = append(p.Objects, o.info())
		}
	}
	return p, nil
}

// refusal parses an error in JSON. Errors of requests for an object's bytes are plain text.
func (g gcs) refusal(_ http.Header, body []byte) (code, message string) {
	var answer struct {
		Error struct {
			Message string
			Errors  []struct{ Reason string }
		}
	}
	if json.Unmarshal(body, &answer) != nil {
		return "", strings.TrimSpace(string(truncate.Prefix(body, 300)))
	}
	if len(answer.Error.Errors) > 0 {
		code = answer.Error.Errors[0].Reason
	}
	return code, answer.Error.Message
}

func (g gcs) missingBucket(_, message string) bool {
	return strings.Contains(message, "bucket does not exist")
}
