package redact

import "regexp"

// places match the addresses of servers and the paths of files in errors of the standard library and of clients. The second
// group is redacted.
var places = []*regexp.Regexp{
	regexp.MustCompile(`()([A-Za-z][A-Za-z0-9+.-]*://[^\s"'` + "`" + `]*[^\s"'` + "`" + `:,.;)\]}])`),
	regexp.MustCompile(`(\b(?:from|in) (?:azure|filesystem|gcs|s3) )([^:\n]+)`),
	regexp.MustCompile(`(\b(?:tcp|udp)[46]? )([^\s:]\S*?)(:?(?:\s|$))`),
	regexp.MustCompile(`(\blookup )([^\s:]+(?: on \S+?)?)(:(?:\s|$))`),
	regexp.MustCompile(`(\bcertificate is valid for )(.+?, not [^\s:]+)`),
	regexp.MustCompile(`(\b(?:chmod|fsync|link|lstat|mkdir|open|openat|read|readdirent|remove|rename|stat|sync|unlinkat|write) )(/[^:\n]*)`),
	regexp.MustCompile(`()(\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b(?::\d+)?)`),
}

// Places redacts addresses of servers and paths of files in the text of an error: clients of the store must not see where
// it keeps its data.
func Places(s string) string {
	for _, p := range places {
		s = p.ReplaceAllString(s, "${1}"+Hidden+"${3}")
	}
	return s
}
