// Replay sends recordings of the shop to a running store, so that the last one ends now.
package main
