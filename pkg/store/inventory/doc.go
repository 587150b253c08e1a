// Package inventory adds up the objects in the buckets by tenant and day, and forecasts when their disks are full.
//
// No index has the stored size of a chunk, so an inventory lists all objects. It opens none. One member does that in
// the background (Keeper), and requests only read its last result. Nothing is stored: the next member lists again.
package inventory
