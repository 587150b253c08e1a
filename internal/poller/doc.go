// Package poller keeps a copy of remote state recent while it is used, and sends few requests while it is not.
package poller
