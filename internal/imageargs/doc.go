// Package imageargs has the arguments with which the store runs in its container image if it is given none.
package imageargs
