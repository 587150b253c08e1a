package blockplan

// Access is the way in which a block is answered. Later ones cost more.
type Access uint8

const (
	// Skip leaves the block out.
	Skip Access = iota
	// Stats takes the number and the size of all its entries.
	Stats
	// Bounds takes the least and the greatest value of a field, and the number of its values.
	Bounds
	// Columns decodes columns or the catalogue in place of the lines.
	Columns
	// Lines decompresses the block.
	Lines
	// Merge decompresses the block together with the blocks that overlap it, and drops duplicates.
	Merge
	// accesses is the number of accesses.
	accesses
)

func (a Access) String() string {
	return [accesses]string{"skip", "stats", "bounds", "columns", "lines", "merge"}[a]
}

// Reason says why the lines of a block are needed. Members exchange counts in the order of these constants, so a new
// reason goes to the end.
type Reason uint8

// The reasons. Text explains each one.
const (
	NoReason Reason = iota
	Returned
	Shape
	NoSkipIndex
	Undescribed
	Masked
	Overlap
	ColumnMissing
	NoColumnCache
	MetadataWithoutColumn
	RoundedTimes
	NoLengths
	Undecided
	UnusableColumn
	PartlyInRange
	NoCatalogue
	// Reasons is the number of reasons.
	Reasons
)

var reasons = [Reasons]struct{ name, text string }{
	Returned:              {"returned", "the query may return their lines"},
	Shape:                 {"query_shape", "the stages of the query cannot be evaluated from columns"},
	NoSkipIndex:           {"no_skip_index", "their chunks have no skip index yet"},
	Undescribed:           {"undescribed", "they are too new for a skip index, or have duplicate entries"},
	Masked:                {"masked", "a pending delete request or the lookback may hide some of their lines"},
	Overlap:               {"overlap", "they overlap other blocks, which may have the same entries"},
	ColumnMissing:         {"column_missing", "a field or a line filter has no column yet"},
	NoColumnCache:         {"no_column_cache", "the cache of columns is turned off"},
	MetadataWithoutColumn: {"metadata", "their skip index has no column for a name of structured metadata"},
	RoundedTimes:          {"timestamps", "their skip index lacks timestamps that are exact enough"},
	NoLengths:             {"lengths", "their skip index lacks the lengths of the lines"},
	Undecided:             {"undecided", "columns alone cannot tell whether some of their lines match"},
	UnusableColumn:        {"unusable_column", "a column is damaged, or has too many combinations with others"},
	PartlyInRange:         {"partly_in_range", "they reach beyond the time range"},
	NoCatalogue:           {"no_catalogue", "their skip index does not list all fields"},
}

// String returns the name of the reason in the API.
func (r Reason) String() string { return reasons[r].name }

// Text completes the sentence "These blocks were read because".
func (r Reason) Text() string { return reasons[r].text }
