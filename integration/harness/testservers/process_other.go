//go:build !linux

package testservers

import (
	"net"
	"os/exec"
	"strconv"
)

// dieWithParent has no effect on this system.
func dieWithParent(*exec.Cmd) {}

// reservePort checks that a port is free now. It cannot reserve it.
func reservePort(port int) (release func(), err error) {
	l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	if err != nil {
		return nil, err
	}
	return func() {}, l.Close()
}
