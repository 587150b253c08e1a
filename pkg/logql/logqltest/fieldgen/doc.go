// Package fieldgen generates random lines and queries for tests of parsers and of the columns of their fields.
package fieldgen
