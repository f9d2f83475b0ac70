# `make` alone lists the targets of this file and of benchmarks.mk.
.DEFAULT_GOAL := help
.NOTPARALLEL: # setup comes first, and the tests use all processors by themselves

STATICCHECK  := honnef.co/go/tools/cmd/staticcheck@v0.8.2
GREMLINS     := github.com/go-gremlins/gremlins/cmd/gremlins@v0.6.0
NFPM         := github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.48.0
PREFIX       := /usr/local
DESTDIR      :=
DIST         := build/dist
ARCHS        := amd64 arm64
KERNELEXEC   := $(CURDIR)/ipvs/testdata/kernelexec
E2E          := ./cmd/luavs/tests/e2e
FUZZ_AMOUNT  := 10000x
VULNDB       := https://vuln.go.dev

# make dist, make go and the race tests take the newest patch release of this Go, or the one that a full version such as
# 1.27.5 names. The go command fetches it. go.mod has the oldest Go that works.
DIST_GO := 1.27
DIST_TOOLCHAIN = go$(shell PATH='$(PATH)' go -C / list -m -f '{{.Version}}' go@$(DIST_GO))

# $(call all_but,PATTERNS) is a command substitution that lists all other packages.
all_but = $$(go list -e ./... | grep -vxF "$$(go list -e $(1))")

# Tests whose names begin with TestExtended run only with ALL=1, which make test-all sets. Kernel tests are left out by
# their names, and the others skip themselves.
SKIP = $(if $(ALL),,TestExtended)
export LUAVS_TEST_EXTENDED = $(ALL)

# This only ends a package that hangs. Go's ten minutes are too few on a busy machine, where some tests compile LuaVS.
TEST_TIMEOUT := 3h

# Most tests wait more than they compute, so more packages run at once than there are CPUs. make lint runs vet.
GO_TEST = go test -vet=off -timeout $(TEST_TIMEOUT) -p $$((2 * $$(nproc)))

# LuaVS is a static binary. Tests and tools are built alike, so that they share its compiled packages.
export CGO_ENABLED := 0
export GOFLAGS := $(or $(GOFLAGS),$(shell cd / && go env GOFLAGS 2>/dev/null)) -trimpath

# This halves the CPU time of a build: no information for debuggers, fewer garbage collections in the compiler, and
# one thread for each package, since packages are compiled side by side.
GOFLAGS += -gcflags=all=-dwarf=false '-toolexec=env GOGC=400 GOMAXPROCS=1'

# .ci/go is the Go that `make setup` fetches where there is none that will do.
export PATH := $(CURDIR)/.ci/go/bin:$(PATH):/usr/local/go/bin
unexport GOROOT # every go knows its own

# Test binaries and the memory of User Mode Linux are here, which setup has
# tried, and not in /dev/shm, which is small and noexec in a container.
export TMPDIR ?= /tmp

# A test whose server is not installed fails; in a plain `go test` it is skipped.
export LUAVS_TEST_ALL := 1

# Consul, the Kubernetes API server and MySQL, which Debian lacks, for make test-all. Without them, their tests run
# against fakes or MariaDB alone.
export LUAVS_TEST_REGISTRIES ?= $(if $(ALL),$(CURDIR)/.ci/cache/registries/bin)

# Root may work in the clone of another user, as in a container.
export GIT_CONFIG_COUNT := 1
export GIT_CONFIG_KEY_0 := safe.directory
export GIT_CONFIG_VALUE_0 := $(CURDIR)

# A line that begins with ##@ is the heading of a group, and ## after a target is its description.
help:
	@sed -n 's/^##@ \(.*\)/\n\1/p; s/^\([a-z0-9-]*\):.*## /  \1\t/p' $(MAKEFILE_LIST) | sed 1d | expand -t 20

##@ Everyday targets
.PHONY: help run test test-quick test-one build go-found docs clean

run: build ## show LuaVS at work on this machine, with two web servers
	@examples/quickstart/run.sh

# Tests with a real clock have steps of their own, so that nothing takes the CPUs from them.
STEPS := 'virtual-time lint' race real-time kernel

test: root setup ## install what is missing, then lint and test (as root on Debian or Ubuntu)
	@.ci/stages $(STEPS)
	@echo "make test passed. Before a release, also run make test-all and make test-release."

# These packages check the repository and the promises to users of the last release, so they are left to make test.
NOT_QUICK := ./cmd/luavs/tests/compat ./cmd/luavs/tests/repo

test-quick: go-found ## the tests that need neither root nor servers
	LUAVS_TEST_ALL= $(GO_TEST) -short $(call all_but,$(NOT_QUICK))
	@echo "The quick tests passed. Left out: long simulations and other slow tests, tests that need root"
	@echo "or an installed program, the checks of the repository and of compatibility with the last release,"
	@echo "lint, the race detector and kernel tests. make test runs them."

# The pattern goes through the environment as it was typed, because it may contain $ and |.
test-one: export LUAVS_TEST_PATTERN = $(value RUN)
test-one: go-found ## the tests of one package: PKG=./engine/control, and optionally RUN=REGEXP and ARGS=-v
	@test -n "$(PKG)" || { echo "test-one: name a package, as in make test-one PKG=./engine/control RUN=Drain"; exit 2; }
	LUAVS_TEST_ALL= $(GO_TEST) $(PKG) -run "$$LUAVS_TEST_PATTERN" $(ARGS)

build: PROGRAM := build/luavs
build: go-found ## build build/luavs
	go build -o $(PROGRAM) ./cmd/luavs

go-found:
	@go list -m >/dev/null || { echo "LuaVS needs Go $$(sed -n 's/^go //p' go.mod) or later to be built. On Debian and Ubuntu, as root: make go. Elsewhere: https://go.dev/dl"; exit 1; }

# The manual, and the files that it links to.
MANUAL := examples docs README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE
SITE   := build/site

docs: export SITE_SOURCE = $(abspath $(SITE))-source
docs: ## build the manual as a searchable site in build/site (as root on Debian or Ubuntu if MkDocs is missing)
	@.ci/setup docs
	@rm -rf "$$SITE_SOURCE" && mkdir -p "$$SITE_SOURCE"
	@cp -R $(MANUAL) "$$SITE_SOURCE" && find "$$SITE_SOURCE" -name '*.go' -delete
	PYTHONDONTWRITEBYTECODE=1 /usr/bin/mkdocs build --config-file cmd/luavs/packaging/site/mkdocs.yml --site-dir "$(abspath $(SITE))"
	@echo "Open $(SITE)/index.html in a browser."

clean: ## remove what was built
	rm -rf build

##@ Installation and packages
.PHONY: go generated install uninstall staged deb rpm dist

go: ## install or update Go for this clone alone, as root on Debian or Ubuntu
	@.ci/setup go

# What stands below PREFIX after `make install`.
INSTALLED := bin/luavs lib/systemd/system/luavs.service share/doc/luavs share/fish/vendor_completions.d/luavs.fish \
	share/bash-completion/completions/luavs share/zsh/site-functions/_luavs \
	share/man/man5/luavs.5 share/man/man8/luavs.8 lib/modules-load.d/luavs.conf lib/sysctl.d/00-luavs.conf \
	lib/modprobe.d/+luavs.conf

# Everything is generated before the first file is installed, so a missing Go module changes nothing.
generated: build
	@rm -f build/luavs.* # they may belong to root
	sed 's|/usr/local/bin/|$(PREFIX)/bin/|; /^#   /d' docs/luavs.service >build/luavs.service
	for shell in bash zsh fish; do build/luavs completion $$shell >build/luavs.$$shell || exit; done
	cmd/luavs/packaging/man cmd/luavs/packaging/luavs.5.md >build/luavs.5
	cmd/luavs/packaging/man cmd/luavs/packaging/luavs.8.md >build/luavs.8

install: generated ## install LuaVS on this machine, as root (PREFIX=/usr/local; DESTDIR=DIR: only the files, below DIR)
	@mkdir -p $(addprefix $(DESTDIR)$(PREFIX)/,$(dir $(INSTALLED))) $(DESTDIR)$(PREFIX)/share/doc/luavs $(DESTDIR)/etc/default
	install -m 755 build/luavs $(DESTDIR)$(PREFIX)/bin/luavs
	install -m 644 build/luavs.service $(DESTDIR)$(PREFIX)/lib/systemd/system/luavs.service
	install -m 644 cmd/luavs/packaging/modules.conf $(DESTDIR)$(PREFIX)/lib/modules-load.d/luavs.conf
	install -m 644 cmd/luavs/packaging/modprobe.conf $(DESTDIR)$(PREFIX)/lib/modprobe.d/+luavs.conf
	install -m 644 cmd/luavs/packaging/sysctl.conf $(DESTDIR)$(PREFIX)/lib/sysctl.d/00-luavs.conf
	install -m 644 build/luavs.bash $(DESTDIR)$(PREFIX)/share/bash-completion/completions/luavs
	install -m 644 build/luavs.zsh $(DESTDIR)$(PREFIX)/share/zsh/site-functions/_luavs
	install -m 644 build/luavs.fish $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d/luavs.fish
	install -m 644 build/luavs.5 $(DESTDIR)$(PREFIX)/share/man/man5/luavs.5
	install -m 644 build/luavs.8 $(DESTDIR)$(PREFIX)/share/man/man8/luavs.8
	cp -R $(MANUAL) $(DESTDIR)$(PREFIX)/share/doc/luavs
	find $(DESTDIR)$(PREFIX)/share/doc/luavs '(' -name '*.go' -o -type d -empty ')' -delete # they test the examples
	test -e $(DESTDIR)/etc/default/luavs || install -m 644 cmd/luavs/packaging/default $(DESTDIR)/etc/default/luavs
	test -n "$(DESTDIR)" || cmd/luavs/packaging/postinst configure

uninstall: ## remove what `make install` installed; policies, flags, saved state and the IPVS table stay
	-test -n "$(DESTDIR)" || test ! -d /run/systemd/system || systemctl disable --now luavs
	rm -rf $(addprefix $(DESTDIR)$(PREFIX)/,$(INSTALLED))

VERSION  := $(shell sed -n 's/^var version = "\(.*\)"/\1/p' cmd/luavs/main.go)
ARCH      = $$(go env GOARCH)
PACKAGES := build
STAGE    := build/package

# DEBFULLNAME and DEBEMAIL name who makes the packages. By default the address is one that nobody can have.
MAINTAINER := $(or $(DEBFULLNAME),LuaVS) <$(or $(DEBEMAIL),luavs@luavs.invalid)>

# The files of the packages, where nfpm.yaml expects them. Each format has its own place for the licence.
staged:
	rm -rf $(STAGE)
	$(MAKE) --no-print-directory install PREFIX=/usr DESTDIR=$(STAGE)
	GOARCH=$(ARCH) go build -ldflags='-s -X main.version=$(VERSION)' -o $(STAGE)/usr/bin/luavs ./cmd/luavs
	rm $(STAGE)/usr/share/doc/luavs/LICENSE
	gzip -9n $(STAGE)/usr/share/man/*/*
	gzip -9n <CHANGELOG.md >$(STAGE)/changelog.gz
	printf 'luavs (%s-1) unstable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- %s  %s\n' '$(subst -,~,$(VERSION))' "$(MAINTAINER)" \
		"$$(git log -1 --format=%aD 2>/dev/null || date -R)" | gzip -9n >$(STAGE)/changelog.Debian.gz
	chmod -R u=rwX,go=rX $(STAGE)

deb: ## make a package for Debian and Ubuntu in build/ (ARCH=arm64: for another CPU)
rpm: ## make a package for RHEL and its relatives in build/ (ARCH=arm64: for another CPU)
deb rpm: staged
	VERSION=$(VERSION) ARCH=$(ARCH) MAINTAINER="$(MAINTAINER)" \
		go run $(NFPM) package --config cmd/luavs/packaging/nfpm.yaml --packager $@ --target $(PACKAGES)

# The check for vulnerabilities reads the same program linked with its symbols. In a stripped one, it cannot tell which
# functions are present, and would report every flaw of every module.
UNSTRIPPED := build/unstripped

dist: go-found ## make both packages and a static binary for amd64 and arm64 in build/dist, and check them for vulnerabilities
	@GOTOOLCHAIN=$(DIST_TOOLCHAIN) go version || { echo "dist: could not get Go $(DIST_GO) (see above). To use another release: make dist DIST_GO=VERSION"; exit 1; }
	@mkdir -p $(DIST)
	rm -f $(DIST)/luavs[-_]* $(DIST)/SHA256SUMS
	export GOTOOLCHAIN=$(DIST_TOOLCHAIN); for arch in $(ARCHS); do \
		$(MAKE) --no-print-directory deb rpm ARCH=$$arch PACKAGES=$(DIST) && cp $(STAGE)/usr/bin/luavs $(DIST)/luavs-linux-$$arch || exit; \
		GOARCH=$$arch go build -o $(UNSTRIPPED)/luavs-linux-$$arch ./cmd/luavs || exit; \
	done
	@for arch in $(ARCHS); do \
		CHECK_IS_OPTIONAL=1 .ci/vulnerabilities -db=$(VULNDB) -mode=binary $(UNSTRIPPED)/luavs-linux-$$arch || exit; \
	done
	@cd $(DIST) && sha256sum luavs[-_]* >SHA256SUMS

##@ Single stages of make test, make test-all and make test-release
.PHONY: root setup lint cross vulnerabilities virtual-time real-time race kernel race-all builds fuzz

root:
	@test "$$(id -u)" = 0 || { echo "test: as root, because it installs packages and opens privileged sockets"; exit 1; }

setup: ## install what the tests use and this machine lacks: Debian packages and Go (ALL=1: also for make test-all)
	@.ci/setup $(if $(ALL),all)
	@$(if $(ALL),.ci/registries install)

# With fewer garbage collections, the analysis takes a fifth less time.
lint: export GOGC := 300
lint: ## formatting, vet, staticcheck, shell scripts, Lua
	@files=$$(gofmt -l .) || exit; test -z "$$files" || { echo "lint: gofmt -w $$files"; exit 1; }
	go vet -tags kernel,soak ./...
	go run $(STATICCHECK) -tags kernel,soak ./...
	shellcheck .ci/run .ci/unprivileged .ci/stages .ci/setup .ci/registries .ci/drill .ci/fuzz .ci/mutate .ci/vulnerabilities ipvs/testdata/kernelexec internal/testkit/hosttest/*.sh checks/bench/*.sh examples/quickstart/*.sh cmd/luavs/packaging/man cmd/luavs/packaging/p* cmd/luavs/packaging/boottest/*
	luacheck --quiet .

cross: ## build the system calls that differ by processor for arm64
	GOARCH=arm64 go build ./checks/poller ./ipvs/proxy

vulnerabilities: ## look for calls of functions with known vulnerabilities (VULNDB=file:///DIR: in a copy of the database)
	@GOTOOLCHAIN=$(DIST_TOOLCHAIN) .ci/vulnerabilities -db=$(VULNDB) ./...

# The folder of a test decides its stage. The tests of these packages wait for real servers, programs or sockets.
REAL_TIME := ./checks/... ./ipvs/... ./internal/... ./examples/... ./engine/ha/etcdclient ./engine/ha/gossip ./engine/pool/discovery \
	./luaapi/modules/stdlib ./luaapi/tests/checks ./cmd/luavs/api ./cmd/luavs/cli ./cmd/luavs/doctor/firewall \
	./cmd/luavs/tests/compat ./cmd/luavs/tests/repo ./cmd/luavs/tests/e2e

# These have tests with the build tag kernel, besides those in E2E.
KERNEL := ./checks ./ipvs ./ipvs/proxy ./internal/testkit/ipvstest ./luaapi/modules/ipvslib ./cmd/luavs/daemon ./cmd/luavs/doctor

# Here the most goroutines share data, and the daemon's tests run all other parts together.
CONCURRENT := ./checks/poller ./ipvs/proxy ./engine/control ./cmd/luavs/daemon

# These tests mostly run a luavs that they build without the race detector.
BUILDING := ./cmd/luavs/tests/compat ./cmd/luavs/tests/repo ./examples

# These searches are too slow under the race detector.
SEARCHES := ./cmd/luavs/tests/failover ./cmd/luavs/tests/simulation

# These extended tests take many minutes each, so only make test-release runs them. They compile LuaVS anew, with another
# Go, from the commit of a release, or into the packages that Ansible installs.
BUILDS = ^TestExtended(Dist|.*ARealRelease|Ansible$$)

# Simulated daemons look at their files millions of times. To cache a result, go test would log and repeat each look,
# which takes minutes and gigabytes, so -count=1 turns that off.
UNCACHED_TEST = $(GO_TEST) -count=1

# This takes the Go of the packages, because the detector of Go 1.26 can crash when two threads fire timers in virtual time.
# Without this GORACE, each luavs that a test starts would wait for a second at its end.
RACE_TEST = GOTOOLCHAIN=$(DIST_TOOLCHAIN) CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(UNCACHED_TEST) -race

# Simulated daemons mostly wait for each other, which is cheapest on one thread, and their heaps are small.
virtual-time: ## the tests in virtual time or without a clock, with a sample of each search (ALL=1: whole, and the extended ones)
	@LUAVS_TEST_SAMPLE=$(if $(ALL),,1) GOGC=400 $(UNCACHED_TEST) -cpu 1 $(call all_but,$(REAL_TIME))

real-time: ## the tests with real servers, programs and a browser (ALL=1: with the extended ones)
	@$(GO_TEST) -skip '$(BUILDS)' $(REAL_TIME)

race: ## the quick tests of the packages with the most goroutines, under the race detector (ALL=1: of all packages)
	@LUAVS_TEST_ALL= LUAVS_TEST_EXTENDED= $(RACE_TEST) -short $(if $(ALL),$(call all_but,$(BUILDING) $(SEARCHES)),$(CONCURRENT))

# The limit is by the clock of a guest, which skips idle time. By that clock, all tests together take over an hour.
KERNEL_TEST = LUAVS_KERNEL_TIMEOUT=10800 go test -vet=off -count=1 -timeout $(TEST_TIMEOUT) -tags kernel -exec '"$(KERNELEXEC)"'

kernel: ## the tests that need a kernel with IPVS (ALL=1: with their variations)
	@$(KERNEL_TEST) -run Kernel -skip '$(SKIP)' $(KERNEL); status=$$?; \
	LUAVS_KERNELS=$$(nproc) $(KERNEL_TEST) -run Kernel -skip '$(SKIP)' $(E2E) && exit $$status

race-all builds: export ALL := 1

race-all: ## the race detector on the slow and the extended tests too
	@$(RACE_TEST) $(call all_but,$(BUILDING) $(SEARCHES))

builds: ## the tests that run make dist or Ansible, or compile the last release
	@$(GO_TEST) -run '$(BUILDS)' $(BUILDING)

fuzz: ## each fuzz target with FUZZ_AMOUNT inputs (or a time: FUZZ_AMOUNT=10m)
	@.ci/fuzz $(FUZZ_AMOUNT)

##@ Longer tests
.PHONY: test-all test-release test-boot test-nftables lua51 editor mutate soak chaos kills drill

test-all test-release: export ALL := 1

test-all: root setup ## make test with the extended tests: packaging, more real programs, variations on the kernel
	@.ci/stages $(STEPS) cross
	@.ci/registries report

test-release: root setup ## what a release needs after make test-all: the full race run, make dist, Ansible, the last release, vulnerabilities, fuzzing
	@.ci/stages 'race-all builds vulnerabilities fuzz'

test-boot: root ## install the Debian package on Linux 6.12 with systemd in QEMU, reboot, and send traffic (as root on Debian)
	@.ci/setup boot
	rm -f build/luavs_*.deb
	$(MAKE) --no-print-directory deb
	cmd/luavs/packaging/boottest/run build/kernel build/luavs_*.deb

test-nftables: root ## luavs doctor with nftables, firewalld and ufw on Linux 6.12 in QEMU (as root on Debian; ALL=1: with variations)
	@.ci/setup nftables
	cd $(E2E) && go test -vet=off -v -count=1 -timeout 1h -tags kernel,soak -run KernelDoctor -skip 'Advice|GlobalSettings$(SKIP:%=|%)' \
		-exec '"$(CURDIR)/cmd/luavs/packaging/boottest/exec" "$(CURDIR)/build/kernel" "$(CURDIR)/build/firewalls"'

lua51: ## 40,000 random programs of each kind here and in lua5.1 or luajit, which must do the same (make test-all: 2,000)
	LUAVS_TEST_EXTENDED=1 go test -count=1 -timeout 30m -run MoreRandomProgramsDoWhatLua51Does ./luaapi/lua/compile -programs 40000

editor: ## what editors show and mark in policies (needs lua-language-server in PATH, which Debian does not have)
	go test -count=1 -tags soak -run Editor $(E2E)

# These packages decide where clients go, who is notified and what may run.
MUTATE := engine/rotation ipvs/plan engine/health/server engine/health/evidence engine/model \
	engine/alert/tracker engine/pool/override engine/jobs/rollout engine/ha/cluster engine/ha/vrrp checks/check \
	engine/alert/notify luaapi/reload internal/files/ownership

mutate: go-found ## the share of planted bugs that the central packages' own quick tests catch (MUTATE=ipvs/plan: of one)
	@.ci/mutate $(GREMLINS) $(MUTATE)

soak: export LUAVS_SOAK ?= 1h
soak: ## 10,000 checks a second, then a bad network (as root), for an hour each (LUAVS_SOAK=5m: shorter; ONLY=Network)
	LUAVS_TEST_EXTENDED=1 go test -count=1 -tags soak -run 'Soak.*$(ONLY)' -v -timeout 24h $(E2E)

chaos: export LUAVS_CHAOS_SEED ?= random
chaos: SEEDS ?= 1000
chaos: ## SEEDS new simulated sites, and ten minutes of chaos on a kernel with IPVS (LUAVS_CHAOS_SEED=N: as once before)
	go test -count=1 -v -timeout 0 ./cmd/luavs/tests/simulation -run 'Sites|Episodes|Policies|Mishaps|Examples' -seeds $(SEEDS) -seed $(LUAVS_CHAOS_SEED:random=-1)
	LUAVS_CHAOS=10m LUAVS_KERNEL=uml LUAVS_KERNEL_TIMEOUT=900 go test -count=1 -tags kernel -run KernelChaos -v -timeout 20m -exec '"$(KERNELEXEC)"' $(E2E)

kills: ## the daemon killed at 100 moments by chance, and what is there afterwards (make test-all: 30, with the same seed each time)
	LUAVS_KILLS=100 LUAVS_KERNEL_TIMEOUT=2400 go test -count=1 -tags kernel -run KernelKill9 -v -timeout 45m -exec '"$(KERNELEXEC)"' $(E2E)

drill: go-found ## break examples/production in many ways, and let real clients judge the pager (DATAPLANE=proxy, ONLY=REGEXP: a part)
	go test -vet=off -c -tags kernel -o build/drill.test $(E2E)
	@.ci/drill build/drill.test

include benchmarks.mk
