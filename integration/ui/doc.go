// Package ui tests the web page in a real browser.
package ui
