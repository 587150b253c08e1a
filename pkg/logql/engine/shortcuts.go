package engine

import (
	"logstore/internal/shortcut"
	"logstore/pkg/logql/pipeline"
)

// byPlacement is made from the enumeration, so that the model test must reach a new placement.
var byPlacement = func() (counters [placements]*shortcut.Counter) {
	for p, name := range [placements]string{
		afterScan:    "aggregation: after the scan",
		summedInScan: "aggregation: summed in the scan",
		mergedInScan: "aggregation: merged in the scan",
		nestedInScan: "aggregation: nested in the scan",
	} {
		counters[p] = shortcut.New(name)
	}
	return counters
}()

var (
	stagesLeftOut      = shortcut.New("stage: left out for lack of an effect")
	readByWorkers      = shortcut.New("chunk: read from memory by the workers")
	byUniqueLabel      = shortcut.New("aggregation: by a label that is unique to each line")
	blocksWithoutError = shortcut.New("block: parsed up to the required labels, as no line has an error")
)

var (
	uniqueLabelSwitch    = shortcut.NewSwitch("unique-label")
	decodedBlocksSwitch  = shortcut.NewSwitch("decoded-blocks")
	residentBlocksSwitch = shortcut.NewSwitch("resident-blocks")
)

// countRewrites counts how a plan differs from the query as it is written.
func (p *rangePlan) countRewrites() {
	byPlacement[p.placement].Taken(1)
	written := p.agg.Query.Stages
	stagesLeftOut.Taken(len(written) - len(pipeline.Effective(written)))
}
