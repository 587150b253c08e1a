// Package redact removes the secrets from addresses: users, passwords and the values of parameters, which are often tokens.
// Code that shows, logs or reports an address, or an error that may have one, must use it.
//
// It also hides from clients where the store keeps its data: see Places.
package redact
