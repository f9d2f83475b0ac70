# The Makefile includes this file. docs/performance.md has the main results of these targets, and
# cmd/luavs/tests/e2e/README.md has their methods and further results. The other figures on those pages
# come from these Go benchmarks:
#
#   go test -run '^$' -bench 'LargeListChanges|HalfOfThePool|Commands' ./engine/control
#   go test -run '^$' -bench Kubernetes ./internal/testkit/registrytest
#   go test -run '^$' -bench Watch -benchtime 100x ./cmd/luavs/doctor/watch
#   go test -run '^$' -bench 'Load|TenLines|Greeting|BesideLua51|MemoryPause' -cpu 1 ./luaapi/policy ./luaapi/lua/vm
#   go test -run '^$' -bench Hostile ./luaapi/reload

##@ Benchmarks
.PHONY: bench bench-checks bench-connections bench-failover bench-ipvs bench-loss bench-overload bench-reload bench-proxy bench-scale bench-schedulers bench-share bench-site bench-switchover bench-weights

# These report times by the clock of the guest, which must not make its CPU seem faster than it is.
bench-connections bench-failover bench-ipvs bench-loss bench-reload bench-switchover: export LUAVS_KERNEL_SPEED := 1

# The figures in the manual come from guests that are not kept on one CPU, where system calls would cost less.
bench-%: export LUAVS_KERNEL_CPU := any

bench: ## benchmarks
	go test -run '^$$' -bench . -benchmem ./...

bench-checks: build ## the CPU time of checks beside that of HAProxy and nginx, for 30 to 3,000 servers, or SERVERS=N (about eight minutes); ROWS='json floor', PEER=another/luavs
	go build -o build/bench-checks ./checks/bench
	checks/bench/run.sh build/luavs 10 $(ROWS)

bench-connections: ## the kernel with up to 500,000 connections: memory, buckets, failover, SYN floods (15 minutes); ROWS=Buckets
	LUAVS_KERNEL=uml LUAVS_KERNEL_TIMEOUT=14400 go test -count=1 -v -timeout 4h -tags kernel,soak -run 'KernelSizing$(ROWS)' -exec '"$(KERNELEXEC)"' $(E2E) | grep -E '^(\| |ok|FAIL)|--- FAIL'

bench-failover: ## what clients notice when a director fails, and the cost of 200 instances, beside keepalived and HAProxy (eight minutes)
	LUAVS_KERNEL_TIMEOUT=3000 go test -count=1 -v -timeout 50m -tags kernel -run KernelVRRP -exec '"$(KERNELEXEC)"' $(E2E) -failover | grep -Eo '(=== RUN|--- FAIL|\| ).*'
	go test -tags soak -run '^$$' -bench Instances -benchtime 1x ./engine/ha/vrrp

bench-ipvs: build ## the IPVS client beside its peers, on a kernel with IPVS
	cd ipvs/bench && go build -o $(CURDIR)/build/bench-ipvs .
	LUAVS_KERNEL_TIMEOUT=900 $(KERNELEXEC) build/bench-ipvs -luavs build/luavs

bench-loss: ## the requests that fail when a server does, beside keepalived and HAProxy; CLOCK=real, ROWS=ByDefault (the headline), ByFault/busy, WithKeepAlive or OnABusySite
	LUAVS_KERNEL_CLOCK=$(CLOCK) LUAVS_KERNEL_TIMEOUT=10800 go test -count=1 -v -timeout 3h -tags kernel,soak -run 'KernelLoss$(ROWS)' -exec '"$(KERNELEXEC)"' $(E2E) | grep -E '^(\| |ok|FAIL)|--- FAIL'

# Each of the four servers completes five requests a second and queues 15 more, including the checks.
bench-overload: ## the requests that slow or full servers serve, beside keepalived, HAProxy and no checks; ROWS='surge|peak', BALANCERS='none|defaults', RUNS=1
	@mkdir -p build
	LUAVS_KERNEL_TIMEOUT=10800 go test -vet=off -count=1 -v -timeout 3h -tags kernel,soak -run 'KernelOverload/($(BALANCERS))' -exec '"$(KERNELEXEC)"' $(E2E) \
		-overload.rows '$(ROWS)' $(if $(RUNS),-overload.runs $(RUNS)) >build/bench-overload.log; \
		status=$$?; grep -E '^(\| |ok|FAIL)|--- FAIL' build/bench-overload.log; exit $$status

bench-proxy: build ## --dataplane proxy beside HAProxy and nginx, with and without its connection log (four minutes); PEER=another/luavs, ARGS='-alone -only connection'
	cd ipvs/proxy/bench && go build -o $(CURDIR)/build/bench-proxy .
	unshare -rn sh -c 'ip link set lo up && exec unshare --map-user=1 build/bench-proxy $(ARGS) $(PEER) build/luavs build/luavs+log' # nginx must not be root here

bench-reload: ## how soon a change of one weight is in the kernel, the start and the cost at rest, beside keepalived (three minutes)
	LUAVS_KERNEL_TIMEOUT=1800 go test -timeout 30m -tags kernel -run '^$$' -bench KernelReload -benchtime 1x -exec '"$(KERNELEXEC)"' $(E2E)

bench-scale: ## time and memory of commands with 1,000 and 10,000 virtual servers, and with 1,000 files
	go test -tags soak -run '^$$' -bench Scale -benchtime 1x -exec "unshare -rn sh -c 'ip link set lo up && exec \"\$$@\"' sh" $(E2E)

bench-schedulers: ## the share that wlc, wrr and sed give a server in slow start and a canary, with both data planes
	LUAVS_KERNEL_TIMEOUT=3600 go test -count=1 -v -timeout 1h -tags kernel,soak -run KernelSchedulerShares -exec '"$(KERNELEXEC)"' $(E2E) | grep -E '^(\| |ok|FAIL)|--- FAIL'

bench-share: ## ten directors with 100,000 servers by simulation (5 GB), then faults with a real etcd (ten minutes)
	go test -count=1 -v -timeout 30m -run TenDirectors ./engine/control -targets 100000
	LUAVS_KERNEL_TIMEOUT=1500 go test -count=1 -v -timeout 30m -tags kernel,soak -run KernelShare -exec '"$(KERNELEXEC)"' $(E2E)

# Memory is only watched, so it runs beside the other rows.
bench-site: build ## whether costs grow linearly, and a large site and an idle pair beside HAProxy and keepalived (under five minutes); ROWS='Check|Reload', Top, IdlePair, Memory or Growth/pool; PEER=another/luavs
	go test -c -tags soak -o build/bench-site ./cmd/luavs/tests/sitebench
	@bench() { unshare -rn sh -c 'ip link set lo up && exec "$$@"' sh build/bench-site -test.benchtime 1x -test.bench "$$1" -program $(abspath $(or $(PEER),build/luavs)); }; \
		$(if $(ROWS),bench '$(ROWS)',bench Memory >build/bench-site.log & bench 'Growth|Check|Reload|Top|IdlePair'; status=$$?; wait $$! || status=1; cat build/bench-site.log; exit $$status)

bench-switchover: ## the gap in writes when Redis or PostgreSQL switches over, with both data planes, beside HAProxy; CLOCK=real
	LUAVS_KERNEL_CLOCK=$(CLOCK) LUAVS_KERNEL_TIMEOUT=1800 go test -count=1 -v -timeout 30m -tags kernel,soak -run KernelSwitchoverGap -exec '"$(KERNELEXEC)"' $(E2E) | grep -E '^(\| |ok|FAIL)|--- FAIL'

bench-weights: ## how far servers are off their share of connections under wrr while weights change; ROWS=canary, PEER=another/luavs
	LUAVS_KERNEL_TIMEOUT=3600 go test -count=1 -v -timeout 1h -tags kernel,soak -run 'KernelWeightDeviations/$(ROWS)' -exec '"$(KERNELEXEC)"' $(E2E) \
		-weights.program '$(abspath $(PEER))' | grep -E '^(\| |ok|FAIL)|--- FAIL'
