package shipper

import "slices"

// UploadBarrier returns a function that reports whether all index rows that are written by now have been uploaded.
// Until then other members find their chunks only while this member answers.
func (s *Shipper) UploadBarrier() (uploaded func() bool) {
	waiting := s.local.filter(func(f *localFile) bool { return f.uploaded.IsZero() })
	return func() bool {
		s.local.mu.Lock()
		defer s.local.mu.Unlock()
		return !slices.ContainsFunc(waiting, func(f *localFile) bool { return f.uploaded.IsZero() })
	}
}

// Closing reports whether the shutdown has begun, which removes local files as soon as they are uploaded.
func (s *Shipper) Closing() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closed
}
