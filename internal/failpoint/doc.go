// Package failpoint implements fault injection: named places in the code at which a test can make the process crash,
// fail or wait.
//
// A package declares its points as variables. It calls them where a failure would do the most harm:
//
//	var uploaded = failpoint.New("shipper/uploaded", "an index file is in the bucket, its local file is not dropped yet")
//
//	if err := uploaded.Hit(); err != nil {
//		return err
//	}
//
// A point that is off costs one atomic load. There are two ways to switch points on: the environment variable
// LOGSTORE_FAILPOINTS, which main passes to Activate, and Enable in a test. The text is a list of point=action,
// separated by semicolons. The actions are:
//
//	kill         the process kills itself with SIGKILL: nothing is flushed, nothing is cleaned up
//	error        Hit returns ErrInjected
//	sleep(1s)    Hit waits
//	off          nothing happens
//
// N*action starts the action at the N-th pass. The first N-1 passes do nothing: "shipper/uploaded=3*kill".
//
// Table lists all points with a description. So a test that tries them all needs no list of its own.
//
// The points are compiled into every binary. So a test kills the same binary that is shipped. This differs from
// go.etcd.io/gofail, where a tool turns comments into code before the build.
package failpoint
