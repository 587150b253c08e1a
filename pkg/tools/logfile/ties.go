package logfile

import "cmp"

// Ties numbers the entries of one text that have the same time. The numbers of a time increase, and depend on the text
// alone: the state is small enough to be saved whole, so that a restart changes no number. The zero value is ready.
type Ties struct {
	// First is the time of the first entry.
	First int64 `json:"first"`
	// Recent has the times that appeared last, the latest first, each with the number for its next entry.
	Recent [8][2]int64 `json:"recent"`
	// The times that have left Recent lie between From and To, and their numbers were less than Floor.
	From  int64 `json:"from,omitempty"`
	To    int64 `json:"to,omitempty"`
	Floor int64 `json:"floor,omitempty"`
}

// TiesAfter returns the state after entries up to a time, of which it is only known that their numbers were less than
// floor.
func TiesAfter(last, floor int64) Ties {
	return Ties{First: last, Recent: [8][2]int64{{last, floor}}, From: 1, To: last, Floor: floor}
}

// next returns the lowest number that an entry with a time can have.
func (t *Ties) next(at int64) int64 {
	for i := range t.Recent {
		if t.Recent[i][0] == at {
			return t.Recent[i][1]
		}
	}
	if t.From <= at && at <= t.To {
		return t.Floor
	}
	return 0
}

// last returns the time that has appeared last.
func (t *Ties) last() int64 { return t.Recent[0][0] }

// newest returns the highest time so far.
func (t *Ties) newest() int64 {
	newest := t.To
	for i := range t.Recent {
		newest = max(newest, t.Recent[i][0])
	}
	return newest
}

// record notes that an entry with a time has got a number.
func (t *Ties) record(at, number int64) {
	t.First = cmp.Or(t.First, at)
	for i := range t.Recent {
		if t.Recent[i][0] == at {
			t.Recent[i][1] = number + 1
			return
		}
	}

	if oldest := t.Recent[len(t.Recent)-1]; oldest[0] != 0 {
		t.From = min(cmp.Or(t.From, oldest[0]), oldest[0])
		t.To = max(t.To, oldest[0])
		t.Floor = max(t.Floor, oldest[1])
	}
	copy(t.Recent[1:], t.Recent[:])
	t.Recent[0] = [2]int64{at, number + 1}
}
