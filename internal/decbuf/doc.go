// Package decbuf decodes numbers and strings from untrusted bytes: from a disk, a bucket or another member. The
// decoders of our own formats share it.
//
// The first fault is sticky. After it all values are zero, all counts are zero, and no bytes are left. So a decoder can
// read a whole structure and check for a fault once, at the end. The idea is that of Prometheus' Decbuf.
package decbuf
