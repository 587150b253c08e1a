// Package security tests authentication, TLS, the isolation of tenants, and the handling of secrets and bad input.
package security
