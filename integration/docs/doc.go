// Package docs runs the commands of the documents, and looks up the links, flags, keys and metrics that they name.
package docs
