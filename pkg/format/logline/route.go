package logline

import (
	"bytes"
	"regexp"
	"unicode/utf8"
)

const (
	// RouteWildcard stands for an ID in a route, as it stands for a variable in a pattern.
	RouteWildcard = "<_>"
	// MaxRouteSegments is the number of segments of a path after which the rest is a wildcard.
	MaxRouteSegments = 12
	// maxSegmentBytes is the length from which a segment is an ID.
	maxSegmentBytes = 64

	// RouteAttribute is the name that the semantic conventions of OpenTelemetry give the route.
	RouteAttribute = "http_route"
)

var apiVersion = regexp.MustCompile(`^v\d\d?(\.\d\d?|(alpha|beta)\d?)?$`)

// MayComeFromPath reports whether a route that begins with a text may be made of a path. Any other route is the value
// of a field whose name ends in "route".
func MayComeFromPath(prefix string) bool {
	return prefix == "" || prefix[0] == '/'
}

// withoutHost returns the path of a target. Proxies log the whole URL of an HTTP/2 request.
func withoutHost(target []byte) []byte {
	if at(target, 0) == '/' {
		return target
	}
	_, rest, _ := bytes.Cut(target, []byte("://"))
	if i := bytes.IndexByte(rest, '/'); i >= 0 {
		return rest[i:]
	}
	return []byte{'/'}
}

// AppendRoute appends a path with wildcards for its IDs: the segments with a digit, except for versions such as v1, and
// the segments that cannot stand in a pattern.
func AppendRoute(dst, path []byte) []byte {
	for i := 0; len(path) > 0; i++ {
		if i == MaxRouteSegments {
			return append(dst, RouteWildcard...)
		}
		segment, rest, more := bytes.Cut(path, []byte{'/'})
		isID := bytes.ContainsAny(segment, "0123456789@<") && (segment[0] != 'v' || !apiVersion.Match(segment))
		if isID || len(segment) >= maxSegmentBytes || !utf8.Valid(segment) {
			segment = []byte(RouteWildcard)
		}
		dst = append(dst, segment...)
		if more {
			dst = append(dst, '/')
		}
		path = rest
	}
	return dst
}

// routeInPairs returns the value of RouteAttribute in a line of plain text, or nil.
func (r *Reader) routeInPairs(line []byte) (route []byte) {
	if bytes.Contains(line, []byte(Route.String())) {
		r.Values(line, RouteAttribute, func(f *Field) bool {
			route = f.Value
			return false
		})
	}
	return route
}
