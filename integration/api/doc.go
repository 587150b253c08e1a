// Package api tests the HTTP API of a running store, with the clients that people use.
package api
