// Package epoch tells the unit of a time since 1970 from its magnitude.
package epoch
