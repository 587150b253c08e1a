package redact

import "regexp"

// kinds matches the first word of a bucket's name.
const kinds = `azure|filesystem|gcs|s3`

// places match the addresses of servers and the paths of files in errors of the standard library, of clients and of
// other members. The second group is redacted.
var places = []*regexp.Regexp{
	regexp.MustCompile(`()([A-Za-z][A-Za-z0-9+.-]*://[^\s"'` + "`" + `]*[^\s"'` + "`" + `:,.;)\]}])`),
	// Another member may name a bucket that this member does not know, even after a known one. The end of that name is
	// unknown, so the rest of the clause is redacted with it.
	regexp.MustCompile(`(\b(?:from|in) (?:` + kinds + `) (?:` + Hidden + `[^:\n]*?\b(?:` + kinds + `|under) )?)` +
		`([^:\n<][^:\n]*)`),
	regexp.MustCompile(`(\bfilesystem )(/[^\s:,']*)`),
	regexp.MustCompile(`(\b(?:tcp|udp)[46]? )([^\s:]\S*?)(:?(?:\s|$))`),
	regexp.MustCompile(`(\blookup )([^\s:]+(?: on \S+?)?)(:(?:\s|$))`),
	regexp.MustCompile(`(\bcertificate is valid for )(.+?, not [^\s:]+)`),
	regexp.MustCompile(`(\b(?:chmod|fsync|link|lstat|mkdir|open|openat|read|readdirent|remove|rename|stat|sync|unlinkat|write) )(/[^:\n]*)`),
	regexp.MustCompile(`()(\b\d{1,3}\.\d{1,3}\.\d{1,3}\.\d{1,3}\b(?::\d+)?)`),
}

// Places redacts the locations of AddBucket and AddDirectory, addresses of servers and paths of files in the text of an
// error: clients of the store must not see where it keeps its data.
func Places(s string) string {
	s = hideNames(s)
	for _, p := range places {
		s = p.ReplaceAllString(s, "${1}"+Hidden+"${3}")
	}
	return hideValues(s) // The patterns come first, because they hide whole paths.
}
