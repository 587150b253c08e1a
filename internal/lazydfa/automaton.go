package lazydfa

import (
	"encoding/binary"
	"regexp/syntax"
	"slices"
	"sync"
	"sync/atomic"
)

// A state is the offset of its row in the table. The first row is unused, so these values are no offsets.
const (
	// unknown marks a transition that has not been computed.
	unknown = iota
	// matched and failed end the search.
	matched
	failed
)

const (
	// instBytes is the memory for an instruction: the instruction itself, and its place in the scratch memory.
	instBytes = 56
	// stateBytes is the memory for a state, besides its row and its key.
	stateBytes = 80
	// firstRows is the number of rows that a table has at first.
	firstRows = 8
	// A table has pairs if it has at most so many classes and states.
	maxPairedClasses = 16
	maxPairedStates  = 1024
)

// automaton is the part of an expression's automaton that texts have needed so far.
type automaton struct {
	*alphabet
	dfa  *DFA
	prog *syntax.Prog
	// charge belongs to the budget.
	charge *charge
	// classes is the number of classes, and paired is set if the rows have their pairs, too.
	classes uint32
	paired  bool
	// width is the length of a row. It is also the state at the start of a text.
	width uint32
	// anchored is set if a match can only begin at the start of the text.
	anchored bool
	// asserts is set if the program has assertions, which depend on the previous rune.
	asserts bool

	// table is replaced by a larger copy when it is full. The old table stays correct, but learns nothing.
	table atomic.Pointer[table]
	// frozen is set once the automaton may not grow any more.
	frozen atomic.Bool

	mu sync.Mutex
	// keys has the key of each row: an example of the previous rune, and the instructions at which threads wait.
	keys   []string
	states map[string]uint32
	bytes  int
	// The remaining fields are scratch memory. An instruction has been visited if its mark equals round.
	marks   []uint32
	round   uint32
	pending []uint32
	next    []uint32
	key     []byte
}

// The examples of the previous rune in a key.
const (
	atStart      = 0
	afterWord    = 'a'
	afterNewline = '\n'
	afterOther   = ' '
)

// newAutomaton returns nil if the expression is too large. The caller must charge the budget for its bytes.
func newAutomaton(dfa *DFA) *automaton {
	tree, err := syntax.Parse(dfa.expr, syntax.Perl)
	if err != nil {
		return nil
	}
	prog, err := syntax.Compile(tree.Simplify())
	if err != nil || len(prog.Inst)*instBytes > maxBytes/2 {
		return nil
	}
	letters := newAlphabet(prog)
	if letters == nil {
		return nil
	}

	a := &automaton{
		alphabet: letters,
		dfa:      dfa,
		prog:     prog,
		classes:  uint32(len(letters.examples)),
		anchored: prog.StartCond()&syntax.EmptyBeginText != 0,
		asserts:  slices.ContainsFunc(prog.Inst, func(i syntax.Inst) bool { return i.Op == syntax.InstEmptyWidth }),
		keys:     []string{"", string(rune(atStart))},
		marks:    make([]uint32, len(prog.Inst)),
	}
	a.width = a.classes
	a.paired = a.classes <= maxPairedClasses && !dfa.unpaired.Load()
	if a.paired {
		a.width += a.classes * a.classes
	}
	a.states = map[string]uint32{a.keys[1]: a.width}
	a.table.Store(new(make(table, firstRows*a.width)))
	a.bytes = len(prog.Inst)*instBytes + letters.bytes() + 4*firstRows*int(a.width) + firstRows*stateBytes
	return a
}

// transition computes the state that follows a state for a class, and its cost in instructions. The state is unknown if
// there is no memory for it.
func (a *automaton) transition(state, class uint32) (next uint32, cost int) {
	if a.frozen.Load() && class != endOfText {
		return (*a.table.Load())[state+class].Load(), 0
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if next = (*a.table.Load())[state+class].Load(); next != unknown {
		return next, 0 // Another goroutine was faster.
	}

	r := a.examples[class]
	found, cost := a.stepLocked(a.keys[state/a.width], r)
	switch {
	case found:
		next = matched
	case class == endOfText, a.anchored && len(a.next) == 0:
		next = failed
	default:
		next = a.stateLocked(r)
	}
	(*a.table.Load())[state+class].Store(next)
	return next, cost
}

// stepLocked runs the threads of a state, and one from the start of the program, over a rune, which is -1 at the end of
// the text. It leaves the surviving threads in a.next, unless a thread finds a match before the rune.
func (a *automaton) stepLocked(key string, r rune) (found bool, cost int) {
	previous := rune(key[0])
	if previous == atStart {
		previous = -1
	}
	holds := syntax.EmptyOpContext(previous, r)

	a.round++
	a.next = a.next[:0]
	a.pending = append(a.pending[:0], uint32(a.prog.Start))
	for i := 1; i < len(key); i += 2 {
		a.pending = append(a.pending, uint32(key[i])|uint32(key[i+1])<<8)
	}
	for ; len(a.pending) > 0; cost++ {
		pc := a.pending[len(a.pending)-1]
		a.pending = a.pending[:len(a.pending)-1]
		if a.marks[pc] == a.round {
			continue
		}
		a.marks[pc] = a.round

		switch inst := &a.prog.Inst[pc]; inst.Op {
		case syntax.InstMatch:
			return true, cost
		case syntax.InstAlt, syntax.InstAltMatch:
			a.pending = append(a.pending, inst.Out, inst.Arg)
		case syntax.InstCapture, syntax.InstNop:
			a.pending = append(a.pending, inst.Out)
		case syntax.InstEmptyWidth:
			if syntax.EmptyOp(inst.Arg)&^holds == 0 {
				a.pending = append(a.pending, inst.Out)
			}
		case syntax.InstRune, syntax.InstRune1, syntax.InstRuneAny, syntax.InstRuneAnyNotNL:
			if inst.MatchRune(r) {
				a.next = append(a.next, inst.Out)
			}
		}
	}
	return false, cost
}

// stateLocked returns the state of the threads in a.next after a rune, and adds the state if it is new.
func (a *automaton) stateLocked(r rune) uint32 {
	previous := byte(afterOther)
	switch {
	case !a.asserts:
		previous = atStart
	case syntax.IsWordChar(r):
		previous = afterWord
	case r == '\n':
		previous = afterNewline
	}
	slices.Sort(a.next)
	a.key = append(a.key[:0], previous)
	for _, pc := range slices.Compact(a.next) {
		a.key = binary.LittleEndian.AppendUint16(a.key, uint16(pc)) // maxBytes allows no more instructions.
	}
	if state, known := a.states[string(a.key)]; known {
		return state
	}

	if a.paired && len(a.keys) == maxPairedStates {
		// The memory is better spent on more states. The next search begins a new automaton.
		a.dfa.unpaired.Store(true)
		a.dfa.current.CompareAndSwap(a, nil)
		a.frozen.Store(true)
		return unknown
	}

	state := uint32(len(a.keys)) * a.width
	old := *a.table.Load()
	tableIsFull := int(state) == len(old)
	needed := stateBytes + len(a.key)
	if tableIsFull {
		needed += 4 * len(old)
	}
	if a.bytes+needed > maxBytes || !a.dfa.budget.charge(a, needed) {
		a.frozen.Store(true)
		return unknown
	}
	a.bytes += needed

	if tableIsFull {
		larger := make(table, 2*len(old))
		for i := range old {
			larger[i].Store(old[i].Load())
		}
		a.table.Store(&larger)
	}
	key := string(a.key)
	a.keys = append(a.keys, key)
	a.states[key] = state
	return state
}
