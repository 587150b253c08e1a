package logline

import "slices"

// nameRank says how sure it is that a field of some name holds a part of a request.
type nameRank uint8

const (
	// foreignName ends like the name of the part, but means something else.
	foreignName nameRank = iota
	// doubtfulName may mean something else, as upstream_status does.
	doubtfulName
	// guessedName has the usual ending.
	guessedName
	// relatedName is a name of the conventions for nearly the same, such as the route for the path.
	relatedName
	// exactName is the name that the semantic conventions of OpenTelemetry have, or once had, for the part.
	exactName
)

var exactNames = [Parts][]string{
	Status:    {"http_response_status_code", "http_status_code"},
	Method:    {"http_request_method", "http_method"},
	Path:      {"url_path", "http_target"},
	Duration:  {ServedDuration, "http_client_request_duration"},
	Client:    {"client_address", "http_client_ip"},
	UserAgent: {"user_agent_original", "http_user_agent"},
	Bytes:     {"http_response_body_size"},
}

var relatedPaths = []string{"http_route", "url_full", "url_original", "http_url"}

// foreignPaths are the beginnings of the names that the conventions give to files and to the addresses of other things.
var foreignPaths = []string{"process_", "code_", "file_", "log_file_", "db_", "vcs_", "k8s_", "container_"}

// rankOf returns the rank of a name that Part.NamedBy accepts, among a record's attributes or a line's fields.
//
// Skip indexes store whether a line has a request, and its status. So in a line the conventions choose only the path,
// and a foreign one is taken if there is no other.
func rankOf(p Part, name []byte, isAttribute bool) nameRank {
	is := func(known string) bool { return known == string(name) }
	begins := func(prefix string) bool { return hasPrefixAt(name, 0, prefix) }
	switch {
	case (isAttribute || p == Path) && slices.ContainsFunc(exactNames[p], is):
		return exactName
	case p == Status && !isOwnStatus(name):
		return doubtfulName
	case p != Path:
		return guessedName
	case isAttribute && slices.ContainsFunc(relatedPaths, is):
		return relatedName
	case !slices.ContainsFunc(foreignPaths, begins):
		return guessedName
	case isAttribute:
		return foreignName
	}
	return doubtfulName
}
