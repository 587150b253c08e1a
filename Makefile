# make test needs only Go, make and git. make test-all is the whole suite. Only make tools installs system packages.
.DEFAULT_GOAL := build
GO      ?= go
# The path of the checkout may have spaces, so recipes quote it.
BIN     := $(CURDIR)/bin
override VERSION := $(or $(VERSION),$(shell ./scripts/version.sh))
# A source archive may lie within another repository, and git refuses the checkout of another user. Neither has a revision.
REVISION := $(if $(wildcard .git),$(shell git rev-parse --short HEAD 2>/dev/null))
LDFLAGS := -s -w -X main.version=$(VERSION) -X main.revision=$(REVISION) -X main.branch=$(if $(REVISION),$(shell git rev-parse --abbrev-ref HEAD))
# How long make fuzz and make soak search for new inputs of each fuzz target.
FUZZTIME ?= 1m
# How long make soak draws new histories for the model test.
MODELTIME ?= 2h
# All tools, tests and the binary are compiled with the same flags, so that each package is compiled once. Without the checkout's path in
# them, compiled packages serve every checkout on a machine. The linker would drop their debug information anyway.
COMPILE := -trimpath -gcflags=all=-dwarf=false $(if $(REVISION),,-buildvcs=false)
export GOFLAGS := $(filter-out $(COMPILE),$(shell $(GO) env GOFLAGS)) $(COMPILE)
# As the binary is built, so that tests need no second set of compiled packages.
export CGO_ENABLED ?= 0
# The compiler, the linters and the tests spend less time collecting garbage. The stores that tests start keep their own setting.
tools build check lint unit race fuzz deploy-check model integration-serial integration-parallel: export GOGC ?= 400
quick-tools local-tools short comparisons model-short smoke planted-bugs: export GOGC ?= 400
lint: export GOMEMLIMIT ?= 4GiB
TEST := "$(CURDIR)/scripts/go-test.sh"
GORELEASER := github.com/goreleaser/goreleaser/v2@v2.20.7

# The web page: sources in ui/, built files in pkg/api/ui/dist, which are committed so that go install needs no Node.
.PHONY: ui ui-firefox pictures
ui: ## builds the web page anew
	cd ui && { [ node_modules/.package-lock.json -nt package-lock.json ] || npm ci --ignore-scripts --no-audit --no-fund; } && node licences.mjs && npm run check && npm run build

FIREFOX ?= $(shell command -v firefox-esr || command -v firefox)
ui-firefox: build ## the investigations of the web page in Firefox, which make tools does not install
	@[ -n "$(FIREFOX)" ] || { echo "Install Firefox (Debian: firefox-esr), or name it: make ui-firefox FIREFOX=PATH"; exit 1; }
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_FIREFOX=$(FIREFOX) $(TEST) -run TestUIFirefox ./integration/ui

pictures: build ## takes the pictures of the web page for the README and the manual
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_PICTURES=1 $(TEST) -run TestUIPictures ./integration/ui

.PHONY: package install build test check tools lint unit race fuzz integration released bench overhead month soak clean manifests deploy-check
.PHONY: test-all quick-tools local-tools short comparisons model-short smoke race-whole

build: ## the binary, static
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags '$(LDFLAGS)' -o "$(BIN)/logstore" ./cmd/logstore

test: ## the quick suite; the last lines have the time of each part, and what is left to make test-all
	@./scripts/test.sh quick

test-all: ## the whole suite, or some PARTS="unit race"; the last lines list the tests that this machine cannot run
	@./scripts/test.sh all

check: ## lint and tests of what differs from main, and of the packages that import it
	./scripts/check.sh

tools: ## all that make test-all needs, as root also Debian packages; DOCKER=1 adds Docker, for make deploy-test
	./scripts/install-test-tools.sh system $(if $(DOCKER),dockerd=docker.io)

quick-tools local-tools: %-tools:
	./scripts/install-test-tools.sh $*

smoke: build
short model-short smoke: ## the parts of make test
	LOGSTORE_BIN="$(BIN)/logstore" ./scripts/quick.sh $@

comparisons: ## the whole random comparisons with the reference evaluator
	./scripts/comparisons.sh

lint: ## formatters, linters and the type check of the page; new files get more checks than old ones
	./scripts/lint.sh

unit: ## tests beside the code
	./scripts/unit.sh

race: ## the concurrent packages under the race detector
	./scripts/race.sh

race-whole: ## the same without -short; a part of make soak
	./scripts/race.sh -short=false -timeout 4h

fuzz: ## searches for new inputs of every fuzz target; no part of make test-all, whose unit tests run the saved inputs
	./scripts/fuzz.sh $(FUZZTIME)

manifests: ## lints the Helm chart and renders deploy/kubernetes and the test cases from it; the first time builds Helm, some minutes, unless HELM names one
	cd deploy/check && $(GO) test -count=1 -run TestRendered . -update

deploy-check: ## the Kubernetes objects against their types; a module of its own, without Helm
	cd deploy/check && $(GO) vet ./... && $(TEST) ./...

.PHONY: deploy-test
deploy-test: build ## the image, Compose, the gateways and the chart beside Docker, nginx, oauth2-proxy, MinIO and Kubernetes; as root, no part of make test-all
	LOGSTORE_BIN="$(BIN)/logstore" ./scripts/deploy-test.sh

.PHONY: clients-test
clients-test: build ## a cluster with Loki's clients, through faults and both moves; takes LOKI=PATH PROMTAIL=PATH LOGCLI=PATH CANARY=PATH, no part of make test-all
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_CLIENTS=1 LOKI="$(abspath $(LOKI))" PROMTAIL="$(abspath $(PROMTAIL))" LOGCLI="$(abspath $(LOGCLI))" CANARY="$(abspath $(CANARY))" \
		$(TEST) -v -timeout 15m ./integration/clients

# What a release is built for; goreleaser builds the first two systems.
PLATFORMS := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64

cross: ## compiles for each platform, and type-checks all tests for macOS
	@for p in $(PLATFORMS); do echo $$p; CGO_ENABLED=0 GOOS=$${p%/*} GOARCH=$${p#*/} $(GO) build -trimpath -ldflags '$(LDFLAGS)' -o "$(BIN)/cross/$${p%/*}-$${p#*/}/" ./cmd/logstore || exit 1; done
	GOOS=darwin GOARCH=arm64 $(GO) vet ./...

sbom: build ## what the binary is made of, in the format of CycloneDX
	$(GO) run github.com/CycloneDX/cyclonedx-gomod/cmd/cyclonedx-gomod@v1.10.0 bin -json -output "$(BIN)/logstore.cdx.json" "$(BIN)/logstore"

release-check: ## checks .goreleaser.yaml and builds this platform's binary as a release does; the first time builds goreleaser, some minutes
	GOFLAGS= $(GO) run $(GORELEASER) check
	IMAGE=logstore GOFLAGS= $(GO) run $(GORELEASER) build --snapshot --single-target --skip=before --clean
	dist/*/logstore -version

.PHONY: release govulncheck workflow-check
release: ## publishes the tag of this commit; the workflow release runs it
	$(GO) run $(GORELEASER) release --clean

workflow-check: ## lints the workflows
	$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

govulncheck: ## known vulnerabilities in code that the binary can reach; needs the network
	$(GO) run golang.org/x/vuln/cmd/govulncheck@latest ./cmd/logstore

release-snapshot: ## a whole release without publishing; needs docker and syft
	IMAGE=logstore $(GO) run $(GORELEASER) release --snapshot --clean

.PHONY: model planted-bugs
model: ## the model test of the whole store, with fixed seeds
	$(TEST) ./integration/model

planted-bugs: ## shows that the model test finds each bug in integration/model/testdata/planted; no part of make test-all
	./scripts/planted-bugs.sh $(if $(QUICK),-quick)

.PHONY: integration-serial integration-parallel
.NOTPARALLEL:
integration: integration-serial integration-parallel ## whole processes, real servers
integration-serial integration-parallel: integration-%: build
	LOGSTORE_BIN="$(BIN)/logstore" ./scripts/integration.sh $*

released: build ## only those integration tests that open the data of released versions and compare names and behaviour with theirs
	LOGSTORE_BIN="$(BIN)/logstore" $(TEST) -parallel 4 -run Release ./integration/upgrade

bench: ## Go benchmarks; compare two runs with benchstat
	$(GO) test -run '^$$' -bench . -benchmem ./pkg/... ./internal/...

overhead: build ## CPU time of three members for a line, against one member; wants a machine that does nothing else
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_SOAK=1 $(GO) test -v -count 1 -run TestReplicationOverhead ./integration/soak

month: build ## round trips of three members, and costs of 100 GB of lines, for a month in S3; 15 minutes and 15 GB of disk, less with LOGSTORE_DAY=300MB
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_SOAK=1 $(GO) test -v -count 1 -timeout 1h -run '(TestRoundTrips|TestWholeMonth)$$' ./integration/soak

soak: build ## the long forms of the tests, with new seeds and new fuzz inputs
	LOGSTORE_SOAK=1 $(TEST) -timeout 4h ./cmd/... ./internal/... ./pkg/...
	LOGSTORE_SOAK=10m $(GO) test -timeout 1h -tags invariants,shortcuts -run AgainstPlain ./pkg/logql/engine ./pkg/querier
	LOGSTORE_SOAK=$(MODELTIME) $(TEST) -v -timeout 0 -tags shortcuts -run 'TestModel$$' ./integration/model
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_SOAK=1 ./scripts/integration.sh serial -timeout 4h
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_SOAK=1 ./scripts/integration.sh parallel -timeout 4h
	LOGSTORE_BIN="$(BIN)/logstore" LOGSTORE_SOAK=1 ./scripts/rolling-upgrade.sh
	./scripts/fuzz.sh $(FUZZTIME)
	$(MAKE) race-whole

.PHONY: fresh-checkout-test
fresh-checkout-test: ## the commands of the README and the documents on a fresh clone in a root of its own; as root
	./scripts/fresh-checkout-test.sh

clean:
	rm -rf "$(BIN)"

# What people install: packages for Debian and Fedora, an archive and an image, for each processor.
PACKAGES := $(CURDIR)/dist/packages
ARCHS    := amd64 arm64
package: ## builds dist/packages
	./scripts/package.sh "$(VERSION)" "$(PACKAGES)" $(ARCHS)

PREFIX ?= /usr/local
install: build ## the binary, its manual page and completion below PREFIX
	install -d $(DESTDIR)$(PREFIX)/bin $(DESTDIR)$(PREFIX)/share/man/man1 $(DESTDIR)$(PREFIX)/share/bash-completion/completions
	install "$(BIN)/logstore" $(DESTDIR)$(PREFIX)/bin/logstore
	"$(BIN)/logstore" manual >$(DESTDIR)$(PREFIX)/share/man/man1/logstore.1
	"$(BIN)/logstore" completion bash >$(DESTDIR)$(PREFIX)/share/bash-completion/completions/logstore
