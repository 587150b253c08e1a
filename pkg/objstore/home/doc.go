// Package home keeps one kind of state, such as the rule groups, in one object store: its home. When the configuration
// names another home, the state is carried over once, but only in the plain case: both stores can be read, and their
// records say which one has the state. In every other case the state is unsettled. Nothing is then copied or removed
// until the stores answer or an operator calls Home.Settle. The table in decide.go is the whole decision. A member's
// disk has no part in it.
//
// Terms:
//
//   - record: an object that says whether the state lives in its store, is arriving, has left, or lives elsewhere
//     (FORMAT.md). Its ID tells the state of one installation from that of another. Its epoch grows with each move.
//   - item: the unit that is carried, such as an object or a delete request.
//
// The stores of all periods get a record. So a former home is noticed even if the configuration no longer names it.
//
// # A move
//
//  1. The new store gets the record "arriving", so that a crash leaves no half of the state that looks whole.
//  2. The old store gets the record "left". A member reads the record after each write. If the state has left
//     meanwhile, the member repeats the write in the new home. So the copy misses no write.
//  3. The items are copied. Items that the new store has from an earlier stay are replaced or removed.
//  4. The new store gets the record "home".
//
// Nothing is removed from the old store. Members get a new configuration one by one, so the state moves only when all
// of them want the same home (peers.go). A member that has missed a move finds it in the record, which it reads again
// before it uses the state.
//
// If the old store is a directory, each member may have had its own. The others then add their items (directories.go).
//
// Before a client is told that an item is deleted or absent, its owner asks whether that will hold (removal.go).
// Rules that vanish together with a marker object are reported as lost (emptied.go).
//
// Lock order: acting, deciding. Both serialize I/O.
package home
