package lazydfa

import (
	"sync/atomic"
	"unicode/utf8"
)

// table has a row for each state, and in it the next state for each class.
//
// Each lookup waits for the one before it, and that wait is nearly all the time of a search. So the rows of a small
// automaton also have the next state for each pair of classes, which halves the lookups.
type table []atomic.Uint32

// search follows the runes that begin in text[at:end], and returns the state and the position after them. It returns
// earlier if the state is unknown, matched or failed.
func (a *automaton) search(meter Meter, state uint32, text []byte, at, end int) (uint32, int) {
	rows := *a.table.Load()
	for at < end {
		if a.ofByte[text[at]] != multibyte {
			if a.paired {
				state, at = rows.followPairs(&a.ofByte, a.classes, state, text[:end], at)
			}
			state, at = rows.follow(&a.ofByte, state, text[:end], at)
			if at == end {
				break
			}
		}

		class, width := uint32(a.ofByte[text[at]]), 1
		if class < firstRuneClass {
			var r rune
			r, width = utf8.DecodeRune(text[at:])
			class = a.ofRune(r)
		}
		next := rows[state+class].Load()
		if next == unknown {
			next = a.learn(meter, state, class)
			rows = *a.table.Load()
		}
		if next <= failed {
			return next, at
		}
		// If further foreign runes leave the state as it is, their number does not matter: bytes may stand for them.
		if class == a.foreign && rows[next+class].Load() == next && rows[state+foreignByte].Load() == unknown {
			rows[state+foreignByte].Store(next)
		}
		state, at = next, at+width
	}
	return state, at
}

// follow takes the known transitions of bytes from a position on, up to one that would end the search. It returns the
// last state and the position of the first byte that it has not taken.
func (t table) follow(ofByte *[256]uint8, state uint32, text []byte, at int) (uint32, int) {
	for ; at < len(text); at++ {
		next := t[state+uint32(ofByte[text[at]])].Load()
		if next <= failed {
			break
		}
		state = next
	}
	return state, at
}

// followPairs is follow for two bytes at a time. It fills in the pairs of known transitions. That needs no lock,
// because all goroutines would store the same.
func (t table) followPairs(ofByte *[256]uint8, classes, state uint32, text []byte, at int) (uint32, int) {
	for ; at < len(text)-1; at += 2 {
		first, second := uint32(ofByte[text[at]]), uint32(ofByte[text[at+1]])
		pair := &t[state+((first+1)*classes+second)]
		next := pair.Load()
		if next == unknown {
			next = t[state+first].Load()
			if next > failed {
				next = t[next+second].Load()
			}
			if next <= failed {
				break
			}
			pair.Store(next)
		}
		state = next
	}
	return state, at
}

// learn computes a transition. It returns failed if the meter ends the search.
func (a *automaton) learn(meter Meter, state, class uint32) uint32 {
	next, cost := a.transition(state, class)
	if !meter.Work(cost) {
		return failed
	}
	return next
}
