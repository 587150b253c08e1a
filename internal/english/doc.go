// Package english writes counts for people to read.
package english
