// Package diskbudget owns the budget of each file system that a member writes to. The data of the member and the files
// of other programs come first. Caches get what is left, and give it back when others need it.
//
// Terms:
//
//   - volume: one file system. Directories are on the same volume if they have the same device number.
//   - owner: a kind of data with its directories, such as the write-ahead log. The budget measures owners, and never
//     refuses them anything.
//   - cache: files that can be made again. A cache has an Account, and takes bytes from it before it writes them.
//   - limit: the usage of a volume at which pushes are refused.
//   - allowance: the bytes that all caches of a volume may have together. It ends well below the limit (volume.go).
//
// Caches give space back in three ways. Run trims them to the allowance each second. A writer calls Trim before it
// refuses a push. A writer that got ENOSPC calls Evacuate, which empties the caches whatever the system reports about
// the volume: a quota or a lack of inodes does not show there.
//
// Files on a tmpfs count against the memory limit of the process. So the caches of all such volumes together also stay
// within a share of the memory.
//
// Sizes count the blocks that files occupy. All methods of a nil Budget and of a nil Account work, and set no bounds.
//
// # Locks
//
// Lock order: volume.trimming, the locks of caches, Budget.mu. volume.trimming is held while caches remove files, and
// volume.taking while the system is asked for the usage of the volume. No lock is held while a timer is waited for.
package diskbudget
