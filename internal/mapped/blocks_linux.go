package mapped

import (
	"errors"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// allocate gives a file its size and all its blocks. A hole would need a block on tmpfs even to be read, and on a full
// disk that read is a SIGBUS.
func allocate(f *os.File, size int64) error {
	for {
		err := unix.Fallocate(int(f.Fd()), 0, 0, size)
		switch {
		case errors.Is(err, unix.EINTR):
		case errors.Is(err, errors.ErrUnsupported):
			return f.Truncate(size)
		default:
			return os.NewSyscallError("fallocate", err)
		}
	}
}

// moveToMemory replaces the mapping of a file by anonymous memory with the same bytes at the same address. The
// replacement is atomic, so readers of the mapping do not notice it.
func moveToMemory(f *os.File, data []byte) error {
	size := uintptr(len(data))
	memory, err := unix.MmapPtr(-1, 0, nil, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON)
	if err != nil {
		return err
	}
	if _, err = f.ReadAt(unsafe.Slice((*byte)(memory), size), 0); err == nil {
		_, err = unix.MremapPtr(memory, size, unsafe.Pointer(&data[0]), size, unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED)
	}
	if err != nil {
		return errors.Join(err, unix.MunmapPtr(memory, size))
	}
	return nil
}
