package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Files has a certificate, its key and authorities, each as a text in PEM form or as the path of a file.
type Files struct {
	Cert, Key, CA             string
	CertFile, KeyFile, CAFile string

	base *x509.CertPool // additional authorities; nil: none
}

// ServerConfig configures the TLS of a server.
type ServerConfig struct {
	// Files.CA are the authorities of clients.
	Files
	// ClientAuth is a name of crypto/tls such as RequireAndVerifyClientCert; empty requests no certificate.
	ClientAuth string
	// MinVersion is VersionTLS10 to VersionTLS13; empty is VersionTLS12.
	MinVersion string
	// CipherSuites are names of crypto/tls for versions below 1.3; none: Go's choice.
	CipherSuites []string
	// Protocols are those of ALPN, such as h2.
	Protocols []string
	// NoTickets is for clients that never read. With a session ticket unread, their close resets the connection, and the
	// bytes that they have written last are lost.
	NoTickets bool
}

var clientAuth = map[string]tls.ClientAuthType{
	"": tls.NoClientCert, "NoClientCert": tls.NoClientCert, "RequestClientCert": tls.RequestClientCert,
	"RequireAnyClientCert": tls.RequireAnyClientCert, "VerifyClientCertIfGiven": tls.VerifyClientCertIfGiven,
	"RequireAndVerifyClientCert": tls.RequireAndVerifyClientCert,
}

var versions = map[string]uint16{
	"": tls.VersionTLS12, "VersionTLS10": tls.VersionTLS10, "VersionTLS11": tls.VersionTLS11, "VersionTLS12": tls.VersionTLS12, "VersionTLS13": tls.VersionTLS13,
}

// Version returns the number of a version of TLS by its name.
func Version(name string) (uint16, error) {
	v, ok := versions[name]
	if !ok {
		return 0, fmt.Errorf("unknown TLS version %q: use VersionTLS10, VersionTLS11, VersionTLS12 or VersionTLS13",
			name)
	}
	return v, nil
}

// CipherSuites returns the numbers of cipher suites by their names.
func CipherSuites(names []string) ([]uint16, error) {
	known := append(tls.CipherSuites(), tls.InsecureCipherSuites()...)
	var out []uint16
	for _, name := range names {
		i := slices.IndexFunc(known, func(s *tls.CipherSuite) bool { return s.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown cipher suite %q", name)
		}
		out = append(out, known[i].ID)
	}
	return out, nil
}

var errNoPair = errors.New("a TLS server needs a certificate and a key")

// Server returns the configuration of a server. name is its label in the metrics.
func Server(name string, c ServerConfig, m *Metrics, log *slog.Logger) (*tls.Config, error) {
	base := &tls.Config{NextProtos: c.Protocols}
	var ok bool
	if base.ClientAuth, ok = clientAuth[c.ClientAuth]; !ok {
		return nil, fmt.Errorf("unknown client_auth_type %q: use NoClientCert, RequestClientCert, "+
			"RequireAnyClientCert, VerifyClientCertIfGiven or RequireAndVerifyClientCert", c.ClientAuth)
	}
	var err error
	if base.MinVersion, err = Version(c.MinVersion); err != nil {
		return nil, err
	}
	if base.CipherSuites, err = CipherSuites(c.CipherSuites); err != nil {
		return nil, err
	}
	// A resumed session would accept a client whose authority was removed.
	base.SessionTicketsDisabled = c.NoTickets || base.ClientAuth >= tls.VerifyClientCertIfGiven
	w, err := newWatcher(name, c.Files, m, log)
	if err != nil {
		return nil, err
	}
	if w.current().pair == nil {
		return nil, errNoPair
	}
	out := base.Clone()
	out.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		s := w.look()
		current := base.Clone()
		current.Certificates, current.ClientCAs = []tls.Certificate{*s.pair}, s.pool
		return current, nil
	}
	return out, nil
}

// ClientConfig configures the TLS of a client.
type ClientConfig struct {
	// Files.CA are the authorities of servers. None: the system's.
	Files
	ServerName string
	Insecure   bool // accepts any certificate of the server
}

// Client returns the configuration of a client. For each connection, Current returns it with the current authorities.
// It can be used for a server as well, if it has a certificate: members of a cluster are both.
func Client(name string, c ClientConfig, m *Metrics, log *slog.Logger) (*tls.Config, error) {
	w, err := newWatcher(name, c.Files, m, log)
	if err != nil {
		return nil, err
	}
	out := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: c.ServerName, InsecureSkipVerify: c.Insecure, RootCAs: w.current().pool}
	if w.current().pair != nil {
		out.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return w.look().pair, nil }
		out.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return w.look().pair, nil }
	}
	if len(w.current().texts[2]) > 0 {
		// A server calls this for each connection by itself; for a client, Current does.
		out.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
			now := out.Clone()
			now.GetConfigForClient, now.RootCAs = nil, w.look().pool
			if now.ClientCAs != nil {
				now.ClientCAs = now.RootCAs
			}
			return now, nil
		}
	}
	return out, nil
}

// Current returns a client's configuration with the authorities that its files have now. crypto/tls has no callback
// for that when a client connects, so the caller calls Current for each connection.
func Current(c *tls.Config) *tls.Config {
	if c == nil || c.GetConfigForClient == nil {
		return c
	}
	now, err := c.GetConfigForClient(nil)
	if err != nil {
		return c
	}
	out := c.Clone()
	out.GetConfigForClient, out.RootCAs = nil, now.RootCAs
	return out
}

// Authorities returns a configuration whose authorities are the system's and those of a file.
func Authorities(name, file string, insecure bool, log *slog.Logger) (*tls.Config, error) {
	system, err := x509.SystemCertPool()
	if err != nil {
		system = x509.NewCertPool()
	}
	return Client(name, ClientConfig{Files: Files{CAFile: file, base: system}, Insecure: insecure}, NewMetrics(prometheus.NewRegistry()), log)
}

// Check returns an error if the files do not have what a server needs.
func (c ServerConfig) Check() error {
	s, err := c.read(nil)
	if err == nil && s.pair == nil {
		err = errNoPair
	}
	return err
}

// Check returns an error if the files cannot be used. Having none is no error.
func (c ClientConfig) Check() error {
	_, err := c.read(nil)
	return err
}

// lookPeriod is the shortest time between two reads of the files.
const lookPeriod = time.Second

// state is what was read from the files. It is immutable.
type state struct {
	texts [3][]byte // certificate, key, authorities
	pair  *tls.Certificate
	pool  *x509.CertPool
}

// watcher caches the contents of the files, and reloads them. It is safe for concurrent use.
type watcher struct {
	name    string
	files   Files
	metrics *Metrics
	log     *slog.Logger

	mu     sync.Mutex
	s      *state
	looked time.Time
	failed string // the last failure that was logged
}

func newWatcher(name string, files Files, m *Metrics, log *slog.Logger) (*watcher, error) {
	w := &watcher{name: name, files: files, metrics: m, log: log, looked: time.Now()}
	var err error
	if w.s, err = files.read(nil); err != nil {
		return nil, err
	}
	w.note(true)
	if files != (Files{}) {
		m.watch(w)
	}
	return w, nil
}

func (w *watcher) current() *state {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.s
}

// look returns the current state, after reading the files again if lookPeriod has passed.
func (w *watcher) look() *state {
	w.mu.Lock()
	defer w.mu.Unlock()
	if now := time.Now(); now.Sub(w.looked) >= lookPeriod {
		w.looked = now
		w.reloadLocked()
	}
	return w.s
}

func (w *watcher) reloadLocked() {
	s, err := w.files.read(w.s)
	if err != nil {
		w.metrics.successful.WithLabelValues(w.name).Set(0)
		if text := err.Error(); text != w.failed {
			w.failed = text
			w.log.Error("TLS files not reloaded, keeping the last valid ones", "of", w.name, "err", err)
		}
		return
	}
	w.failed = ""
	if s != w.s {
		w.s = s
		w.log.Info("TLS files reloaded", "of", w.name)
	}
	w.note(false)
}

// note sets the metrics after the files were read successfully.
func (w *watcher) note(first bool) {
	if !first || w.files != (Files{}) {
		w.metrics.successful.WithLabelValues(w.name).Set(1)
	}
	if w.s.pair != nil && w.s.pair.Leaf != nil {
		w.metrics.expiry.WithLabelValues(w.name).Set(float64(w.s.pair.Leaf.NotAfter.Unix()))
	}
}

// read returns the contents of the files, or before if they have not changed.
func (f Files) read(before *state) (*state, error) {
	s := &state{}
	for i, source := range [...]struct{ what, text, file string }{
		{"certificate", f.Cert, f.CertFile}, {"key", f.Key, f.KeyFile}, {"authorities", f.CA, f.CAFile},
	} {
		s.texts[i] = []byte(source.text)
		if source.file == "" {
			continue
		}
		var err error
		if s.texts[i], err = os.ReadFile(source.file); err != nil {
			return nil, fmt.Errorf("cannot read the TLS %s: %w", source.what, err)
		}
		if len(s.texts[i]) == 0 && before != nil && len(before.texts[i]) > 0 { // it is being written, or the disk is full
			return nil, fmt.Errorf("cannot use the TLS %s: %s is empty", source.what, source.file)
		}
	}
	if before != nil && slices.EqualFunc(s.texts[:], before.texts[:], bytes.Equal) {
		return before, nil
	}
	if len(s.texts[0]) > 0 || len(s.texts[1]) > 0 {
		pair, err := tls.X509KeyPair(s.texts[0], s.texts[1])
		if err != nil {
			return nil, fmt.Errorf("cannot use the TLS certificate: %w", err)
		}
		s.pair = &pair
	}
	if len(s.texts[2]) > 0 {
		s.pool = x509.NewCertPool()
		if f.base != nil {
			s.pool = f.base.Clone()
		}
		if !s.pool.AppendCertsFromPEM(s.texts[2]) {
			return nil, errors.New("cannot use the TLS CA: no certificate in PEM format found")
		}
	}
	return s, nil
}

// Metrics are those of all TLS configurations of a process.
type Metrics struct {
	successful, expiry *prometheus.GaugeVec

	mu       sync.Mutex
	watchers []*watcher
}

// NewMetrics registers them.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	m := &Metrics{
		successful: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "logstore_tls_last_reload_successful", Help: "Whether the last reload of the TLS files was successful.",
		}, []string{"of"}),
		expiry: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "logstore_tls_certificate_expiry_timestamp_seconds", Help: "Unix time at which the certificate of this process expires.",
		}, []string{"of"}),
	}
	reg.MustRegister(m)
	return m
}

func (m *Metrics) watch(w *watcher) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.watchers = append(m.watchers, w)
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(descs chan<- *prometheus.Desc) {
	m.successful.Describe(descs)
	m.expiry.Describe(descs)
}

// Collect implements prometheus.Collector. It reloads the files first: members keep their connections for months, so
// no handshake may come to notice a renewed certificate.
func (m *Metrics) Collect(metrics chan<- prometheus.Metric) {
	m.mu.Lock()
	watchers := m.watchers
	m.mu.Unlock()
	for _, w := range watchers {
		w.look()
	}
	m.successful.Collect(metrics)
	m.expiry.Collect(metrics)
}
