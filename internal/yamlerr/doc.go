// Package yamlerr turns the syntax errors of the YAML parser into messages that name the mistake and its line.
package yamlerr
