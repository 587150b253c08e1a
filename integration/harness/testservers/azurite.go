package testservers

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"logstore/integration/harness/needs"
)

// The account of every Azurite server. Its key is public.
const (
	AzuriteAccount = "devstoreaccount1"
	AzuriteKey     = "Eby8vdM02xNOcqFlqUwJPLlmEtlCDXJ1OUzFT50uSRZ6IFsuFq2UVErCz4I6tq/K1SZFPTOtr/KBHBeksoGMGw=="
)

// Azurite is a running emulator of Azure Blob Storage. It keeps blobs in memory.
type Azurite struct {
	*Process
	// Address is host:port, for plain HTTP.
	Address string
}

// StartAzurite starts a server with the containers. It is killed when the test ends.
func StartAzurite(tb testing.TB, containers ...string) *Azurite {
	tb.Helper()
	root, err := repositoryRoot()
	if err != nil {
		tb.Fatal(err)
	}
	dir := filepath.Join(root, "integration/testdata/node")
	node := needs.Node(tb, dir)
	program := filepath.Join(dir, "node_modules/azurite/dist/src/blob/main.js")
	for attempt := 1; ; attempt++ {
		a := &Azurite{Address: FreeAddress(tb)}
		host, port, _ := net.SplitHostPort(a.Address)
		a.Process = startProcess(tb, node, nil, program, "--disableTelemetry", "--inMemoryPersistence", "--skipApiVersionCheck", "--silent", "--blobHost", host, "--blobPort", port)
		if err = a.waitAnswer("http://" + a.Address); err == nil {
			for _, name := range containers {
				a.CreateContainer(tb, name)
			}
			return a
		}
		a.Kill()
		if attempt == 3 {
			tb.Fatal(err)
		}
	}
}

// ConnectionString returns the connection string of the server.
func (a *Azurite) ConnectionString() string {
	return "DefaultEndpointsProtocol=http;AccountName=" + AzuriteAccount + ";AccountKey=" + AzuriteKey + ";BlobEndpoint=http://" + a.Address + "/" + AzuriteAccount + ";"
}

// CreateContainer creates a container.
func (a *Azurite) CreateContainer(tb testing.TB, name string) {
	tb.Helper()
	path, date := "/"+AzuriteAccount+"/"+name, time.Now().UTC().Format(http.TimeFormat)
	key, err := base64.StdEncoding.DecodeString(AzuriteKey)
	if err != nil {
		tb.Fatal(err)
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("PUT" + strings.Repeat("\n", 12) + "x-ms-date:" + date + "\nx-ms-version:2021-12-02\n/" + AzuriteAccount + path + "\nrestype:container"))
	req, err := http.NewRequestWithContext(tb.Context(), http.MethodPut, "http://"+a.Address+path+"?restype=container", http.NoBody)
	if err != nil {
		tb.Fatal(err)
	}
	req.Header.Set("X-Ms-Date", date)
	req.Header.Set("X-Ms-Version", "2021-12-02")
	req.Header.Set("Authorization", "SharedKey "+AzuriteAccount+":"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		tb.Fatalf("cannot create container: %v", err)
	}
	_ = resp.Body.Close()
	if resp.StatusCode != http.StatusCreated {
		tb.Fatalf("cannot create container %s: %s", name, resp.Status)
	}
}
