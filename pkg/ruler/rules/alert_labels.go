package rules

import (
	"unicode/utf8"

	"github.com/prometheus/prometheus/model/labels"
)

// asSent returns labels as Alertmanager gets them and as the state is saved: JSON has U+FFFD for each byte that is not
// UTF-8. Alerts are identified by this form, so that they are the same ones after a restart.
func asSent(set labels.Labels) labels.Labels {
	sent := set
	set.Range(func(l labels.Label) {
		if !utf8.ValidString(l.Value) {
			sent = labels.NewBuilder(sent).Set(l.Name, string([]rune(l.Value))).Labels()
		}
	})
	return sent
}

// seriesSet is a set of series of a rule's expression.
type seriesSet map[uint64]bool

func (s seriesSet) add(series labels.Labels) { s[asSent(series).Hash()] = true }

func (s seriesSet) has(sample Sample) bool { return s[asSent(sample.Labels).Hash()] }

// series returns the series of the alerts that have reached a state.
func (as alerts) series(least State) seriesSet {
	set := seriesSet{}
	for _, a := range as {
		if a.State >= least {
			set.add(a.Series)
		}
	}
	return set
}

// takePending removes the pending alerts of some series, and returns them.
func (as alerts) takePending(of seriesSet) alerts {
	taken := alerts{}
	for h, a := range as {
		if len(of) > 0 && a.State == Pending && of.has(Sample{Labels: a.Series}) {
			taken[h] = a
			delete(as, h)
		}
	}
	return taken
}
