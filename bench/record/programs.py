"""The programs whose logs make the corpus: how each is started, and the load that makes it write."""
import dataclasses
import http.client
import json
import os
import random
import shutil
import socket
import ssl
import subprocess
import sys
import time
import uuid

HERE = os.path.dirname(os.path.abspath(__file__))
COMMANDS = ("unshare ip openssl initdb postgres psql pgbench nginx wrk redis-server redis-cli etcd kube-apiserver "
            "kube-controller-manager").split()


@dataclasses.dataclass
class Log:
    name: str
    path: str
    time_format: str
    offset: int = 0  # The bytes before the offset are in the corpus already.
    last_time: int = dataclasses.field(default_factory=time.time_ns)


class Program:
    megabytes = 0  # The program's share of a round.

    def __init__(self, work):
        self.directory = os.path.join(work, type(self).__name__.lower())
        self.user = None
        self.logs = []
        self.processes = []
        os.makedirs(self.directory)

    def log(self, name, time_format, file=None):
        self.logs.append(Log(name, os.path.join(self.directory, file or name + ".log"), time_format))
        return self.logs[-1].path

    def run(self, *command, **options):
        result = subprocess.run(command, cwd=self.directory, user=self.user, capture_output=True, **options)
        if result.returncode != 0:
            sys.exit("%s failed: %s" % (" ".join(command), result.stderr.decode()[-2000:]))

    def spawn(self, output, port, *command):
        """Starts a process that writes to the file output, and waits until it listens on the port, if it has one."""
        with open(output, "ab") as f:
            process = subprocess.Popen(command, cwd=self.directory, user=self.user, stdout=f, stderr=f)
        self.processes.append(process)
        while port:
            self.check_alive(output)
            with socket.socket() as s:
                if s.connect_ex(("127.0.0.1", port)) == 0:
                    return
            time.sleep(0.2)

    def check_alive(self, output):
        for process in self.processes:
            if process.poll() is not None:
                with open(output, errors="replace") as f:
                    sys.exit("%s ended: %s" % (process.args[0], f.read()[-2000:]))

    def load_until(self, size):
        while sum(os.path.getsize(log.path) - log.offset for log in self.logs) < size:
            self.check_alive(self.logs[0].path)
            self.load()

    def stop(self):
        for process in reversed(self.processes):
            process.terminate()
            try:
                process.wait(10)
            except subprocess.TimeoutExpired:
                process.kill()


class Postgres(Program):
    """Two servers that log every statement: one as text under pgbench's own load, one as JSON under shop.sql."""

    megabytes = 28
    settings = ("fsync=off", "unix_socket_directories=", "listen_addresses=127.0.0.1", "log_timezone=UTC",
                "log_min_duration_statement=0", "log_connections=on", "log_disconnections=on",
                "log_autovacuum_min_duration=0", "log_line_prefix=%m [%p] %q%u@%d %r xid=%x ",
                "shared_preload_libraries=auto_explain", "auto_explain.log_min_duration=0",
                "auto_explain.log_analyze=on", "auto_explain.sample_rate=0.02")

    def start(self):
        self.user = "nobody"
        shutil.chown(self.directory, self.user)
        shutil.copy(HERE + "/shop.sql", self.directory)
        as_json = ("logging_collector=on", "log_destination=jsonlog", "log_filename=shop.log", "log_rotation_size=0",
                   "log_rotation_age=0")
        self.log("postgres-shop", "iso", "shop/log/shop.json")
        for name, port, output, extra in (("bank", 5432, self.log("postgres-bank", "iso"), ()),
                                          ("shop", 5433, self.directory + "/shop.out", as_json)):
            self.run("initdb", "--no-sync", "--auth=trust", "--username=app", name)
            self.spawn(output, port, "postgres", "-D", name, "-p", str(port), *("--" + s for s in self.settings + extra))
        time.sleep(2)
        self.run("pgbench", "--initialize", "--scale=2", self.url(5432))
        self.run("psql", self.url(5433), "-c", "CREATE TABLE orders (number bigint PRIMARY KEY, customer int, "
                 "payment uuid, cents int, state text, changed timestamptz); CREATE INDEX ON orders (customer)")

    def url(self, port):
        return "postgres://app@127.0.0.1:%d/postgres" % port

    def load(self):
        bench = ("pgbench", "--no-vacuum", "--protocol=extended", "--client=4")
        self.run(*bench, "--transactions=125", self.url(5432))
        self.run(*bench, "--transactions=30", "--file=shop.sql", self.url(5433))


class Nginx(Program):
    """A proxy with the combined access log in front of a server with a JSON access log, under wrk."""

    megabytes = 30

    def start(self):
        self.log("nginx-edge", "access")
        self.log("nginx-api", "unix")
        self.spawn(self.log("nginx-error", "nginx"), 8080,
                   "nginx", "-p", self.directory, "-e", "stderr", "-c", HERE + "/nginx.conf")

    def load(self):
        self.run("wrk", "--threads=1", "--connections=8", "--duration=1s", "--script=" + HERE + "/requests.lua",
                 "http://127.0.0.1:8080", "--", str(random.getrandbits(31)))


class Redis(Program):
    """The server's own log, and what MONITOR prints of sessions, carts and rate limits."""

    megabytes = 8

    def start(self):
        self.spawn(self.log("redis", "redis"), 6379,
                   "redis-server", "--bind", "127.0.0.1", "--loglevel", "verbose", "--save", "60 1000")
        self.spawn(self.log("redis-monitor", "unix"), None, "redis-cli", "monitor")

    def load(self):
        commands = []
        for _ in range(20):
            user, session = int(random.paretovariate(0.4)) % 10**6, "%032x" % random.getrandbits(128)
            value = json.dumps({"user": user, "since": int(time.time() * 1000), "csrf": str(uuid.uuid4())})
            commands.append("SET session:%s '%s' EX 60" % (session, value))
            for _ in range(random.randrange(1, 8)):
                commands.append("GET session:" + session)
                commands.append(random.choice((
                    "HINCRBY cart:%d sku-%d 1" % (user, random.randrange(5000)),
                    "HGETALL cart:%d" % user,
                    "INCR rate:%d:%d" % (user, time.time() // 60),
                    "ZINCRBY views 1 sku-%d" % random.randrange(5000),
                )))
        with socket.create_connection(("127.0.0.1", 6379)) as s:
            s.sendall("\r\n".join(commands + ["QUIT", ""]).encode())
            while s.recv(1 << 16):
                pass


class Kubernetes(Program):
    """etcd, an API server with an audit log, and controllers, while deployments are made, rolled out and deleted."""

    megabytes = 30
    namespaces = ("shop", "payments", "search", "platform", "monitoring")
    apps = ("gateway", "checkout", "catalog", "worker", "mailer", "indexer", "billing", "frontend", "exporter")

    def start(self):
        self.token, self.deployments = uuid.uuid4().hex, []
        with open(self.directory + "/tokens.csv", "w") as f:
            f.write("%s,deployer,1001,system:masters\n" % self.token)
        with open(self.directory + "/kubeconfig", "w") as f:
            cluster = {"server": "https://127.0.0.1:6443", "insecure-skip-tls-verify": True}
            json.dump({"current-context": "c", "clusters": [{"name": "c", "cluster": cluster}],
                       "users": [{"name": "u", "user": {"token": self.token}}],
                       "contexts": [{"name": "c", "context": {"cluster": "c", "user": "u"}}]}, f)
        self.run("openssl", "genrsa", "-out", "accounts.key", "2048")
        self.spawn(self.log("etcd", "iso"), 2379, "etcd", "--logger=zap", "--log-level=debug", "--unsafe-no-fsync",
                   "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379",
                   "--listen-peer-urls=http://127.0.0.1:2380")
        self.spawn(self.log("kube-apiserver", "klog"), 6443, "kube-apiserver", "--v=4", "--cert-dir=certs",
                   "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                   "--endpoint-reconciler-type=none", "--token-auth-file=tokens.csv", "--authorization-mode=RBAC",
                   "--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key",
                   "--service-account-issuer=https://127.0.0.1:6443", "--service-cluster-ip-range=10.96.0.0/16",
                   "--audit-policy-file=" + HERE + "/audit-policy.yaml", "--audit-log-maxsize=100000",
                   "--audit-log-path=" + self.log("kube-audit", "audit"))
        self.connection = http.client.HTTPSConnection("127.0.0.1", 6443, context=ssl._create_unverified_context())
        while self.call("GET", "/readyz") != 200:
            time.sleep(1)
        self.spawn(self.log("kube-controller-manager", "klog"), None, "kube-controller-manager", "--v=4",
                   "--kubeconfig=kubeconfig", "--secure-port=0", "--leader-elect=false", "--kube-api-qps=1000",
                   "--kube-api-burst=1000", "--controllers=deployment,replicaset,garbagecollector,serviceaccount")
        for name in self.namespaces:
            self.call("POST", "/api/v1/namespaces", {"metadata": {"name": name}})

    def load_until(self, size):
        self.connection.close()  # The server may have closed it while the other programs had their turn.
        super().load_until(size)

    def call(self, method, path, body=None):
        content_type = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": "Bearer " + self.token, "Content-Type": content_type, "User-Agent": "deployer/1.0"}
        self.connection.request(method, path, body and json.dumps(body), headers)
        response = self.connection.getresponse()
        response.read()
        return response.status

    def pod_template(self, app, name):
        container = {
            "name": app,
            "image": "%s@sha256:%064x" % (app, random.getrandbits(256)),
            "env": [{"name": "RELEASE_ID", "value": str(uuid.uuid4())}],
            "resources": {"requests": {"cpu": "%dm" % random.randrange(50, 2000, 50)}},
        }
        return {"metadata": {"labels": {"app": app, "instance": name}}, "spec": {"containers": [container]}}

    def load(self):
        namespace, app = random.choice(self.namespaces), random.choice(self.apps)
        name, path = "%s-%d" % (app, random.randrange(10**5)), "/apis/apps/v1/namespaces/%s/deployments" % namespace
        spec = {"replicas": random.randrange(1, 8), "selector": {"matchLabels": {"instance": name}},
                "template": self.pod_template(app, name)}
        self.call("POST", path, {"metadata": {"name": name}, "spec": spec})
        self.deployments.append((path + "/" + name, app, name))
        path, app, name = random.choice(self.deployments)
        self.call("PATCH", path, random.choice(({"spec": {"template": self.pod_template(app, name)}},
                                                {"spec": {"replicas": random.randrange(8)}})))
        self.call("GET", "/api/v1/namespaces/%s/pods?labelSelector=instance%%3D%s" % (namespace, name))
        self.call("GET", "/api/v1/namespaces/%s/configmaps/%s" % (namespace, app))
        if len(self.deployments) > 20:
            self.call("DELETE", self.deployments.pop(0)[0])
        time.sleep(0.1)  # The controllers do most of the writing, and must keep up.


ALL = (Postgres, Nginx, Redis, Kubernetes)
