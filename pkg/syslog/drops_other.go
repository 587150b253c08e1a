//go:build !linux

package syslog

import "net"

// socketDrops reports that only Linux tells how many datagrams it has dropped for a socket.
func socketDrops(*net.UDPConn) (drops uint32, ok bool) { return 0, false }
