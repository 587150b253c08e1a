// Recorder starts the services, acts as their customers, and writes their exports of logs to standard output, in the
// format that package shop reads. record.sh runs it in namespaces.
package main

import (
	"encoding/binary"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

type service struct {
	name    string
	port    string
	command string
}

var services = []service{
	{"storefront", "8080", "node --require ./telemetry.cjs storefront.cjs"},
	{"cart", "8081", "node --require ./telemetry.cjs cart.cjs"},
	{"catalog", "8082", "node --require ./telemetry.cjs catalog.cjs"},
	{"payments", "8083", "payments"},
}

const visitInterval = 2 * time.Second

func main() {
	length := flag.Duration("for", 5*time.Minute, "how long customers come")
	flag.Parse()

	var exports collector
	go func() { log.Fatal(http.ListenAndServe("127.0.0.1:4318", &exports)) }()
	var processes []*exec.Cmd
	for _, s := range services {
		processes = append(processes, s.start())
	}

	start := time.Now()
	var visits sync.WaitGroup
	for i := range int(*length / visitInterval) {
		time.Sleep(time.Until(start.Add(time.Duration(i)*visitInterval + rand.N(visitInterval/2))))
		visits.Go(func() { visit(i) })
	}
	visits.Wait()
	for i, p := range processes {
		_ = p.Process.Signal(syscall.SIGTERM) // An incident may have ended the service.
		if err := p.Wait(); err != nil {
			log.Printf("%s: %v", services[i].name, err)
		}
	}

	exports.mu.Lock()
	defer exports.mu.Unlock()
	if _, err := os.Stdout.Write(exports.recording); err != nil {
		log.Fatal(err)
	}
}

// start runs a service as a container would, with its own host name and process IDs, and waits until it listens.
func (s service) start() *exec.Cmd {
	cmd := exec.Command("sh", "-c", fmt.Sprintf("hostname %s-1 && exec %s", s.name, s.command))
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWUTS | syscall.CLONE_NEWPID}
	cmd.Stderr = os.Stderr
	cmd.Env = append(os.Environ(),
		"OTEL_SERVICE_NAME="+s.name,
		"OTEL_RESOURCE_ATTRIBUTES=service.namespace=shop,service.version=2.4.0,deployment.environment.name=production",
		"OTEL_EXPORTER_OTLP_ENDPOINT=http://127.0.0.1:4318",
		"OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
		"OTEL_LOGS_EXPORTER=otlp",
		"OTEL_METRICS_EXPORTER=none",
		"OTEL_BLRP_SCHEDULE_DELAY=10000")
	if err := cmd.Start(); err != nil {
		log.Fatal(err)
	}
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		conn, err := net.Dial("tcp", "127.0.0.1:"+s.port)
		if err == nil {
			conn.Close()
			return cmd
		}
		if time.Now().After(deadline) {
			log.Fatalf("%s does not listen: %v", s.name, err)
		}
	}
}

// visit looks at a product. Every other customer orders it.
func visit(n int) {
	user, product := 1+rand.IntN(200), 100+rand.IntN(400)
	customer := http.Header{
		"User-Agent":      {"shop-app/5.1"},
		"X-Api-Key":       {fmt.Sprint("key-of-customer-", user)},
		"X-Forwarded-For": {fmt.Sprint("203.0.113.", user)},
	}
	if n%5 == 0 {
		request("GET", "/healthz", http.Header{"User-Agent": {"kube-probe/1.34"}})
	}
	request("GET", fmt.Sprint("/products/", product), customer)
	if n%2 == 0 {
		order, quantity := 100_000+rand.IntN(900_000), 1+rand.IntN(6)
		query := fmt.Sprintf("order=%d&user=%d&product=%d&quantity=%d", order, user, product, quantity)
		request("POST", "/checkout?"+query, customer)
	}
}

func request(method, path string, header http.Header) {
	req, err := http.NewRequest(method, "http://storefront:8080"+path, nil)
	if err != nil {
		log.Fatal(err)
	}
	req.Header = header
	resp, err := (&http.Client{Timeout: 30 * time.Second}).Do(req)
	if err != nil {
		log.Print(err)
		return
	}
	resp.Body.Close()
}

// collector keeps the exports of logs. It accepts and drops spans, without whose exporter Node makes no trace IDs.
type collector struct {
	mu        sync.Mutex
	recording []byte
}

func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/x-protobuf")
	body, err := io.ReadAll(r.Body)
	if err != nil || r.URL.Path != "/v1/logs" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.recording = append(binary.AppendUvarint(c.recording, uint64(len(body))), body...)
}
