// Package shop replays what the OpenTelemetry SDKs of a small shop have exported. README.md describes the services and
// the recordings, and says how to add an incident.
package shop
