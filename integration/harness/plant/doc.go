// Command plant lets scripts/planted-bugs.sh compile the store once for all planted bugs.
//
//	plant DIRECTORY PATCH...
//
// It runs in the root of the checkout, which it does not change. It writes DIRECTORY/overlay.json for go build
// -overlay, and the files that the overlay names. In these, each function that a patch changes has both bodies. The
// patched body runs if LOGSTORE_PLANTED is the name of the patch, without its extension.
//
// So a patch may change only the bodies of functions, and the imports that these need.
package main
