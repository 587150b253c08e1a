// Package faults tests that no acknowledged line is lost when processes, disks and buckets fail.
package faults
