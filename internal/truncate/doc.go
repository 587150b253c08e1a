// Package truncate shortens the text that a refusal shows. So the answer to an absurdly long label, query or parameter is
// still short. Code that refuses a text quotes it once, by Short.
package truncate
