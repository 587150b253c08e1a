package model

import (
	"iter"

	"github.com/prometheus/prometheus/model/labels"
)

// The labels that name the machine of a stream. A pushed file has PushedFromLabel unless it was given HostLabel.
const (
	HostLabel       = "host"
	PushedFromLabel = "pushed_from"
)

// Readings yields the labels of a stream as they are, and then as a selector's author may mean them: a stream without
// a host has the machine that pushed it as its host. Whatever protects lines takes the safer answer of the two. Queries
// and deletions know only the first reading.
func Readings(stream labels.Labels) iter.Seq[labels.Labels] {
	return func(yield func(labels.Labels) bool) {
		if machine := stream.Get(PushedFromLabel); yield(stream) && machine != "" && !stream.Has(HostLabel) {
			yield(labels.NewBuilder(stream).Set(HostLabel, machine).Labels())
		}
	}
}
