package docs

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"logstore/integration/harness"
	"logstore/integration/harness/needs"
	"logstore/integration/harness/testservers"
)

const (
	signInAsAnn = "export LOKI_USERNAME=ann LOKI_PASSWORD='correct horse'"
	curlAsAnn   = "curl -sS --fail-with-body --cacert ca.crt -u 'ann:correct horse' "
	s3Address   = bridgeIP + ":9000"
	savedURL    = "$LOKI_ADDR/logstore/api/v1/saved_queries"
)

// installation is what an operator builds by following the manual.
type installation struct {
	*testing.T
	// s3 keeps each bucket in a directory that the machines have below /mnt.
	s3       *testservers.VersityGW
	relay    *httptest.Server
	balancer *machine
	first    *machine
	members  []*machine
	// lines are the texts that every query must find.
	lines []string
}

// TestPackagedRecipes installs the Debian package, and follows the manual's blocks one after the other with their
// own paths, ports and host names. No step may lose a line, a rule or a saved query, or bring back a deleted line.
func TestPackagedRecipes(t *testing.T) {
	t.Parallel()
	needs.Root(t)
	for _, program := range []string{"curl", "dpkg", "mount", "nginx", "nsenter", "runuser", "setpriv"} {
		needs.Program(t, program)
	}
	probe := exec.CommandContext(t.Context(), needs.Program(t, "unshare"), "--mount", "--net", "true")
	needs.Permission(t, "mount in a namespace", probe)
	deb := debianPackage(t)
	if !harness.OnLoopbackAlone(t) {
		return
	}

	in := &installation{T: t, s3: testservers.StartVersityGW(t, "my-logs", "transfer")}
	harness.WriteFile(t, in.s3.Directory("transfer"), "NEW.deb", deb)
	machines := bootMachines(t, in.s3.Directory(""))
	in.balancer, in.first, in.members = machines[0], machines[1], machines[1:]
	for _, m := range machines {
		m.run("cp /mnt/transfer/*.deb ~; dpkg --no-triggers -i ~/*.deb")
		in.awaitReady(m)
	}
	in.balancer.run("systemctl stop logstore")

	in.keepLogs()
	in.addPasswordsAndTLS()
	in.restoreSingleStore()
	in.restoreSnapshot()
	in.moveToS3()
	in.growToThree()
	in.restoreBucket()
	in.upgrade()

	in.push(in.balancer, time.Second, "unflushed")
	in.first.run("systemctl kill logstore")
	in.push(in.balancer, time.Second, "with two members")
	in.check(in.balancer, in.members[1], in.members[2])
	in.balancer.run(in.block(exportRecipe, 0))
	require.Len(t, harness.LinesOf(in.balancer.run("cat ~/logs.jsonl")), len(in.lines))
}

// debianPackage returns the bytes of the package. The build may download its tool, so it happens outside the test's
// network, and the process inside inherits the directory.
func debianPackage(t *testing.T) string {
	const variable = "LOGSTORE_TEST_PACKAGES"
	if os.Getenv(variable) == "" {
		dir, script := t.TempDir(), filepath.Join(harness.Root, "scripts/package.sh")
		cmd := exec.CommandContext(t.Context(), script, "1.0.0", dir, runtime.GOARCH)
		cmd.Env = append(os.Environ(), "BINARY="+harness.Binary(t), "GZIP_LEVEL=1")
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", out)
		require.NoError(t, os.Setenv(variable, dir)) // Parallel tests cannot call t.Setenv.
		t.Cleanup(func() { require.NoError(t, os.Unsetenv(variable)) })
	}
	deb, err := os.ReadFile(filepath.Join(os.Getenv(variable), "logstore_1.0.0_"+runtime.GOARCH+".deb"))
	require.NoError(t, err)
	return string(deb)
}

func (in *installation) keepLogs() {
	m := in.first
	in.push(m, 31*day, "expired")
	in.push(m, 29*day, "kept")
	m.run("systemctl restart logstore")
	in.awaitReady(m)

	// The packaged file has the same recipe as a comment.
	m.run("sed -i 's/^# //' logstore.yaml")
	in.merge(in.block(retentionRecipe, 0))
	in.merge(codeBlocks(in.T, retentionPage, sizeRecipe)[0])
	config := m.run("cat logstore.yaml")
	in.merge("logstore: {shorten_retention_after: 0s}\ncompactor: {compaction_interval: 1s}\n" +
		"storage_config: {boltdb_shipper: {resync_interval: 1s}}")
	require.Contains(in, in.apply(m), "would delete these logs")
	harness.Eventually(in.T, patience, "the old line expires", func() bool {
		return !strings.Contains(m.run(`sleep 1; logstore query -q -since=40d '{app="shop"}'`), "expired")
	})
	in.forget("expired")
	m.write("logstore.yaml", config)
}

func (in *installation) addPasswordsAndTLS() {
	m, other := in.first, in.members[1]
	require.Contains(in, other.run("! logstore labels -addr=http://"+m.name+":3100"), "connection refused")
	m.run("exec <<<'correct horse'\n" + in.block(passwordsRecipe, 0))
	in.merge(in.block(passwordsRecipe, 1))
	cert, key := selfSigned(in.T)
	m.write("ca.crt", cert)
	m.write("tls.crt", cert)
	m.write("tls.key", key)
	m.run("chmod 600 tls.key")
	in.merge(in.block(tlsRecipe, 0))
	m.run(in.block(tlsRecipe, 1))
	in.apply(m)
	require.Contains(in, m.run("! logstore labels"), "credentials are missing")

	other.write("/tmp/ca.crt", cert)
	fromOther := "LOKI_ADDR=https://" + m.name + ":3100 LOKI_CA_CERT_PATH=/tmp/ca.crt logstore "
	require.Contains(in, other.run("! "+fromOther+"labels"), "credentials are missing")
	other.run("(" + signInAsAnn + "; echo from another machine | " + fromOther + "push -label app=shop)")
	in.lines = append(in.lines, "from another machine")

	m.run(signInAsAnn)
	m.run(codeBlocks(in.T, alertsPage, errorsRecipe)[0])
	m.run(curlAsAnn + `-X PUT -H Content-Type:application/json -d '{"name":"payments","query":"paid"}' ` + savedURL)
	in.push(m, time.Minute, "on the disk")
	in.pushAndDelete(m, "first secret")
	in.check(m)
}

func (in *installation) restoreSingleStore() {
	m, blocks := in.first, codeBlocks(in.T, backupPage, archiveRecipe)
	m.run("systemctl stop logstore")
	m.run(blocks[0])
	m.run("rm -r /var/lib/logstore /etc/logstore/*")
	require.Contains(in, m.run(blocks[1]), "no problem found")
	in.apply(m)
	in.check(m)
}

// restoreSnapshot backs up and restores as the store's user, with passwords and TLS.
func (in *installation) restoreSnapshot() {
	m := in.first
	in.push(m, time.Second, "only in memory")
	m.run(harness.Expand(codeBlocks(in.T, backupPage, snapshotRecipe)[0], "http://localhost:3100", "$LOKI_ADDR"))
	m.run("systemctl stop logstore; rm -r /var/lib/logstore/*")
	require.Contains(in, m.run(codeBlocks(in.T, backupPage, restoreRecipe)[0]), "no problem found")
	in.apply(m)
	in.check(m)
}

// serveS3 makes a server the one that the machines reach at s3Address.
func (in *installation) serveS3(server *testservers.VersityGW) {
	if in.relay != nil {
		in.relay.Close()
	}
	listener, err := net.Listen("tcp", s3Address)
	require.NoError(in, err)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Address})
	proxy.ErrorLog = log.New(io.Discard, "", 0) // Members cancel requests, which is no error.
	in.relay = httptest.NewUnstartedServer(proxy)
	require.NoError(in, in.relay.Listener.Close())
	in.relay.Listener = listener
	in.relay.Start()
	in.Cleanup(in.relay.Close)
}

func (in *installation) moveToS3() {
	in.serveS3(in.s3)
	m := in.first
	m.run(in.keyBlock())
	// A key that an earlier packaged file suggested keeps the requests in the directory that the recipe removes.
	m.run("! grep delete_request_store logstore.yaml")
	in.merge("compactor:\n  delete_request_store: filesystem")
	m.run("systemctl stop logstore; cp logstore.yaml old.yaml; sed -i /max_disk_percent/d logstore.yaml")
	in.merge(in.block(s3Recipe, 1))
	in.merge("common: {storage: {s3: {endpoint: 'http://" + s3Address + "', s3forcepathstyle: true}}}")
	require.Regexp(in, `(?s)logstore migrate.*: 1 error\n`, m.run("! logstore config check logstore.yaml"))
	_, err := m.try(in.block(growRecipe, 0))
	require.Error(in, err, "the recipe loses the delete requests")

	m.run("sed -i /delete_request_store/d logstore.yaml")
	require.Contains(in, m.run(in.block(growRecipe, 0)), "verified")
	in.apply(m)
	in.check(m)
	require.NotContains(in, m.storeLog(), "has logs from")
	m.run("rm -r " + packagedBucket + ".old")
}

func (in *installation) growToThree() {
	in.merge(in.block(growRecipe, 1))
	in.merge("logstore: {auth: {cluster_secret: " + rand.Text() + "}}")
	in.first.run("tar cf /mnt/transfer/etc.tar /etc/logstore /etc/default/logstore")
	for _, m := range []*machine{in.balancer, in.members[1], in.members[2]} {
		m.run(in.keyBlock() + "tar xf /mnt/transfer/etc.tar -C /\n" + in.block(tlsRecipe, 1) + signInAsAnn)
	}
	in.apply(in.members...)
	in.awaitRing()

	config := strings.Replace(checkoutFile(in.T, "deploy/nginx/balancer.conf"), "listen 3100;", "", 1)
	config = regexp.MustCompile(`(?m)^ +# (.*;)$`).ReplaceAllString(config, "$1")
	in.balancer.write("/run/nginx.conf", "events {}\nhttp {\n"+config+"}")
	in.balancer.run("nginx -c /run/nginx.conf >/run/logstore.log 2>&1")
	in.push(in.balancer, time.Second, "in the cluster")
	in.pushAndDelete(in.members[1], "second secret")
	in.check(in.members...)
}

// restoreBucket loses the bucket and all disks, so that only the backup can have the lines.
func (in *installation) restoreBucket() {
	backUp := codeBlocks(in.T, scriptPage, scriptSection)[0]
	_, err := in.members[1].try(harness.Expand(backUp, packagedBucket, "/mistyped"))
	require.EqualError(in, err, "exit status 1")

	for _, m := range in.members {
		m.run(curlAsAnn + `-X POST "$LOKI_ADDR/flush?wait=true"`)
	}
	in.first.run("set -a\n" + harness.Expand(backUp, packagedBucket, "/mnt/my-logs") + "declare -f >~/copy.sh")
	for _, m := range in.members {
		m.run("systemctl stop logstore; rm -r /var/lib/logstore/*")
	}
	in.first.run("rm -r /mnt/my-logs/*; . ~/copy.sh\n" + codeBlocks(in.T, scriptPage, scriptSection)[1])
	// The old server still has the checksums of the lost objects, because their files were removed behind its back.
	restored := testservers.StartVersityGW(in, "my-logs")
	restored.Fill(in, "my-logs", in.s3.Directory("my-logs"))
	in.serveS3(restored)
	in.apply(in.members...)
	in.awaitRing()
	in.check(in.members...)
}

func (in *installation) upgrade() {
	for _, m := range in.members {
		in.push(in.balancer, time.Second, "before upgrading "+m.name)
		m.run("cp logstore.yaml ~/before.yaml; ln /usr/bin/logstore /usr/bin/before")
		m.run(in.block(upgradeRecipe, 0))
		in.awaitReady(m)
		m.run("cmp logstore.yaml ~/before.yaml; test ! /proc/$(cat /run/logstore.pid)/exe -ef /usr/bin/before")
		in.awaitRing()
		in.check(m, in.balancer)
	}
}

func (in *installation) block(recipe string, n int) string {
	return codeBlocks(in.T, recipesPage, recipe)[n]
}

func (in *installation) keyBlock() string {
	return harness.Expand(in.block(s3Recipe, 0), "YOUR_ID", in.s3.AccessKeyID, "YOUR_SECRET", in.s3.SecretAccessKey)
}

// merge adds settings to the file of the first machine.
func (in *installation) merge(settings string) {
	in.first.write("logstore.yaml", mergedYAML(in.T, in.first.run("cat logstore.yaml"), settings))
}

// apply checks the file and restarts the store on each machine. It returns the output of the last check.
func (in *installation) apply(machines ...*machine) (out string) {
	in.Helper()
	for _, m := range machines {
		out = m.run(in.block(changeRecipe, 0))
		require.NotContains(in, out, "warning:")
	}
	for _, m := range machines {
		in.awaitReady(m)
		require.Empty(in, m.run("find /var/lib/logstore ! -user logstore"), "a command has left files of root")
	}
	return out
}

func (in *installation) awaitReady(m *machine) {
	in.Helper()
	m.run(in.block(upgradeRecipe, 2))
}

func (in *installation) awaitRing() {
	for _, m := range in.members {
		harness.Eventually(in.T, patience, "the ring has three members", func() bool {
			ring := m.run(curlAsAnn + "-H Accept:application/json $LOKI_ADDR/ring")
			return strings.Count(ring, `"state":"ACTIVE"`) == 3
		})
	}
}

func (in *installation) push(m *machine, age time.Duration, text string) {
	in.Helper()
	m.run(`echo "$@" | logstore push -input=log -label app=shop`, time.Now().UTC().Add(-age).Format(time.RFC3339), text)
	in.lines = append(in.lines, text)
}

func (in *installation) pushAndDelete(m *machine, text string) {
	in.Helper()
	in.push(m, time.Minute, text)
	m.run(`logstore delete create -since=1h "$1"`, fmt.Sprintf(`{app="shop"} |= %q`, text))
	in.forget(text)
}

func (in *installation) forget(text string) {
	in.lines = slices.DeleteFunc(in.lines, func(line string) bool { return line == text })
}

// check asks each machine for the lines and the state. A warning counts as an unexpected line.
func (in *installation) check(machines ...*machine) {
	in.Helper()
	timestamp := regexp.MustCompile(`(?m)^\S+Z `)
	for _, m := range machines {
		found := timestamp.ReplaceAllString(m.run(`logstore query -q -o raw -since=40d '{app="shop"}'`), "")
		require.ElementsMatch(in, in.lines, harness.LinesOf(found), "%s\n%s", m.name, m.storeLog())
		require.Contains(in, m.run("logstore rules list"), "errors", m.name)
		require.Contains(in, m.run(curlAsAnn+savedURL), "payments", m.name)
	}
}

// selfSigned returns a certificate for all of hostNames, and its key.
func selfSigned(t *testing.T) (cert, key string) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: hostNames[0]},
		DNSNames:  hostNames,
		NotBefore: time.Now().Add(-day),
		NotAfter:  time.Now().Add(90 * day),
	}
	certBytes, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	require.NoError(t, err)
	keyBytes, err := x509.MarshalPKCS8PrivateKey(private)
	require.NoError(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certBytes})),
		string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: keyBytes}))
}
