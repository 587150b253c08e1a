// Package app builds a logstore process bottom up, runs it and stops it top down. It is the only package that imports
// all the others. It holds no settings of its own: package componentconfig converts the configuration.
//
// # Start
//
// New builds the parts in this order: storage (buckets, shipper and store), ring, calls between members, ingester,
// distributor, compactor, querier, ruler and the HTTP API. Run starts them. HTTP is served from the first moment, so
// that /ready can report the progress of the WAL replay. Pushes and queries are served when the replay has ended.
//
// # Stop
//
// The order of a graceful shutdown has two aims: nothing that was acknowledged is lost, and no request is rejected
// without need.
//
//	the member is LEAVING       other members take its pushes, /ready fails
//	the log is sealed           it is trusted after a kill and a reboot; a single store seals it before the flush
//	the stop is recorded        queries warn if it is cut off and the disks are lost
//	shutdown_delay passes       load balancers stop sending requests here
//	syslog stops                the messages that have arrived are pushed
//	HTTP stops                  requests that are running are finished
//	the ingester flushes        unflushed chunks are transferred to other members, or stay in the log
//	the shipper uploads         its tables have the rows of the chunks just flushed; or other members take them
//	the register is told        whether lines are left; if so, the member counts as a missing replica
//	the peers are told          to flush, if what they have taken lacks replicas, or if lines are left
//	the member is LEFT          then its calls to other members end
//	everything else closes
package app
