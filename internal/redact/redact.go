package redact

import (
	"errors"
	"regexp"
	"strings"
)

// Hidden replaces a secret.
const Hidden = "<redacted>"

// parameter matches a parameter of an address. Its name ends at the first "="; one without a name is redacted as a whole.
var parameter = regexp.MustCompile(`([?&;#])([^=&;?#\s]*=)?([^&;\s]*)`)

func hideParameters(s string) string {
	return parameter.ReplaceAllStringFunc(s, func(found string) string {
		m := parameter.FindStringSubmatch(found)
		if m[3] == "" {
			return found
		}
		return m[1] + m[2] + Hidden
	})
}

// URL redacts user, password and the values of all parameters in an address, with or without a scheme, or in a list of
// addresses. A secret may have any character, even an "@" or a "/", so everything up to the last "@" is redacted.
func URL(s string) string {
	if at := strings.LastIndexByte(s, '@'); at >= 0 {
		from := 0
		if i := strings.Index(s, "://"); i >= 0 && i < at {
			from = i + len("://")
		}
		s = s[:from] + Hidden + s[at:]
	}
	return hideParameters(s)
}

// address matches an address in a text, or the path and parameters of a request, which servers repeat in errors.
var address = regexp.MustCompile(
	`([A-Za-z][A-Za-z0-9+.-]*://|(?:POST )?/[^\s"'` + "`" + `?]*\?)[^\s"'` + "`" + `]+`)

// ownRequest matches the request that the store's errors advise. Its parameter is the name of a member, not a secret.
var ownRequest = regexp.MustCompile(`^POST /ring\?forget(=[^&;?#@]*)?$`)

// Text applies URL to all addresses in a text, such as the error of a client or the response of a server.
func Text(s string) string {
	if !strings.Contains(s, "://") && !strings.Contains(s, "?") {
		return s
	}
	return address.ReplaceAllStringFunc(s, func(found string) string {
		// Punctuation after an address is not part of it.
		bare := strings.TrimRight(found, ":,.;)]}>")
		if ownRequest.MatchString(bare) {
			return found
		}
		target := strings.TrimPrefix(bare, "POST ")
		return bare[:len(bare)-len(target)] + URL(target) + found[len(bare):]
	})
}

// Error returns err with its text redacted by Text.
func Error(err error) error {
	if err == nil {
		return nil
	}
	text := err.Error()
	shown := Text(text)
	if shown == text {
		return err
	}
	return &redacted{error: err, text: shown}
}

type redacted struct {
	error
	text string
}

func (r *redacted) Error() string { return r.text }

// Unwrap returns the original error, for errors.Is and errors.As. Its text may have secrets.
func (r *redacted) Unwrap() error { return r.error }

// Is reports whether the original error matches target.
func (r *redacted) Is(target error) bool { return errors.Is(r.error, target) }
