// Package network is the seam between a member and its sockets. The program uses the sockets of the operating system.
// The model test gives each member a network in memory, which runs on virtual time and can be partitioned.
package network
