package lazydfa

import (
	"sync"
	"sync/atomic"

	"logstore/internal/shortcut"
)

var automataMade = shortcut.New("regular expression: matched by an automaton")

// Meter is told the cost of a search as it goes on, in bytes and instructions.
type Meter interface {
	// Work returns false to end the search.
	Work(cost int) bool
}

// pieceBytes is how much text is searched between two reports to the Meter.
const pieceBytes = 32 << 10

// DFA is the automaton of an expression. It is safe for concurrent use.
type DFA struct {
	expr   string
	budget *budget
	// current is nil before the first use, and after the budget has dropped it.
	current atomic.Pointer[automaton]
	// lostBytes is the memory of the automata that the budget has dropped.
	lostBytes atomic.Int64
	// unpaired is set once the automaton has had too many states for rows with pairs.
	unpaired atomic.Bool
	// tooLarge is set if the expression can have no automaton.
	tooLarge atomic.Bool

	// mu lets one goroutine make the automaton.
	mu sync.Mutex
}

// New returns the automaton of an expression in the syntax of regexp.Compile. It does no work before its first use.
func New(expr string) *DFA { return &DFA{expr: expr, budget: processBudget} }

// Match reports whether a text has a match. decided is false if the automaton has no memory for this text, or if the
// expression is invalid or too large. If the meter ends the search, the text counts as having no match.
func (d *DFA) Match(meter Meter, text []byte) (match, decided bool) {
	a := d.current.Load()
	if a == nil {
		a = d.begin()
	}
	if a == nil {
		return false, false
	}

	state := a.width
	for at := 0; at < len(text) && state > failed; {
		end := min(len(text), at+pieceBytes)
		if !meter.Work(end - at) {
			return false, true
		}
		state, at = a.search(meter, state, text, at, end)
	}
	if state > failed {
		next := (*a.table.Load())[state+endOfText].Load()
		if next == unknown {
			next = a.learn(meter, state, endOfText)
		}
		state = next
	}
	return state == matched, state != unknown
}

// begin makes the automaton. It returns nil if the expression gets none.
func (d *DFA) begin() *automaton {
	if d.tooLarge.Load() || d.lostBytes.Load() > maxLostBytes {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if a := d.current.Load(); a != nil || d.tooLarge.Load() {
		return a
	}
	a := newAutomaton(d)
	if a == nil {
		d.tooLarge.Store(true)
		return nil
	}
	bytes := a.bytes
	d.current.Store(a)
	d.budget.charge(a, bytes)
	automataMade.Taken(1)
	return a
}
