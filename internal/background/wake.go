package background

// Wake wakes the goroutine that receives from a buffered channel, and never waits. If the buffer is full, a wake-up is
// pending already.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
