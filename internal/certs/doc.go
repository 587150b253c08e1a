// Package certs makes TLS configurations for servers (Server) and clients (Client) from files. It reads certificates,
// keys and client authorities again when their files change, so a renewed certificate needs no restart. New
// connections get the new certificate; existing connections continue.
//
// A watcher has one set of files. It reads them when a connection is made or the metrics are collected, at most once a
// second. It has no goroutine.
// Files may be bad, or may not fit together yet, for example when the certificate was replaced and its key was not.
// Then the last good files stay in use, and a metric and the log report the failure.
package certs
