package fsck

// Add adds the result of another run.
func (i *Indexed) Add(other *Indexed) {
	i.Chunks += other.Chunks
	i.Bytes += other.Bytes
	i.Cleaned += other.Cleaned
	i.Copied += other.Copied
	i.Repaired += other.Repaired
	i.Skipped = append(i.Skipped, other.Skipped...)
	for key, n := range other.Counts {
		sum := i.Counts[key]
		sum.Chunks += n.Chunks
		sum.Entries += n.Entries
		i.Counts[key] = sum
	}
}
