package logdiff

// The kinds of rows.
const (
	kindValue   = "value"
	kindPattern = "pattern"
	kindNumber  = "number"
)

// The changes that rows report.
const (
	changeNew    = "new"
	changeLevel  = "level"
	changeGone   = "gone"
	changeSilent = "silent"
	changeMore   = "more"
	changeLess   = "less"
	changeHigher = "higher"
	changeLower  = "lower"
)

// maxAlso limits Row.Also.
const maxAlso = 10

// Row is a difference between the two time ranges.
type Row struct {
	Kind    string `json:"kind"`
	Service string `json:"service"`
	Name    string `json:"name"`
	Value   string `json:"value"`
	Level   string `json:"level,omitempty"`
	// Change says what happened. It is empty in a list of all patterns.
	Change string `json:"change,omitempty"`
	// Whole is set if the row is about all lines of the service, or about all lines of the query if Service is empty.
	Whole bool  `json:"whole,omitempty"`
	Lines int64 `json:"lines"`
	// Now and Other are shares of the lines of the service, or of all lines if Whole is set. For numbers they are 95th
	// percentiles, in Unit if that is known.
	Now   float64 `json:"now"`
	Other float64 `json:"other"`
	Unit  string  `json:"unit,omitempty"`
	// Median and OtherMedian are the medians of numbers.
	Median      float64 `json:"median,omitempty"`
	OtherMedian float64 `json:"other_median,omitempty"`
	// OtherLines is the number of lines in the other time range, and OtherLevel the level that the message had there.
	OtherLines int64  `json:"other_lines"`
	OtherLevel string `json:"other_level,omitempty"`
	// Rate and OtherRate are lines per second. Expected is the number of lines that OtherRate would give in this time
	// range.
	Rate      float64 `json:"rate"`
	OtherRate float64 `json:"other_rate"`
	Expected  float64 `json:"expected"`
	// With are fields that nearly all of these lines have in common, unlike most other lines of the service.
	With []string `json:"with,omitempty"`
	// Also are further values of the field, or patterns that changed together with this one. AlsoCount counts them,
	// including those beyond maxAlso.
	Also      []Related `json:"also,omitempty"`
	AlsoCount int       `json:"also_count,omitempty"`
	// Since is the time at which the change began, in nanoseconds since 1970.
	Since string `json:"since"`
	// Course is the number of lines in equal parts of the other time range and then of this one. For numbers it is the
	// 95th percentile, in thousandths of the maximum.
	Course []int64 `json:"course"`
	// Spread and OtherSpread are the histograms of numbers in both time ranges: shares in buckets of equal width, on a
	// logarithmic scale for a wide range.
	Spread      []float64 `json:"spread,omitempty"`
	OtherSpread []float64 `json:"other_spread,omitempty"`
	LogQL       string    `json:"logql"`

	since int64
	// score is the evidence for the change, in standard errors.
	score float64
	// distance is the Kolmogorov-Smirnov distance of the numbers in both time ranges.
	distance float64
	// wrong is set if the lines are warnings or errors, and notice if they announce a version or a setting.
	wrong  bool
	notice bool
	// routine is set if the pattern is new, but its service often has such new patterns.
	routine bool
	// found are the indexes of the row's lines, in ascending order.
	found []int32
}

// Related is a change that is reported in the row of another one.
type Related struct {
	Service    string `json:"service"`
	Value      string `json:"value"`
	Level      string `json:"level,omitempty"`
	Change     string `json:"change"`
	Lines      int64  `json:"lines"`
	OtherLines int64  `json:"other_lines"`
	LogQL      string `json:"logql"`
}

// fold reports another change in the row r.
func (r *Row) fold(other *Row) {
	if r.AlsoCount++; len(r.Also) < maxAlso {
		r.Also = append(r.Also, Related{
			Service:    other.Service,
			Value:      other.Value,
			Level:      other.Level,
			Change:     other.Change,
			Lines:      other.Lines,
			OtherLines: other.OtherLines,
			LogQL:      other.LogQL,
		})
	}
	r.Also = append(r.Also, other.Also[:min(len(other.Also), maxAlso-len(r.Also))]...)
	r.AlsoCount += other.AlsoCount
}

func (r *Row) isNew() bool { return r.Change == changeNew || r.Change == changeLevel }

func (r *Row) hasFallen() bool {
	return r.Change == changeGone || r.Change == changeSilent || r.Change == changeLess
}
