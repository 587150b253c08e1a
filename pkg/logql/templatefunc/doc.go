// Package templatefunc has the functions of the templates of line_format and label_format, and their limits.
//
// Parse compiles a Template once for a query. Each goroutine runs it with a Runner of its own, which gets an Entry and
// the Budget of that entry. The package knows nothing of streams or of other stages.
//
// A template comes from a client, and a short one can make very long text or loop for ever. So there are three limits:
//
//   - Text. A function that can make a text longer checks the budget before it allocates (text.go).
//   - Steps. Parse puts calls into loops and defined templates, which count against the budget and end the template
//     when its query has ended (steps.go).
//   - Regular expressions. A template may compute them, so a RegexpCache bounds their memory (regexps.go).
//
// funcs.go lists the functions. Those that depend only on their arguments are in staticFuncs, and those that read the
// clock in clockFuncs; the others are methods of Runner.
package templatefunc
