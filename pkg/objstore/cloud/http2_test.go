package cloud

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// TestHTTP2Off uses HTTP/1.1 with a server that prefers HTTP/2, also after another client of this process has used the default
// transport.
func TestHTTP2Off(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Proto", r.Proto)
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	_ = http.DefaultTransport.(*http.Transport).Clone() // which makes it offer HTTP/2
	for _, on := range []bool{false, true} {
		transport := newTransport(on)
		transport.TLSClientConfig = server.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
		transport.TLSClientConfig.NextProtos = nil
		resp, err := (&http.Client{Transport: transport}).Get(server.URL)
		require.NoError(t, err)
		require.NoError(t, resp.Body.Close())
		require.Equal(t, map[bool]string{false: "HTTP/1.1", true: "HTTP/2.0"}[on], resp.Header.Get("Proto"))
		transport.CloseIdleConnections()
	}
}

// forgotten is a connection that a firewall drops silently: from then on writes are lost, and nothing is received.
type forgotten struct {
	net.Conn
	gone   atomic.Bool
	closed chan struct{}
	once   sync.Once
}

func (c *forgotten) Write(p []byte) (int, error) {
	if c.gone.Load() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (c *forgotten) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.gone.Load() {
		<-c.closed
		return 0, net.ErrClosed
	}
	return n, err
}

func (c *forgotten) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}

// pipes is a listener of connections in memory.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	conn, ok := <-p
	if !ok {
		return nil, net.ErrClosed
	}
	return conn, nil
}

// Close must only be called once.
func (p pipes) Close() error {
	close(p)
	return nil
}

func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

// TestDeadHTTP2Connection silently breaks the connection that all requests share, and checks that a new one is opened within a
// minute.
func TestDeadHTTP2Connection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := make(pipes)
		server := &http.Server{Protocols: new(http.Protocols), Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
		server.Protocols.SetUnencryptedHTTP2(true)
		served := make(chan struct{})
		go func() {
			defer close(served)
			_ = server.Serve(listener)
		}()
		var last *forgotten
		transport := newTransport(false)
		transport.Protocols = new(http.Protocols)
		transport.Protocols.SetUnencryptedHTTP2(true)
		transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
			near, far := net.Pipe()
			last = &forgotten{Conn: near, closed: make(chan struct{})}
			listener <- far
			return last, nil
		}
		ask := func() error {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://store/", nil)
			require.NoError(t, err)
			resp, err := transport.RoundTrip(req)
			if err == nil {
				_ = resp.Body.Close()
			}
			return err
		}
		require.NoError(t, ask())
		first := last
		first.gone.Store(true)
		begin := time.Now()
		require.Error(t, ask())
		for ask() != nil {
			require.Less(t, time.Since(begin), time.Minute)
		}
		require.NotSame(t, first, last)
		transport.CloseIdleConnections()
		_ = server.Close()
		<-served
	})
}
