package objstore

import "errors"

// ErrDamaged is wrapped by errors about an object that cannot be parsed. A retry does not help.
var ErrDamaged = errors.New("the object is damaged")

// IsDamaged reports whether an object cannot be parsed or fails its checksum. A failed request is no damage.
func IsDamaged(err error) bool { return errors.Is(err, ErrDamaged) || errors.Is(err, ErrCorrupt) }
