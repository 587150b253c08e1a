package sample

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/labels"

	"logstore/pkg/model"
)

// blockSurvey is an engine.Thinning that reads no block, but counts the blocks of each service.
type blockSurvey struct {
	// byService is false if the query may change the service of a line. All streams then count as one service.
	byService bool

	// mu guards the fields while a query runs.
	mu     sync.Mutex
	total  int64
	blocks map[string]int64
	// firstLot has the lowest lot among the blocks of each service.
	firstLot map[string]uint64
}

func newBlockSurvey(byService bool) *blockSurvey {
	return &blockSurvey{byService: byService, blocks: map[string]int64{}, firstLot: map[string]uint64{}}
}

func (s *blockSurvey) service(stream labels.Labels) string {
	if !s.byService {
		return ""
	}
	return stream.Get(serviceLabel)
}

// Block implements engine.Thinning.
func (s *blockSurvey) Block(stream labels.Labels, lot uint64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	service := s.service(stream)
	if s.blocks[service] == 0 || lot < s.firstLot[service] {
		s.firstLot[service] = lot
	}
	s.blocks[service]++
	s.total++
	return false
}

// Entries implements engine.Thinning.
func (*blockSurvey) Entries(labels.Labels) (func([]model.Pair) int64, int64) { return constantRate(1) }

func constantRate(oneIn int64) (func([]model.Pair) int64, int64) {
	return func([]model.Pair) int64 { return oneIn }, oneIn
}

// draw chooses about quota blocks. Each service gets one block, the largest service first, and then all services get
// equal shares. oneIn has the rates of the services' lines within these blocks.
func (s *blockSurvey) draw(quota int64, oneIn map[string]int64) *blockDraw {
	services := slices.SortedFunc(maps.Keys(s.blocks), func(a, b string) int {
		return cmp.Or(cmp.Compare(s.blocks[b], s.blocks[a]), cmp.Compare(a, b))
	})
	services = services[:min(quota, int64(len(services)))]

	d := &blockDraw{survey: s, oneIn: oneIn, lastLot: map[string]float64{}, drawn: map[string]int64{}}
	for _, service := range services {
		further := float64(quota)/float64(len(services)) - 1
		d.lastLot[service] = float64(s.firstLot[service]) + further/float64(s.blocks[service])*math.MaxUint64
	}
	return d
}

// blockDraw is an engine.Thinning that reads the blocks of each service up to a lot.
type blockDraw struct {
	survey  *blockSurvey
	lastLot map[string]float64
	oneIn   map[string]int64

	// mu guards drawn, the number of each service's blocks, while a query runs.
	mu    sync.Mutex
	drawn map[string]int64
}

// Block implements engine.Thinning.
func (d *blockDraw) Block(stream labels.Labels, lot uint64) bool {
	service := d.survey.service(stream)
	if last, ok := d.lastLot[service]; !ok || float64(lot) > last {
		return false
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	d.drawn[service]++
	return true
}

// Entries implements engine.Thinning.
func (d *blockDraw) Entries(stream labels.Labels) (func([]model.Pair) int64, int64) {
	return constantRate(d.rate(d.survey.service(stream)))
}

func (d *blockDraw) rate(service string) int64 { return max(1, d.oneIn[service]) }

func (d *blockDraw) hasAllBlocks() bool {
	for service := range d.survey.blocks {
		if d.lastLot[service] < math.MaxUint64 {
			return false
		}
	}
	return true
}

// estimate returns the lines of each group in all blocks, given the lines that were drawn.
func (d *blockDraw) estimate(batch []Line) Counts {
	sums := map[Group]float64{}
	for i := range batch {
		service := d.survey.service(batch[i].Stream)
		sums[batch[i].Group] += float64(d.rate(service)*d.survey.blocks[service]) / float64(max(1, d.drawn[service]))
	}

	counts := Counts{}
	for g, sum := range sums {
		counts[g] = int64(math.Round(sum))
	}
	return counts
}

// nextRates returns the rates of lines at which twice the blocks of a batch yield at most size lines and partBytes.
func (d *blockDraw) nextRates(batch []Line, size int64) map[string]int64 {
	lines, bytes := map[string]int64{}, map[string]int64{}
	for i := range batch {
		service := d.survey.service(batch[i].Stream)
		lines[service]++
		bytes[service] += int64(len(batch[i].Line))
	}

	oneIn := map[string]int64{}
	for service := range lines {
		scale := 2 * d.rate(service) * int64(len(lines)) // The services share the sample equally.
		oneIn[service] = max(divideUp(scale*lines[service], size), divideUp(scale*bytes[service], partBytes))
	}
	return oneIn
}
