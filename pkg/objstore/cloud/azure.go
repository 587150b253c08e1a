package cloud

import (
	"bytes"
	"encoding/xml"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"logstore/pkg/objstore"
)

// azure is the provider for one container of Azure Blob Storage, with its REST API.
type azure struct {
	container string // escaped
}

const (
	azureVersion = "2021-12-02"
	azureStamp   = "X-Ms-Meta-Logstore_crc32c"
	azureExists  = "BlobAlreadyExists"
	// azureDirectory is the resource type of directories. They are no objects, though they are listed as empty blobs
	// and can be read as such: an account with a hierarchical namespace has a directory for each part of a name, also
	// after the last file in it was deleted.
	azureDirectory = "directory"
)

// holds reports whether key has no backslash, which Azure takes for a slash.
func (a azure) holds(key string) bool { return !strings.Contains(key, "\\") }

// Azure drops the dots at the end of a name between slashes, so that the logs of tenant "a." would be stored with
// those of "a". Such names get a tilde after the dots.
const azureDotEnd = "~"

// endsInDot reports whether a name between slashes ends in a dot, or in a dot with tildes, which get one more.
func endsInDot(name string) bool { return strings.HasSuffix(strings.TrimRight(name, azureDotEnd), ".") }

// azureBlobName returns the name of the blob that holds the object of a key.
func azureBlobName(key string) string {
	if !strings.Contains(key, ".") {
		return key
	}
	names := strings.Split(key, "/")
	for i, name := range names {
		if endsInDot(name) {
			names[i] += azureDotEnd
		}
	}
	return strings.Join(names, "/")
}

// azureKey is the inverse of azureBlobName.
func azureKey(blob string) string {
	if !strings.Contains(blob, "."+azureDotEnd) {
		return blob
	}
	names := strings.Split(blob, "/")
	for i, name := range names {
		if endsInDot(name) {
			names[i] = strings.TrimSuffix(name, azureDotEnd)
		}
	}
	return strings.Join(names, "/")
}

func (a azure) blob(method, key string) restRequest {
	path := "/" + a.container
	for name := range strings.SplitSeq(azureBlobName(key), "/") {
		path += "/" + url.PathEscape(name)
	}
	return restRequest{method: method, path: path, header: map[string]string{"X-Ms-Version": azureVersion}}
}

func (a azure) put(key string, body []byte, create bool) restRequest {
	r := a.blob(http.MethodPut, key)
	r.parts = [][]byte{body}
	r.header["X-Ms-Blob-Type"], r.header["Content-Type"] = "BlockBlob", "application/octet-stream"
	r.header[azureStamp] = stampOf(body).String()
	if create {
		r.header["If-None-Match"] = "*"
	}
	return r
}

func (a azure) get(key string) restRequest { return a.blob(http.MethodGet, key) }

func (a azure) stat(key string) restRequest { return a.blob(http.MethodHead, key) }

func (a azure) remove(key string) restRequest {
	r := a.blob(http.MethodDelete, key)
	r.header["X-Ms-Delete-Snapshots"] = "include" // An object with snapshots could not be deleted otherwise.
	return r
}

func (a azure) list(l objstore.PageRequest) restRequest {
	r := restRequest{method: http.MethodGet, path: "/" + a.container, header: map[string]string{"X-Ms-Version": azureVersion}}
	r.query = url.Values{"restype": {"container"}, "comp": {"list"}}
	if l.Prefix != "" {
		dir, rest := path.Split(l.Prefix)
		r.query.Set("prefix", azureBlobName(dir)+rest)
	}
	if l.Dirs {
		r.query.Set("delimiter", "/")
	}
	if l.Token != "" {
		r.query.Set("marker", l.Token)
	}
	return r
}

func (a azure) described(header http.Header, _ []byte) (objstore.ObjectInfo, error) {
	var info objstore.ObjectInfo
	var err error
	if info.Size, err = strconv.ParseInt(header.Get("Content-Length"), 10, 64); err == nil {
		info.ModTime, err = http.ParseTime(header.Get("Last-Modified"))
	}
	return info, err
}

func (a azure) stamped(header http.Header) (checksumMeta, bool) {
	return parseStamp(map[string]string{stampName: header.Get(azureStamp)})
}

// listedName is a name in a listing, escaped if XML could not hold it.
type listedName struct {
	Encoded bool   `xml:",attr"`
	Text    string `xml:",chardata"`
}

func (n listedName) key() string {
	if n.Encoded {
		if name, err := url.PathUnescape(n.Text); err == nil {
			return azureKey(name)
		}
	}
	return azureKey(n.Text)
}

func (a azure) page(body []byte, l objstore.PageRequest) (objstore.Page, error) {
	var answer struct {
		XMLName xml.Name `xml:"EnumerationResults"` // Other XML must not pass for an empty listing.
		Blobs   struct {
			Blob []struct {
				Name       listedName
				Properties struct {
					Size         int64  `xml:"Content-Length"`
					Modified     string `xml:"Last-Modified"`
					ResourceType string
				}
			}
			BlobPrefix []struct{ Name listedName }
		}
		NextMarker string
	}
	if err := xml.Unmarshal(bytes.TrimPrefix(body, []byte("\xef\xbb\xbf")), &answer); err != nil {
		return objstore.Page{}, err
	}
	p := objstore.Page{Next: answer.NextMarker}
	if l.Dirs {
		for _, dir := range answer.Blobs.BlobPrefix {
			p.Dirs = append(p.Dirs, dir.Name.key())
		}
		slices.Sort(p.Dirs)
		return p, nil
	}
	for _, b := range answer.Blobs.Blob {
		if b.Properties.ResourceType == azureDirectory {
			continue
		}
		modified, err := time.Parse(http.TimeFormat, b.Properties.Modified)
		if err != nil {
			return objstore.Page{}, err
		}
		if key := b.Name.key(); !strings.HasSuffix(key, "/") {
			p.Objects = append(p.Objects, objstore.ObjectInfo{Key: key, Size: b.Properties.Size, ModTime: modified})
		}
	}
	slices.SortFunc(p.Objects, func(a, b objstore.ObjectInfo) int { return strings.Compare(a.Key, b.Key) })
	return p, nil
}

// refusal takes the code from a header, since the response to a HEAD has no body.
func (a azure) refusal(header http.Header, body []byte) (code, message string) {
	var answer struct{ Message string }
	_ = xml.Unmarshal(bytes.TrimPrefix(body, []byte("\xef\xbb\xbf")), &answer)
	message, _, _ = strings.Cut(answer.Message, "\n")
	return header.Get("X-Ms-Error-Code"), message
}

func (a azure) missingBucket(code, _ string) bool { return code == "ContainerNotFound" }
