package shipper

import "slices"

// UploadBarrier returns a function that reports whether all index rows that are written by now have been uploaded.
// Until then other members find their chunks only while this member answers.
func (s *Shipper) UploadBarrier() (uploaded func() bool) {
	return s.local.uploadBarrier()
}

func (l *localFiles) uploadBarrier() (uploaded func() bool) {
	waiting := l.filter(func(f *localFile) bool { return f.uploaded.IsZero() })
	return func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return !slices.ContainsFunc(waiting, func(f *localFile) bool { return f.uploaded.IsZero() })
	}
}

// Closing reports whether the shutdown has begun, which removes local files as soon as they are uploaded.
func (s *Shipper) Closing() bool { return s.uploader.closing() }
