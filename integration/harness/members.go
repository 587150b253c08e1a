package harness

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness/faultproxy"
	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
)

// Cluster is a set of members that run with ClusterFile, each at its own loopback address.
type Cluster struct {
	Members []*Process
	S3      *testservers.VersityGW
	// Way is the proxy through which members reach the S3 server.
	Way   *faultproxy.Proxy
	Redis *testservers.Redis

	T testing.TB
	// Net is the common prefix of the members' addresses. The ports are the same on all.
	Net                string
	http, GRPC, Gossip int
	Size               int
	// File is the members' configuration.
	File string
	Args []string
	env  []string
	// Scheme is the prefix of the members' URLs and may include credentials. The default is http://.
	Scheme string
	// Bin is the members' binary. The default is that of Binary.
	Bin string
	// Cables connect the members if each has its own network namespace. If nil, all are on the loopback network.
	Cables *cables
	// WithoutRedis starts no Redis, for a File that names none.
	WithoutRedis bool
}

// NewCluster starts an S3 server, Redis, and size members, and waits until all are in the ring. args are appended to
// the flags for the addresses and the ring.
func NewCluster(t testing.TB, size int, args ...string) *Cluster {
	t.Helper()
	c := &Cluster{T: t, Size: size, Args: args, File: ClusterFile, Net: LoopbackNet()}
	c.InBucket()
	return c
}

// InBucket starts the members with an S3 server of their own.
func (c *Cluster) InBucket() {
	c.T.Helper()
	c.S3 = testservers.StartVersityGW(c.T, "loki-chunks", "loki-rules")
	c.Way = faultproxy.Start(c.T, c.S3.Address, 1)
	c.Start()
}

// LoopbackNet returns a random prefix of loopback addresses, which other tests hardly use.
func LoopbackNet() string { return fmt.Sprintf("127.%d.%d.", 1+rand.IntN(250), 1+rand.IntN(250)) }

// NewCabledCluster is NewCluster in the network namespace of the test, with links that can be cut.
func NewCabledCluster(t testing.TB, size int, args ...string) *Cluster {
	t.Helper()
	c := &Cluster{T: t, Size: size, Args: args, File: ClusterFile, Net: strings.TrimSuffix(MachineIP(0), "0"), Cables: newCables(t)}
	c.S3 = testservers.StartVersityGW(t, "loki-chunks", "loki-rules")
	c.Way = faultproxy.Start(t, c.S3.Address, 1)
	c.Start()
	return c
}

func (c *Cluster) Start() {
	c.T.Helper()
	needs.LoopbackNetwork(c.T)
	s3, redis := c.Way.Address, ""
	if !c.WithoutRedis {
		c.Redis = testservers.StartRedis(c.T)
		redis = c.Redis.Address
	}
	if c.Cables != nil {
		s3, redis = c.Cables.serve(s3), c.Cables.serve(redis)
	}
	c.http, c.GRPC, c.Gossip = testservers.FreePort(c.T), testservers.FreePort(c.T), testservers.FreePort(c.T)
	c.env = []string{"ALERTMANAGER_URL=http://127.0.0.1:9/", "REDIS=" + redis}
	if c.S3 != nil {
		c.env = append(c.env, "S3_ACCESS_KEY="+c.S3.AccessKeyID, "S3_SECRET_KEY="+c.S3.SecretAccessKey, "S3_URL="+s3,
			"S3_BUCKET=loki-chunks", "S3_RULES_BUCKET=loki-rules")
	}
	for range c.Size {
		c.Add().Launch()
	}
	c.WaitRing(c.Size)
}

// Metric returns the sum of a metric over all members.
func (c *Cluster) Metric(name string) (sum float64) {
	c.T.Helper()
	for _, p := range c.Members {
		sum += p.Metric(name)
	}
	return sum
}

// Add prepares another member, and does not start it.
func (c *Cluster) Add() *Process {
	c.T.Helper()
	n := len(c.Members)
	ip := fmt.Sprint(c.Net, n+1)
	file, err := filepath.Abs(c.File)
	require.NoError(c.T, err)
	dir := c.T.TempDir()
	args := []string{
		"-config.file=" + file, "-config.expand-env=true", fmt.Sprintf("-ingester.lifecycler.ID=loki-%d", n+1),
		"-server.http-listen-address=" + ip, fmt.Sprint("-server.http-listen-port=", c.http),
		"-server.grpc-listen-address=" + ip, fmt.Sprint("-server.grpc-listen-port=", c.GRPC), fmt.Sprint("-memberlist.bind-port=", c.Gossip),
		"-ingester.lifecycler.addr=" + ip, "-memberlist.bind-addr=" + ip, "-memberlist.advertise-addr=" + ip,
		"-ingester.min-ready-duration=0s", "-ingester.join-after=2s", "-ingester.observe-period=500ms", "-memberlist.min-join-backoff=200ms", "-memberlist.rejoin-interval=2s",
		"-boltdb.shipper.active-index-directory=" + dir + "/index", "-boltdb.shipper.cache-location=" + dir + "/boltdb-cache",
		"-log.level=info",
	}
	for k := range max(c.Size, n) {
		args = append(args, fmt.Sprintf("-memberlist.join=%s%d:%d", c.Net, k+1, c.Gossip))
	}
	p := &Process{Bin: c.Bin, URL: cmp.Or(c.Scheme, "http://") + net.JoinHostPort(ip, strconv.Itoa(c.http)), Dir: dir, Env: c.env, T: c.T, Args: append(args, c.Args...)}
	if c.Cables != nil {
		p.Through = c.Cables.plug(n + 1)
	}
	c.T.Cleanup(p.Kill)
	c.Members = append(c.Members, p)
	return p
}

// WaitRing waits until every running member is ready and has so many active members in its ring. If these are all, it
// also waits until no member treats a peer as down. This can last up to a second after a restart, and until then a push
// has fewer replicas, and a result may be incomplete.
func (c *Cluster) WaitRing(active int) {
	c.T.Helper()
	for _, p := range c.Members {
		if p.Running() {
			p.WaitReady(time.Minute)
		}
	}
	c.WaitView(active, c.Members...)
	if active == len(c.Members) && len(c.URLs()) == active {
		require.Eventually(c.T, func() bool { return c.Metric("logstore_rpc_peers_down") == 0 }, time.Minute, 50*time.Millisecond, "all members answer each other")
	}
}

// WaitView waits until those of the given members that run have so many active members in their rings.
func (c *Cluster) WaitView(active int, members ...*Process) {
	c.T.Helper()
	require.Eventually(c.T, func() bool {
		for _, p := range members {
			if p.Running() && c.Active(p) != active {
				return false
			}
		}
		return true
	}, time.Minute, 50*time.Millisecond, "the ring of %d", active)
}

// Active returns the number of active members in the ring of a member.
func (c *Cluster) Active(p *Process) int {
	req, err := http.NewRequest(http.MethodGet, p.URL+"/ring", nil)
	require.NoError(c.T, err)
	req.Header.Set("Accept", "application/json")
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return -1
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return -1
	}
	return strings.Count(string(body), `"ACTIVE"`)
}

// URLs returns the URLs of the running members.
func (c *Cluster) URLs() []string {
	var out []string
	for _, p := range c.Members {
		if p.Running() {
			out = append(out, p.URL)
		}
	}
	return out
}

// Pause stops a process with SIGSTOP, as if its machine hung.
func (p *Process) Pause() {
	p.T.Helper()
	require.NoError(p.T, p.Cmd.Process.Signal(syscall.SIGSTOP))
}

// Resume continues a paused process.
func (p *Process) Resume() {
	p.T.Helper()
	require.NoError(p.T, p.Cmd.Process.Signal(syscall.SIGCONT))
}

// CPU returns the CPU time that a process has used.
func (p *Process) CPU() time.Duration {
	p.T.Helper()
	needs.Linux(p.T, "/proc")
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.PID()))
	require.NoError(p.T, err)
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	var user, system int64
	_, err = fmt.Sscan(fields[11]+" "+fields[12], &user, &system)
	require.NoError(p.T, err)
	return time.Duration(user+system) * 10 * time.Millisecond
}

// Load is a set of clients that push to the members in turn, as agents behind a load balancer do, and a reader that
// queries concurrently.
type Load struct {
	W *Workload
	// Targets are the URLs to which clients push and which the reader queries. They can change at any time.
	Targets atomic.Pointer[[]string]
	// Asking is read-locked from the choice of a target until its response.
	Asking sync.RWMutex
	// Partial allows queries to return fewer lines than were acknowledged.
	Partial atomic.Bool
	// Counters: pushes that succeeded at the first try, after retries, and never; failed requests by error text.
	first, retried, Lost atomic.Int64
	Queries, Failed      atomic.Int64
	// Short counts incomplete results with a warning.
	Short   atomic.Int64
	slowest atomic.Int64

	mu      sync.Mutex
	answers map[string]int
	stop    context.CancelFunc
	done    sync.WaitGroup
}

// StartLoad starts so many clients. app is the label of their streams.
func StartLoad(app string, clients int, urls []string) *Load {
	l := &Load{W: NewWorkload(clients), answers: map[string]int{}}
	l.W.app = app
	l.W.Pause = Pick(25*time.Millisecond, 200*time.Millisecond)
	l.Targets.Store(&urls)
	ctx, cancel := context.WithCancel(context.Background())
	l.stop = cancel
	for n := range clients {
		l.done.Go(func() { l.client(ctx, n) })
	}
	l.done.Go(func() { l.reader(ctx) })
	return l
}

// client pushes, and retries failed pushes for a while, as agents do.
func (l *Load) client(ctx context.Context, n int) {
	client := &http.Client{Timeout: 5 * time.Second}
	if standard, ok := http.DefaultTransport.(*http.Transport); ok {
		own := standard.Clone()
		own.MaxIdleConnsPerHost = 4
		client.Transport = own
	}
	defer client.CloseIdleConnections()
	for turn := n; ctx.Err() == nil; turn++ {
		streams, lines := l.W.next(n)
		for try := 0; ; try++ {
			l.Asking.RLock()
			targets := *l.Targets.Load()
			begin := time.Now()
			err := PushProto(context.Background(), client, targets[(turn+try)%len(targets)], streams)
			l.Asking.RUnlock()
			l.slow(time.Since(begin))
			if err == nil {
				l.W.ack(lines)
				if try == 0 {
					l.first.Add(1)
				} else {
					l.retried.Add(1)
				}
				break
			}
			l.answer(err)
			if try == 20 {
				l.Lost.Add(1)
				break
			}
			time.Sleep(time.Duration(min(try+1, 10)) * 100 * time.Millisecond)
		}
		time.Sleep(l.W.Pause)
	}
}

func (l *Load) slow(d time.Duration) {
	for {
		was := l.slowest.Load()
		if int64(d) <= was || l.slowest.CompareAndSwap(was, int64(d)) {
			return
		}
	}
}

func (l *Load) answer(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := err.Error()
	l.answers[text[:min(len(text), 160)]]++
}

// Refusals returns the number of responses other than 2xx. Failed connections do not count.
func (l *Load) Refusals() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := 0
	for text, count := range l.answers {
		if strings.HasPrefix(text, "status ") {
			n += count
		}
	}
	return n
}

// reader counts all lines continuously. The count must be at least the number of lines acknowledged before, unless the
// result has a warning, and at most the number of lines sent.
func (l *Load) reader(ctx context.Context) {
	client := &http.Client{Timeout: 30 * time.Second}
	defer client.CloseIdleConnections()
	silent := 0 // consecutive members that did not respond: as clients do, the reader continues with the next one
	for turn := 0; ctx.Err() == nil; turn++ {
		l.Asking.RLock()
		targets := *l.Targets.Load()
		atLeast, partial := l.W.Acks(), l.Partial.Load()
		got, warned, err := l.W.countWarned(client, targets[turn%len(targets)])
		l.Asking.RUnlock()
		atMost := l.W.tries()
		l.Queries.Add(1)
		if refused := (*RefusedError)(nil); err != nil && !errors.As(err, &refused) && silent < len(targets)-1 {
			silent++
			continue
		}
		silent = 0
		if err == nil && warned && got < atLeast {
			l.Short.Add(1)
		}
		switch {
		case err != nil:
			l.Failed.Add(1)
			l.answer(fmt.Errorf("query: %w", err))
		case err == nil && (got < atLeast && !warned && !partial && !l.Partial.Load() || got > atMost):
			l.Failed.Add(1)
			l.answer(fmt.Errorf("query: %d lines, of %d acknowledged and %d tried", got, atLeast, atMost))
		}
		time.Sleep(Pick(200*time.Millisecond, 2*time.Second))
	}
}

// End stops the clients.
func (l *Load) End() {
	l.stop()
	l.done.Wait()
}

// Figures returns a summary of the events since the last call, and resets the counters.
func (l *Load) Figures() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var kinds []string
	for text, n := range l.answers {
		kinds = append(kinds, fmt.Sprintf("\n    %4d x %s", n, text))
	}
	slices.Sort(kinds)
	clear(l.answers)
	return fmt.Sprintf("%d pushes at the first try, %d after retries, %d lost; slowest answer %s; %d queries, %d failed%s",
		l.first.Swap(0), l.retried.Swap(0), l.Lost.Swap(0), time.Duration(l.slowest.Swap(0)).Round(time.Millisecond), l.Queries.Swap(0), l.Failed.Swap(0), strings.Join(kinds, ""))
}

// countWarned queries the number of lines of the workload, and reports whether the result has a warning.
func (w *Workload) countWarned(client *http.Client, base string) (n int, warned bool, err error) {
	params := url.Values{"query": {`sum(count_over_time({app="` + w.app + `"}[2h]))`}, "time": {strconv.FormatInt(time.Now().Add(time.Minute).UnixNano(), 10)}}
	resp, err := client.Get(base + "/loki/api/v1/query?" + params.Encode())
	if err != nil {
		return 0, false, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return 0, false, err
	}
	if resp.StatusCode != http.StatusOK {
		return 0, false, &RefusedError{Status: resp.StatusCode, Text: string(body)}
	}
	var answer struct {
		Warnings []string
		Data     struct {
			Result []struct{ Value [2]any }
		}
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return 0, false, err
	}
	if len(answer.Data.Result) == 0 {
		return 0, len(answer.Warnings) > 0, nil
	}
	n, err = strconv.Atoi(fmt.Sprint(answer.Data.Result[0].Value[1]))
	return n, len(answer.Warnings) > 0, err
}

// ClusterFile is the configuration of a cluster as its operator wrote it for Loki.
const ClusterFile = "../testdata/acceptance/cluster.yaml"

const FaultClients = 8

// Flush triggers a flush on all members.
func (c *Cluster) Flush() {
	for _, p := range c.Members {
		resp, err := http.Post(p.URL+"/flush", "", nil)
		if err == nil {
			resp.Body.Close()
		}
	}
}

// Quiet ends a phase: it logs the figures of the load, and fails the test if a push was lost, or if a query failed or
// returned a wrong number of lines.
func (l *Load) Quiet(t *testing.T, what string, begin time.Time, refused bool) {
	t.Helper()
	refusals, lost, failed := l.Refusals(), l.Lost.Load(), l.Failed.Load()
	t.Logf("%s, %s: %s", what, time.Since(begin).Round(time.Second), l.Figures())
	require.Zero(t, lost, "%s: lost pushes", what)
	require.Zero(t, failed, "%s: failed queries", what)
	if !refused {
		require.Zero(t, refusals, "%s: answers that were not 2xx", what)
	}
}

// PushTo restricts the clients to the given members.
func (l *Load) PushTo(members ...*Process) {
	var urls []string
	for _, p := range members {
		urls = append(urls, p.URL)
	}
	l.Targets.Store(&urls)
}

// Everywhere stops the clients, and checks that each member has each acknowledged line once.
func (l *Load) Everywhere(t *testing.T, members []*Process) {
	t.Helper()
	l.End()
	l.W.Check(t, members[0].URL)
	for _, p := range members {
		l.Sees(t, p)
	}
}

// Sees checks that a member counts all acknowledged lines. The clients have stopped, after all their pushes were
// acknowledged.
func (l *Load) Sees(t *testing.T, p *Process) {
	t.Helper()
	client := &http.Client{Timeout: time.Minute}
	defer client.CloseIdleConnections()
	for began := time.Now(); ; {
		n, warned, err := l.W.countWarned(client, p.URL)
		require.NoError(t, err)
		if n == l.W.Acks() {
			return
		}
		if !warned || time.Since(began) > time.Minute {
			require.Equal(t, l.W.Acks(), n, "at %s", p.URL)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

// FlushWait flushes all members and waits until they have no chunks in memory.
func (c *Cluster) FlushWait(t testing.TB) {
	t.Helper()
	for _, p := range c.Members {
		if p.Running() {
			WaitFlushed(t, p, time.Minute)
		}
	}
}
