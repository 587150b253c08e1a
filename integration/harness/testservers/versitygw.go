package testservers

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
)

// The S3 server of the tests. scripts/install-test-tools.sh installs the same version.
const (
	versityGW        = "versitygw"
	versityGWPackage = "github.com/versity/versitygw/cmd/versitygw@v1.12.0"
)

// VersityGW is a running S3 server that stores its objects as plain files.
type VersityGW struct {
	*Process
	// Address is host:port, for plain HTTP.
	Address string
	// AccessKeyID and SecretAccessKey are those of the root user. The secret has characters that need escaping in URLs
	// and signatures.
	AccessKeyID, SecretAccessKey string
	Region                       string

	dir string
}

// StartVersityGW starts an S3 server with the buckets. It is killed when the test ends.
func StartVersityGW(tb testing.TB, buckets ...string) *VersityGW {
	tb.Helper()
	path, err := findVersityGW()
	if err != nil {
		tb.Fatal(err)
	}
	s := &VersityGW{
		AccessKeyID: "test+key", SecretAccessKey: "se/cr+et:w%th@all=", Region: "us-east-1",
		dir: tb.TempDir(),
	}
	for _, bucket := range buckets {
		s.CreateBucket(tb, bucket)
	}
	skipIndex := tb.TempDir() // for metadata, because not every file system has extended attributes
	keys := tb.TempDir()
	for attempt := 1; ; attempt++ {
		s.Address = FreeAddress(tb)
		s.Process = startProcess(tb, path, []string{"ROOT_ACCESS_KEY=" + s.AccessKeyID, "ROOT_SECRET_KEY=" + s.SecretAccessKey},
			"--port", s.Address, "--health", "/health", "--quiet", "--region", s.Region, "--iam-dir", keys, "--iam-cache-disable", "posix", "--sidecar", skipIndex, s.dir)
		if err = s.waitReady("http://" + s.Address + "/health"); err == nil {
			return s
		}
		s.Kill()
		if attempt == 3 {
			tb.Fatal(err)
		}
	}
}

// CreateKey creates another key with all permissions, and returns the same server with this key. DeleteKey revokes it.
func (s *VersityGW) CreateKey(tb testing.TB, id, secret string) *VersityGW {
	tb.Helper()
	s.admin(tb, "create-user", "--access", id, "--secret", secret, "--role", "admin")
	other := *s
	other.AccessKeyID, other.SecretAccessKey = id, secret
	return &other
}

// DeleteKey revokes a key from CreateKey.
func (s *VersityGW) DeleteKey(tb testing.TB, id string) {
	tb.Helper()
	s.admin(tb, "delete-user", "--access", id)
}

func (s *VersityGW) admin(tb testing.TB, args ...string) {
	tb.Helper()
	path, err := findVersityGW()
	if err != nil {
		tb.Fatal(err)
	}
	args = append([]string{"admin", "--access", s.AccessKeyID, "--secret", s.SecretAccessKey, "--region", s.Region, "--endpoint-url", "http://" + s.Address}, args...)
	if out, err := exec.Command(path, args...).CombinedOutput(); err != nil {
		tb.Fatalf("cannot %s: %v: %s", args[9], err, out)
	}
}

// CreateBucket creates a bucket, which is a directory of the server.
func (s *VersityGW) CreateBucket(tb testing.TB, name string) {
	tb.Helper()
	if err := os.Mkdir(filepath.Join(s.dir, name), 0o755); err != nil {
		tb.Fatalf("cannot create bucket: %v", err)
	}
}

// URL returns the bucket's URL as in a configuration file, with the secret unescaped.
func (s *VersityGW) URL(bucket string) string {
	return fmt.Sprintf("s3://%s:%s@%s/%s", s.AccessKeyID, s.SecretAccessKey, s.Address, bucket)
}

// findVersityGW returns the path of the program: in the repository's bin, or in PATH. Otherwise it installs it in bin.
var findVersityGW = sync.OnceValues(func() (string, error) {
	root, err := repositoryRoot()
	if err != nil {
		return "", fmt.Errorf("cannot look for %s: %w", versityGW, err)
	}
	bin := filepath.Join(root, "bin")
	installed := filepath.Join(bin, versityGW)
	if _, err := os.Stat(installed); err == nil {
		return installed, nil
	}
	if path, err := exec.LookPath(versityGW); err == nil {
		return path, nil
	}
	if err := goInstall(bin, versityGW, versityGWPackage); err != nil {
		return "", fmt.Errorf("cannot install %s: %w", versityGW, err)
	}
	return installed, nil
})

// goInstall installs a program into a temporary directory first, so that tests of several packages can do it
// concurrently.
func goInstall(bin, name, pkg string) error {
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(bin, ".install-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(temp) }()
	cmd := exec.Command("go", "install", pkg)
	cmd.Env = append(os.Environ(), "GOBIN="+temp, "GOFLAGS=", "CGO_ENABLED=0")
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("go install %s: %w\n%s", pkg, err, output)
	}
	return os.Rename(filepath.Join(temp, name), filepath.Join(bin, name))
}

// Directory returns the directory of a bucket's objects, which are plain files under their keys.
func (s *VersityGW) Directory(bucket string) string { return filepath.Join(s.dir, bucket) }

// Fill copies all files of a directory into a bucket, as objects without metadata, like those of another writer.
func (s *VersityGW) Fill(tb testing.TB, bucket, directory string) {
	tb.Helper()
	if err := os.CopyFS(s.Directory(bucket), os.DirFS(directory)); err != nil {
		tb.Fatalf("cannot fill bucket %s: %v", bucket, err)
	}
}
