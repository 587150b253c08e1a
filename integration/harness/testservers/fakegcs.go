package testservers

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"

	"logstore/integration/harness/needs"
)

// FakeGCS is a running emulator of Google Cloud Storage. It keeps objects in memory.
type FakeGCS struct {
	*Process
	// Address is host:port, for plain HTTP.
	Address string
}

// StartFakeGCS starts a server with the buckets. It is killed when the test ends.
func StartFakeGCS(tb testing.TB, buckets ...string) *FakeGCS {
	tb.Helper()
	needs.WholeSuite(tb, "fakegcs, which takes minutes to build")
	path, err := findFakeGCS()
	if err != nil {
		tb.Fatal(err)
	}
	for attempt := 1; ; attempt++ {
		s := &FakeGCS{Address: FreeAddress(tb)}
		host, port, _ := net.SplitHostPort(s.Address)
		s.Process = startProcess(tb, path, nil, "-host", host, "-port", port)
		if err = s.waitAnswer(s.URL()); err == nil {
			for _, bucket := range buckets {
				s.CreateBucket(tb, bucket)
			}
			return s
		}
		s.Kill()
		if attempt == 3 {
			tb.Fatal(err)
		}
	}
}

// URL returns the endpoint.
func (s *FakeGCS) URL() string { return "http://" + s.Address }

// CreateBucket creates a bucket.
func (s *FakeGCS) CreateBucket(tb testing.TB, name string) {
	tb.Helper()
	body, _ := json.Marshal(map[string]string{"name": name})
	resp, err := http.Post(s.URL()+"/storage/v1/b?project=tests", "application/json", bytes.NewReader(body))
	if err != nil {
		tb.Fatalf("cannot create bucket: %v", err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		tb.Fatalf("cannot create bucket %s: %s", name, resp.Status)
	}
}

// findFakeGCS returns the path of the program, which is in the repository's bin. If it is missing, it is built.
var findFakeGCS = sync.OnceValues(func() (string, error) {
	root, err := repositoryRoot()
	if err != nil {
		return "", err
	}
	program := filepath.Join(root, "bin", "fakegcs")
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	if output, err := exec.Command(filepath.Join(root, "scripts", "build-fakegcs.sh")).CombinedOutput(); err != nil {
		return "", fmt.Errorf("cannot build fakegcs: %w\n%s", err, output)
	}
	return program, nil
})
