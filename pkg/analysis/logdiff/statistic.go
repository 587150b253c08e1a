package logdiff

import (
	"math"
	"time"
)

const (
	// standardErrors is the evidence from which a difference is a change.
	standardErrors = 4
	// collapseErrors is enough if rate and share fell by the factor collapse: to miss what stopped costs most.
	collapseErrors = 3.3
	collapse       = 4
	// confirmingErrors is the evidence with which the rate must confirm a change of the share.
	confirmingErrors = 2.5
	// minFactor is the least factor by which a rate must change. minVolumeFactor applies to whole services.
	minFactor       = 1.5
	minVolumeFactor = 1.8
	// minLines is the least number of lines from which anything is concluded about a rate.
	minLines = 5
	// bins is the number of intervals of the other time range over which the dispersion is measured.
	bins = 10
	// longSilence is the factor by which a silence must exceed the longest earlier pause.
	longSilence = 5
)

// tally counts some lines, with their weights.
type tally struct {
	now   int64
	other int64
	parts [parts]int64
	// read is the number of lines that were read.
	read int
	// first and last are the times of the first and the last line of the time to explain.
	first int64
	last  int64
}

func (t *table) tally(lines []int32) (c tally) {
	for _, i := range lines {
		c.add(&t.lines[i])
	}
	return c
}

func (c *tally) add(l *line) {
	c.read++
	c.parts[l.part] += l.weight
	if !l.now {
		c.other += l.weight
		return
	}
	if c.now == 0 {
		c.first, c.last = l.at, l.at
	}
	c.now, c.first, c.last = c.now+l.weight, min(c.first, l.at), max(c.last, l.at)
}

// include adds the counts of other lines.
func (c *tally) include(o *tally) {
	c.now, c.other, c.read, c.last = c.now+o.now, c.other+o.other, c.read+o.read, max(c.last, o.last)
	for i, n := range o.parts {
		c.parts[i] += n
	}
}

// weight returns the mean number of lines that a line which was read represents.
func (c *tally) weight() float64 { return float64(c.now+c.other) / float64(max(1, c.read)) }

func sum[T int64 | float64](list []T) (total float64) {
	for _, n := range list {
		total += float64(n)
	}
	return total
}

// lengths returns the lengths of both time ranges in seconds.
func (t *table) lengths() (now, other float64) {
	const least = 1e-3
	return max(least, sum(t.seconds[t.other:])), max(least, sum(t.seconds[:t.other]))
}

// expected returns the number of lines that the rate of the other time range would give in the time to explain.
func (t *table) expected(c *tally) float64 {
	now, other := t.lengths()
	return float64(c.other) * now / other
}

// deviance returns the G statistic of two counts under the hypothesis that they are proportional to two exposures.
func deviance(a, b, exposureA, exposureB float64) float64 {
	term := func(n, exposure float64) float64 {
		if n <= 0 {
			return 0
		}
		return n * math.Log(n/((a+b)*exposure/(exposureA+exposureB)))
	}
	return max(0, 2*(term(a, exposureA)+term(b, exposureB)))
}

// binned returns the sum of the parts of a bin of the other time range.
func binned[T int64 | float64](list []T, bin, other int) float64 {
	return sum(list[bin*other/bins : (bin+1)*other/bins])
}

// dispersion returns by which factor the counts of the other time range vary more than chance explains (Pearson's
// chi-squared over its degrees of freedom). exposure gives the size of a bin, and variance the variance of one line.
// One more degree of freedom with the dispersion of chance steadies the estimate where few bins have lines.
func (t *table) dispersion(c *tally, exposure func(bin int) float64, variance float64) float64 {
	total := 0.0
	for bin := range bins {
		total += exposure(bin)
	}
	chiSquared, degrees := c.weight(), 0.0
	for bin := range bins {
		if e := float64(c.other) * exposure(bin) / total; e > 0 && variance > 0 {
			d := binned(c.parts[:], bin, t.other) - e
			chiSquared, degrees = chiSquared+d*d/(e*variance), degrees+1
		}
	}
	return chiSquared / max(1, degrees)
}

// rateEvidence returns by how many standard errors the rate of lines rose; a fall is negative. It takes the lines to be
// independent unless bursts is set.
func (t *table) rateEvidence(c *tally, bursts bool) float64 {
	now, other := t.lengths()
	scale := c.weight()
	if bursts {
		scale = max(scale, t.dispersion(c, func(bin int) float64 { return binned(t.seconds[:], bin, t.other) }, 1))
	}
	z := math.Sqrt(deviance(float64(c.now), float64(c.other), now, other) / scale)
	return math.Copysign(z, float64(c.now)-t.expected(c))
}

// shareEvidence returns by how many standard errors the share of some lines among all rose; a fall is negative.
func (t *table) shareEvidence(c, all *tally, lenient bool) float64 {
	if all.now == 0 || all.other == 0 {
		return 0
	}
	now, other := float64(all.now), float64(all.other)
	g := deviance(float64(c.now), float64(c.other), now, other) +
		deviance(float64(all.now-c.now), float64(all.other-c.other), now, other)
	share := float64(c.other) / other
	scale := t.dispersion(c, func(bin int) float64 { return binned(all.parts[:], bin, t.other) }, 1-share)
	// A line that each request writes varies less than chance would. Its absence tells more.
	least := c.weight()
	if lenient && c.now == 0 {
		least /= 2
	}
	return math.Copysign(math.Sqrt(g/max(least, scale)), float64(c.now)/now-share)
}

// movedBy reports whether the rate of lines rose or fell by a factor.
func (t *table) movedBy(c *tally, factor float64) bool {
	now, expected := float64(c.now), t.expected(c)
	return now >= factor*expected || factor*now <= expected
}

// surprise returns how far the rate of lines moved in either direction, as the logarithm of the factor.
func (t *table) surprise(c *tally) float64 { return surprise(float64(c.now), t.expected(c)) }

// shift returns the evidence that some lines became more or less frequent, both in time and among all lines. It is 0
// if there is not enough evidence. If lenient is set, less evidence is enough for a collapse.
func (t *table) shift(c, all *tally, lenient bool) float64 {
	if c.read < minLines || !t.movedBy(c, minFactor) {
		return 0
	}
	// Lines that are the majority in both time ranges have a share only against the rest, which may have moved instead.
	if 2*c.now > all.now && 2*c.other > all.other {
		rest := tally{now: all.now - c.now, other: all.other - c.other}
		if t.surprise(&rest) > t.surprise(c) {
			return 0
		}
	}
	needed := float64(standardErrors)
	if lenient && collapse*float64(c.now) <= t.expected(c) && collapse*c.now*all.other <= c.other*all.now {
		needed = collapseErrors
	}
	share, rate := t.shareEvidence(c, all, lenient), t.rateEvidence(c, false)
	if math.Abs(share) < needed || math.Abs(rate) < confirmingErrors || share*rate < 0 {
		return 0
	}
	return share
}

// gap is a silence of lines that came regularly. The zero value is no silence.
type gap struct {
	evidence float64
	// missing is the number of lines that the silence lacks within the time to explain.
	missing float64
	// from and to are the range of its parts within the time to explain.
	from int
	to   int
}

// silence tests whether lines that came regularly have stopped. They have stopped if a silence is much longer than any
// other pause. The silence must last until the end, unless mayEnd is set.
func (t *table) silence(c *tally, lenient, mayEnd bool) (g gap) {
	var clock, firstAt, lastAt, silent, longest float64
	active, from := 0, 0
	pause := func(to int) {
		length := clock - lastAt
		if length > silent {
			length, silent, g.from, g.to = silent, length, max(from, t.other), to
		}
		longest = max(longest, length)
	}
	for part, n := range c.parts {
		if clock += t.seconds[part]; n == 0 {
			continue
		}
		if active++; active == 1 {
			firstAt = clock - t.seconds[part]
		} else {
			pause(part)
		}
		lastAt, from = clock, part+1
	}
	pause(parts)
	now, other := t.lengths()
	least := 2 * minLines
	if lenient {
		least = minLines
	}
	if g.to <= g.from || g.to < parts && !mayEnd {
		return gap{}
	}
	within, writing := sum(t.seconds[g.from:g.to]), lastAt-firstAt
	if g.to < parts {
		writing -= silent
	}
	regular := active >= least && min(lastAt, other)-firstAt >= other/3 && (c.weight() == 1 || c.read >= 10*minLines)
	long := silent >= longSilence*longest && within >= max(2*longest, now/5)
	// The last seconds may be missing only because their lines are still on their way.
	recent := t.req.Now.End > t.present.Add(-time.Minute).UnixNano()
	if !regular || !long || c.now > 0 && recent && silent < time.Minute.Seconds() {
		return gap{}
	}
	g.missing = float64(c.now+c.other) / writing * within
	g.evidence = max(standardErrors, math.Sqrt(g.missing/c.weight()))
	return g
}

// onset returns the time from which on the rate differs most clearly from the rate of the other time range.
func (t *table) onset(c *tally) int64 {
	_, other := t.lengths()
	best, most := t.other, 0.0
	for part := t.other; part < parts && sum(t.seconds[part:]) > 0; part++ {
		if g := deviance(sum(c.parts[part:]), float64(c.other), sum(t.seconds[part:]), other); g > most {
			best, most = part, g
		}
	}
	return t.rangeOf(best).Start
}

// novelty says how usual new things are in a set of patterns or values, by the other time range.
type novelty struct {
	// kinds counts the members of the set, lines their lines, and singles the members that had a single line.
	kinds   int
	lines   float64
	singles int
	// rare counts the members with fewer than 20 lines.
	rare int
	// late counts the members that appeared only in the second half, and largest is the size of the largest of them.
	late    int
	largest int64
}

func (n *novelty) add(t *table, c *tally) {
	if c.other == 0 {
		return
	}
	read := float64(c.other) / c.weight()
	n.kinds, n.lines = n.kinds+1, n.lines+read
	if read < 4*minLines {
		n.rare++
	}
	if read < 1.5 {
		n.singles++
	}
	if sum(c.parts[:t.other/2]) == 0 {
		n.late, n.largest = n.late+1, max(n.largest, c.other)
	}
}

// hasTail reports whether new members are to be expected. The share of singles estimates the chance that a line is of
// a new kind (Good-Turing).
func (n *novelty) hasTail() bool { return n.singles > 2 && float64(n.singles) > n.lines/2000 }

// settled reports whether the set seems complete, so that a single line of a new member is remarkable.
func (n *novelty) settled() bool {
	// The more members a set has, the more of them are rare.
	each := minLines * min(n.kinds, 6)
	return n.kinds > 0 && n.lines >= float64(each*n.kinds) && !n.hasTail()
}

// lenient reports whether the set has few rare members. Among many rare members, some vanish by chance.
func (n *novelty) lenient() bool { return n.rare < 10 }

// usual returns the number of lines up to which a new member is nothing special, because new members come regularly.
func (n *novelty) usual(t *table) int64 {
	if n.late < 3 {
		return 0
	}
	now, other := t.lengths()
	return int64(2 * float64(n.largest) * max(1, 2*now/other)) // This time may be longer than half of the other.
}
