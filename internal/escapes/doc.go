// Package escapes removes the escapes of JSON, URLs, HTML and programming languages, and the colours of terminals, from
// a text whose format is not known.
package escapes
