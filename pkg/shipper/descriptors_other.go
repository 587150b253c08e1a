//go:build !unix

package shipper

// descriptorLimit returns a high number: this system has no limit of open files.
func descriptorLimit() int { return manyDescriptors }
