// Package imagehealth tells the health check of the container image where the store of its container answers.
//
// The check is a process of its own, and knows neither the store's flags nor the file that the store read at its
// start. So the store keeps its URL in an anonymous file in memory, which the check reads through /proc. Unlike a file
// on disk, that needs no writable directory, is not shared with other containers, and ends with the process.
package imagehealth
