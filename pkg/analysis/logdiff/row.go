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
	// changeSimilar is a burst that differs from a known error only in a name (retries.go).
	changeSimilar = "similar"
)

// maxAlso limits Row.Also.
const maxAlso = 10

// maxWith limits the common fields in Row.With.
const maxWith = 3

// Row is a difference between the two time ranges.
type Row struct {
	Kind    string `json:"kind"`
	Service string `json:"service"`
	Name    string `json:"name"`
	Value   string `json:"value"`
	Level   string `json:"level,omitempty"`
	// Title is the message of a pattern together with its error, if the row names one.
	Title string `json:"title,omitempty"`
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
	// Tail is set if only the highest numbers changed. The 95th percentiles may then be equal.
	Tail *Tail `json:"tail,omitempty"`
	// OtherLines is the number of lines in the other time range, and OtherLevel the level that the message had there.
	OtherLines int64  `json:"other_lines"`
	OtherLevel string `json:"other_level,omitempty"`
	// OtherStart and OtherEnd are set if this row was compared with an earlier range than the others.
	OtherStart string `json:"other_start,omitempty"`
	OtherEnd   string `json:"other_end,omitempty"`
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
	// Until is the time at which a silent service went on writing, if it did.
	Until string `json:"until,omitempty"`
	// Events are the deployments, settings and jobs just before the change.
	Events []Event `json:"events,omitempty"`
	// Course is the number of lines in equal parts of the other time range and then of this one. For numbers it is the
	// 95th percentile, in thousandths of the maximum.
	Course []int64 `json:"course"`
	// Spread and OtherSpread are the histograms of numbers in both time ranges: shares in buckets of equal width, on a
	// logarithmic scale for a wide range.
	Spread      []float64 `json:"spread,omitempty"`
	OtherSpread []float64 `json:"other_spread,omitempty"`
	LogQL       string    `json:"logql"`

	since int64
	// turn and serviceScore give the order of rows: the first row of each service has turn 1.
	turn         int
	serviceScore float64
	// score is the evidence for the change, in standard errors.
	score float64
	// surprise is the size of the change: the logarithm of the factor between its lines and the expected ones.
	surprise float64
	// ownShare is the part of the lines of a warning or an error that counts against this service.
	ownShare float64
	// distance is the Kolmogorov-Smirnov distance of the numbers in both time ranges.
	distance float64
	// tail is set if a tail accounts for the change of numbers, even if their distribution shows the change, too.
	tail *Tail
	// wrong is set if the lines are warnings or errors, and notice if they announce a version or a setting.
	wrong  bool
	notice bool
	// routine is set if such a change is usual: the service often has such new patterns, or writes only at times.
	routine bool
	// requests is set if the lines are those of an access log, which mostly tell how another service answered.
	requests bool
	// listed is set if another row lists this one among its events.
	listed bool
	// pattern is set in the row of a pattern.
	pattern *pattern
	// found are the indexes of the row's lines, in ascending order.
	found []int32
}

// Related is a change that is reported in the row of another one.
type Related struct {
	Service    string `json:"service"`
	Name       string `json:"name,omitempty"`
	Value      string `json:"value"`
	Title      string `json:"title,omitempty"`
	Level      string `json:"level,omitempty"`
	Change     string `json:"change"`
	Since      string `json:"since"`
	Lines      int64  `json:"lines"`
	OtherLines int64  `json:"other_lines"`
	LogQL      string `json:"logql"`
}

// fold reports another change in the row r.
func (r *Row) fold(other *Row) {
	if r.AlsoCount++; len(r.Also) < maxAlso {
		r.Also = append(r.Also, Related{
			Service:    other.Service,
			Name:       other.Name,
			Value:      other.Value,
			Title:      other.Title,
			Since:      other.Since,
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

// isAlarm reports whether a row is about additional warnings or errors.
func (r *Row) isAlarm() bool { return r.wrong && !r.hasFallen() }

// isError reports whether the lines of a row are errors. A status of 5xx is an error at any level but a warning.
func (r *Row) isError() bool { return r.wrong && !isWarning(r.Level) }

// isErrorAlarm reports whether a row is about additional errors.
func (r *Row) isErrorAlarm() bool { return r.isAlarm() && r.isError() }

// isTrouble reports whether a row is about additional errors, many additional warnings, higher numbers or an outage.
func (r *Row) isTrouble() bool {
	return !r.routine && r.isErrorAlarm() || r.isClearTrouble()
}

// isClearTrouble reports whether a row is trouble, and chance does not explain it.
func (r *Row) isClearTrouble() bool {
	return (r.isAlarm() || r.Change == changeHigher || r.Change == changeSilent) && r.score >= standardErrors
}
