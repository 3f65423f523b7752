# `make help` lists the usual targets, and `make help-all` all. Each one installs what it needs.
#
# IMAGE selects the server of each test, trial and benchmark; see lab/README.md.
#
# tox runs the same targets with BIN=<its environment>/bin, which skips the installation.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c

ifdef BIN
setup_done :=
tools_done :=
lab_done :=
else
BIN := .venv/bin
setup_done := setup
tools_done := tools
lab_done := lab-setup
endif

# scripts/setup may have installed Go into the virtual environment.
export PATH := $(abspath $(BIN)):$(PATH)
# Without cached bytecode, each process of the lab would compile its modules again.
unexport PYTHONDONTWRITEBYTECODE
# The flags of the pod agent's build, so that `go vet` and `go test` share its build cache.
GO_ENV := CGO_ENABLED=0 GOFLAGS=-trimpath
GO := $(GO_ENV) go
GO_RACE := CGO_ENABLED=1 GOFLAGS="-trimpath -race -tags=netgo,osusergo" go
GO_SOURCES := agent lab/hooktool
# Both are tools of agent/go.mod. In lab/go.mod they would change the versions of Pebble's dependencies.
STATICCHECK := $(GO_ENV) "$$($(GO) -C $(CURDIR)/agent tool -n staticcheck)"
ERRCHECK := $(GO_ENV) "$$($(GO) -C $(CURDIR)/agent tool -n errcheck)"

PYTHON_M := $(BIN)/python -m
PYTEST := $(PYTHON_M) pytest
# tests/conftest.py orders the files, and keeps each on one worker.
BY_FILE := --dist loadgroup --no-loadscope-reorder
UNIT := tests/unit
FUNCTIONAL := tests/functional
LAB := tests/lab lab/selftests trials/selftests
ALL := $(LAB) $(FUNCTIONAL) $(UNIT)
USUAL_TESTS := not long and not extended
SCRIPTS := dispatch src/wrong-python scripts/setup scripts/go-licenses .ci/run spread/.extension $(wildcard trials/bin/*)
SHFMT := $(BIN)/shfmt -i 4 -ci
# pyproject.toml disables pytest-operator for all other runs.
INTEGRATION := $(PYTEST) -p pytest_asyncio.plugin --asyncio-mode=auto -p pytest_operator.plugin \
	--timeout=1800 -x tests/integration
IN_PARALLEL := --no-print-directory --output-sync --jobs 2 BIN=$(BIN)
SEED_FLAG := $(if $(SEED),--seed $(SEED))

# No target is a file.
.PHONY: $(shell grep -oE '^[a-z-]+:' Makefile | tr -d :)

all: setup

##@ Getting started

USUAL := demo setup check format test extended unit functional lab long pack help-all
help: ## List the usual targets
	@$(MAKE) --no-print-directory help-all | grep -E $(foreach name,$(USUAL),-e '^  $(name) ')

help-all: ## List all targets, with fault injection, soak tests and benchmarks
	@awk -F ':.*## ' '/^##@/ {print "\n" substr($$0, 5)} /^[a-z-]+:.*## / {printf "  %-19s %s\n", $$1, $$2}' Makefile

demo: $(lab_done) ## Deploy in the lab, inject faults and count lost writes
	@$(PYTHON_M) trials.demo

setup: ## Install everything that the targets need
	@scripts/setup

lab-setup: ## Install only what the lab and the demo need
	@scripts/setup --lab

tools: ## Install only the Python packages and Go
	@scripts/setup --tools

##@ Checks that need neither root nor the lab

check: $(tools_done) ## Lint, types, pure unit tests and a short simulation
	@$(MAKE) $(IN_PARALLEL) unit static lint agent ARGS='-m "$(USUAL_TESTS) and not hooks"' GO_ARGS=-short

format: $(tools_done) ## Format the code, and apply the linter's fixes
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .
	$(SHFMT) -w $(SCRIPTS)
	gofmt -w $(GO_SOURCES)

lint: $(tools_done) ## Lint the code and the docs
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/codespell
	$(PYTHON_M) scripts.lint_docs
	$(BIN)/shellcheck -x -P . $(SCRIPTS)
	$(SHFMT) -d $(SCRIPTS)
	gofmt -d $(GO_SOURCES) && test -z "$$(gofmt -l $(GO_SOURCES))"
	cd agent && $(GO) vet ./... && $(STATICCHECK) ./... && $(ERRCHECK) ./...
	cd lab && $(GO) vet ./hooktool && $(STATICCHECK) ./hooktool && $(ERRCHECK) ./hooktool
	$(PYTHON_M) charmlint --strict
	@if command -v terraform >/dev/null; then terraform fmt -check -diff -recursive terraform; \
		else echo "Skipping terraform fmt: terraform is not installed"; fi
	@if command -v actionlint >/dev/null; then actionlint; \
		else echo "Skipping actionlint: it is not installed"; fi

static: $(tools_done) ## Check the types of the source
	$(BIN)/pyrefly check --python-interpreter-path $(BIN)/python

unit: $(tools_done) ## Python unit tests (ARGS)
	$(PYTEST) -q -n $(shell nproc) --maxprocesses 8 $(BY_FILE) $(UNIT) $(ARGS)

agent: $(tools_done) ## Go unit tests (GO_ARGS)
	cd agent && $(GO) test $(GO_ARGS) ./...

# Both tools ask an online database, so `make test` does not run them.
audit: $(tools_done) ## Known vulnerabilities in the charm's Python packages and in the pod agent
	$(PYTHON_M) venv .cache/audit && .cache/audit/bin/pip install --quiet pip-audit==2.10.1
	.cache/audit/bin/pip-audit --strict --disable-pip --no-deps --requirement requirements.txt
	cd agent && $(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

# pytest exits with 5 if it finds no test, so an empty folder fails too.
collect: $(tools_done) ## Check that the integration tests can be imported
	$(INTEGRATION) --collect-only -q

##@ Tests with real Redis, Sentinel and Pebble

# One pytest run, so that its last line counts all tests. For LAB_COMPILED, see lab/README.md.
test: $(setup_done) ## All checks, each mechanism against real servers, and the main features in the lab
	@$(MAKE) $(IN_PARALLEL) lint static agent GO_ARGS=-short
	LAB_COMPILED=1 $(PYTEST) -m "$(USUAL_TESTS)" -n auto $(BY_FILE) $(ALL) $(ARGS)

extended: $(setup_done) ## The further variants that CI runs for every commit (ARGS)
	@$(MAKE) $(IN_PARALLEL) agent collect
	LAB_COMPILED=1 $(PYTEST) -m "extended and not long" -n auto $(BY_FILE) $(ALL) $(ARGS)

functional: $(setup_done) ## The adapters and the pod agent, long tests included
	$(PYTEST) $(FUNCTIONAL)

lab: $(setup_done) ## The whole charm in the lab, long tests included
	$(PYTEST) $(LAB)

# Tests that fill memory or volumes keep the CPUs busy, and time out beside many others.
stories: $(setup_done) ## Full memory, full volumes, handovers and TLS (ARGS)
	LAB_COMPILED=1 $(PYTEST) -m story -n auto --maxprocesses 3 $(BY_FILE) $(FUNCTIONAL) tests/lab $(ARGS)

# The newest Redis and Valkey in Debian or conda-forge.
NEWEST := redis-8.8 valkey-9
newest: $(setup_done) ## The stories on the newest Redis and Valkey; needs micromamba (ARGS)
	for image in $(NEWEST); do $(MAKE) --no-print-directory BIN=$(BIN) stories IMAGE=$$image; done

memory-and-volumes: $(setup_done) ## The tests of memory and volumes, long tests included (ARGS)
	LAB_COMPILED=1 $(PYTEST) -n 2 $(BY_FILE) \
		$(foreach name,memory volume,$(wildcard $(FUNCTIONAL)/test_*$(name)*.py tests/lab/test_*$(name)*.py)) $(ARGS)

PART := all
LONG_all := $(ALL)
LONG_core := $(wildcard tests/lab/test_*.py)
LONG_features := $(LAB) $(addprefix --ignore=,$(LONG_core))
LONG_components := $(FUNCTIONAL) $(UNIT)
long: $(setup_done) ## The tests marked long; all take hours (GROUP: see tests/README.md; PART)
	LAB_COMPILED=1 $(PYTEST) -m long -n 2 $(BY_FILE) $(addprefix --group=,$(GROUP)) \
		$(or $(LONG_$(PART)),$(error PART is core, features or components)) $(ARGS)

long-slice: $(setup_done) ## About ten minutes of the long tests, the next ones with each commit (SLICE)
	LAB_COMPILED=1 $(PYTEST) -v -m "long and not very_long" \
		--slice $(or $(SLICE),$$(git rev-list --count HEAD)) $(ALL) $(ARGS)

# Agent processes run as other users, and write their race reports and coverage counters here.
REPORTS_DIR := reports=$$(mktemp -d) && trap 'rm -r $$reports' EXIT && chmod 777 $$reports
# The race detector multiplies the agent's memory use, so tests of memory bounds are excluded.
RACE_TESTS := -k "not memory" $(FUNCTIONAL)/test_archiver.py \
	$(foreach name,error_replies standby client_limit client_log restore_files notify service,$(FUNCTIONAL)/test_agent_$(name).py)

# -short skips the exhaustive models, which have one goroutine.
race: $(setup_done) ## The Go tests, and the agent in functional tests, under the race detector (RACE_TESTS, ARGS)
	cd agent && $(GO_RACE) test -short ./... && $(GO_RACE) build -o ../build/race/pod-agent .
	$(REPORTS_DIR); status=0; \
	TEST_AGENT=$(CURDIR)/build/race/pod-agent GORACE="log_path=$$reports/race atexit_sleep_ms=0" \
		$(PYTEST) -m "not long" -n 2 $(BY_FILE) $(RACE_TESTS) $(ARGS) || status=$$?; \
	if grep -rh '' $$reports; then exit 1; fi; exit $$status

coverage: $(setup_done) ## Python and Go coverage of the unit and functional tests, in build/coverage
	cd agent && $(GO) build -covermode=atomic -tags=coverage -o ../build/coverage/pod-agent .
	$(REPORTS_DIR); \
	$(GO) -C agent test -count=1 -covermode=atomic ./... -args -test.gocoverdir=$$reports >/dev/null; \
	TEST_AGENT=$(CURDIR)/build/coverage/pod-agent GOCOVERDIR=$$reports \
		$(PYTEST) -m "not long" -n auto $(BY_FILE) --cov --cov-report=term --cov-report=html $(FUNCTIONAL) $(UNIT) $(ARGS); \
	$(GO) tool covdata percent -i=$$reports; \
	$(GO) tool covdata textfmt -i=$$reports -o build/coverage/go.txt
	cd agent && $(GO) tool cover -html=../build/coverage/go.txt -o ../build/coverage/go.html
	cd agent && $(GO) tool cover -func=../build/coverage/go.txt | tail -1

##@ Tests on a real Juju

controller: ## Install MicroK8s and Juju on this machine, and bootstrap; needs snapd (JUJU)
	sudo snap install concierge --classic
	sudo concierge prepare --preset microk8s --juju-channel $(or $(JUJU),3.6/stable)

integration: $(setup_done) ## The packed charm on the current controller (ARGS: see tests/integration/conftest.py)
	$(INTEGRATION) $(ARGS)

# Only the snap contains Spread; the charmcraft in .venv does not.
charmcraft-test: ## `charmcraft test`: pack, then both targets above on a new machine; needs snapd and LXD (JUJU, ARGS)
	sudo snap install charmcraft --classic
	/snap/bin/charmcraft test

##@ Fault injection

chaos-matrix: $(setup_done) ## Each single fault under writers (ARGS)
	@$(PYTHON_M) trials.chaos.faults $(ARGS)

chaos-pitr: $(setup_done) ## Ten minutes of random faults with continuous backup, then five restores (ARGS)
	@$(PYTHON_M) trials.chaos.pitr_restores $(ARGS)

chaos-standby: $(setup_done) ## A standby of each source version on each image, under faults (SEED, FAULTS, ARGS)
	PAIRS_SEED=$(SEED) PAIRS_FAULTS=$(FAULTS) $(PYTEST) tests/functional/test_agent_standby_differential.py -s $(ARGS)

chaos-alerts: $(setup_done) ## Which alert each fault raises in Prometheus, and how soon
	$(PYTEST) tests/lab/observability/test_alerts.py -s

##@ Soak tests

soak-faults: $(setup_done) ## An hour of random faults (SEED, ARGS)
	@$(PYTHON_M) trials.chaos.faults --nemesis 3600 $(SEED_FLAG) $(ARGS)

soak-quorum: $(setup_done) ## An hour of overlapping faults under writers that use WAIT (SEED, OFF, ARGS)
	@$(PYTHON_M) trials.chaos.confirmed_writes $(SEED_FLAG) $(if $(OFF),--off) $(ARGS)

soak-mixed: $(setup_done) ## An hour of operator commands under faults, on random configurations (SEED, ARGS)
	@LAB_COMPILED=1 $(PYTHON_M) trials.chaos.mixed $(SEED_FLAG) $(ARGS)

soak-simulation: $(setup_done) ## A million simulated histories of faults (HISTORIES, SEED)
	cd agent && $(GO) test ./internal/simulation -timeout 0 -histories $(or $(HISTORIES),1000000) -seed $(or $(SEED),0)

soak-operations: $(setup_done) ## Routine operations, during which no alert may fire (MINUTES, PICTURE)
	LIFE_MINUTES=$(or $(MINUTES),60) LIFE_PICTURE=$(PICTURE) $(PYTEST) tests/lab/observability/test_normal_operation.py -s

soak-security: $(setup_done) ## Each rotation of passwords and certificates ten times; needs an idle machine
	SECURITY_ROUNDS=10 $(PYTEST) tests/lab/security -s

soak-versions: $(setup_done) ## Each upgrade of Redis and its rollback ten times, under writes
	VERSION_ROUNDS=10 $(PYTEST) tests/lab/test_versions.py -k rollback -s

##@ Benchmarks, for an idle machine

bench: $(setup_done) ## Deployment, scaling and failover (CHARM, BESIDE, ARGS)
	@$(PYTHON_M) trials.bench.hook_cost $(if $(CHARM),--charm $(CHARM)) $(if $(BESIDE),--beside $(BESIDE)) $(ARGS)

bench-changes: $(setup_done) ## The cost of each action and routine change, also with large inputs (BESIDE, ARGS)
	@$(PYTHON_M) trials.bench.changes $(if $(BESIDE),--beside $(BESIDE)) $(ARGS)

bench-handover: $(setup_done) ## Pause, retries and stale reads in 50 switchovers with each proxy (ARGS)
	@$(PYTHON_M) trials.bench.handover $(ARGS)

bench-throughput: $(setup_done) ## Requests per second, compared with a bare Redis
	@$(PYTHON_M) trials.bench.throughput

bench-quorum: $(setup_done) ## Failover time and throughput with and without failover-quorum (ARGS)
	@$(PYTHON_M) trials.bench.quorum $(ARGS)

bench-idle: $(setup_done) ## CPU time, memory and connections of three idle units (BESIDE, ARGS=--production)
	@$(PYTHON_M) trials.bench.idle $(if $(BESIDE),--beside $(BESIDE)) $(ARGS)

bench-stalls: $(setup_done) ## How long forks and slow commands block Redis (ARGS)
	@$(PYTHON_M) trials.bench.stalls $(ARGS)

bench-clients: $(setup_done) ## How soon related applications connect and reconnect
	CLIENT_ROUNDS=10 $(PYTEST) tests/lab/clients/test_timings.py -s

bench-migration: $(setup_done) ## Migrating 500 MB from a bare Redis under writes (ARGS)
	@$(PYTHON_M) trials.bench.migration $(ARGS)

bench-backup: $(setup_done) ## A backup compared with rclone, and replay compared with an AOF (ARGS)
	@$(PYTHON_M) trials.bench.backup $(ARGS)

bench-large-backup: $(setup_done) ## Backup and restore of 1 GB under writes
	$(PYTEST) tests/lab/test_large_backup.py -s

bench-large-data: $(setup_done) ## Routine operations with 1.5 and 15 million keys under writes (ARGS)
	@$(PYTHON_M) trials.bench.large_data $(ARGS)

bench-workloads: $(setup_done) ## Ordinary workloads through routine operations, beside a bare Redis (BESIDE, ARGS)
	@$(PYTHON_M) trials.bench.workloads $(ARGS) $(if $(BESIDE),--charm . $(BESIDE))

bench-archiver: $(setup_done) ## The cost of continuous backup, and the loss with all pods and volumes (ARGS)
	@$(PYTHON_M) trials.bench.archiver $(ARGS)

##@ Releasing

PACKED_NAME = $(or $(CHARM_NAME),$(shell sed -n 's/^name: //p' metadata.yaml))

pack: $(tools_done) ## Build the charm (OUTPUT=folder, CHARM_NAME)
	@$(PYTHON_M) scripts.pack --name "$(PACKED_NAME)" $(if $(OUTPUT),--output "$(OUTPUT)")

release-check: $(setup_done) ## The parts of the release check that this tree has not passed; hours (PARTS, ARGS=--list)
	@BIN=$(BIN) $(PYTHON_M) scripts.release_check $(ARGS) $(PARTS)

release: $(tools_done) ## Upload the packed charms to Charmhub (CHARM_NAME, CHANNEL, CHARMCRAFT_AUTH)
	$(PYTHON_M) scripts.release --name "$(PACKED_NAME)" --channel $(or $(CHANNEL),latest/edge) $(wildcard $(PACKED_NAME)_*.charm)

lock: $(tools_done) ## Update uv.lock and the requirements from pyproject.toml (ARGS=--upgrade)
	uv lock $(ARGS)
	uv export --quiet --no-hashes --no-annotate --no-dev --output-file requirements.txt
	uv export --quiet --no-hashes --no-annotate --output-file requirements-dev.txt
