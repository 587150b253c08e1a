// Package rendezvous implements rendezvous hashing (highest random weight). Each key ranks all nodes by a hash of the
// key and the node's name. All processes that know the same nodes find the same ranking, and a node that comes or goes
// changes the first choice of only its own share of the keys.
package rendezvous
