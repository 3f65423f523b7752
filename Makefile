# Every target sets up what it needs. `make setup` alone does only that.
#
# tox runs these same targets with BIN=<its environment>/bin, which leaves the set-up out.

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c

ifdef BIN
setup_done :=
tools_done :=
else
BIN := .venv/bin
setup_done := setup
tools_done := tools
endif

# A Go that scripts/setup brought is in the environment, like every other tool.
export PATH := $(abspath $(BIN)):$(PATH)
# Else each process of the lab compiles its modules again.
unexport PYTHONDONTWRITEBYTECODE
# As the pod agent is built, so that `go vet` and `go test` do not compile its libraries again.
GO_ENV := CGO_ENABLED=0 GOFLAGS=-trimpath
GO := $(GO_ENV) go
GO_SOURCES := agent lab/hooktool
# Tools of agent/go.mod. In lab/go.mod they would change the versions that Pebble is built with.
STATICCHECK := $(GO_ENV) "$$($(GO) -C $(CURDIR)/agent tool -n staticcheck)"
ERRCHECK := $(GO_ENV) "$$($(GO) -C $(CURDIR)/agent tool -n errcheck)"

PYTEST := $(BIN)/python -m pytest
UNIT := tests/unit
FUNCTIONAL := tests/functional
LAB := tests/lab lab/selftests trials/selftests
SCRIPTS := dispatch src/wrong-python scripts/setup .ci/run
SHFMT := $(BIN)/shfmt -i 4 -ci
# scripts/setup makes it where there is a Python 3.12.
CHARMLINT := .cache/charmlint/bin/python
# pytest-operator is left out of all other runs, so it is named here. A real cluster takes its time.
INTEGRATION := $(PYTEST) -p pytest_asyncio.plugin --asyncio-mode=auto -p pytest_operator.plugin \
	--timeout=1800 -x tests/integration

.PHONY: all setup tools pack release controller demo bench throughput move pairs faults nemesis confirmed quorum rewinds recording stalls security clients versions backups alerts life test lint format static agent unit functional lab long integration collect lock

all: setup

setup:
	@scripts/setup

# The Python packages and Go alone, without what the lab needs.
tools:
	@scripts/setup --tools

# BASE=ubuntu@22.04 packs for the other base; OUTPUT names the folder.
pack: $(tools_done)
	@$(BIN)/python -m scripts.pack $(if $(BASE),--base $(BASE)) $(if $(OUTPUT),--output "$(OUTPUT)")

demo: $(setup_done)
	@$(BIN)/python -m trials.demo $(if $(IMAGE),--image $(IMAGE))

bench: $(setup_done)
	@$(BIN)/python -m trials.bench $(if $(CHARM),--charm $(CHARM)) $(if $(IMAGE),--image $(IMAGE)) \
		$(if $(BESIDE),--beside $(BESIDE)) $(ARGS)

throughput: $(setup_done)
	@$(BIN)/python -m trials.throughput

# 500 MB move in from a bare Redis under writes; nothing else may run. ARGS: --mb, --units.
move: $(setup_done)
	@$(BIN)/python -m trials.move_in $(ARGS)

# Each source version against each image, under faults. SEED and FAULTS: see docs/contribute/run-the-faults.md.
pairs: $(setup_done)
	PAIRS_SEED=$(SEED) PAIRS_FAULTS=$(FAULTS) $(PYTEST) tests/functional/test_agent_pairs.py -s $(ARGS)

# ARGS takes options, see docs/contribute/run-the-faults.md.
faults: $(setup_done)
	@$(BIN)/python -m trials.faults $(if $(IMAGE),--image $(IMAGE)) $(ARGS)

# An hour of random faults; see the same page.
nemesis: $(setup_done)
	@$(BIN)/python -m trials.faults --nemesis 3600 $(if $(IMAGE),--image $(IMAGE)) $(if $(SEED),--seed $(SEED)) $(ARGS)

# An hour of overlapping faults under writers that use WAIT; see the same page.
confirmed: $(setup_done)
	@$(BIN)/python -m trials.confirmed $(if $(IMAGE),--image $(IMAGE)) $(if $(SEED),--seed $(SEED)) $(if $(OFF),--off) $(ARGS)

# Single faults and throughput with and without failover-quorum; nothing else may run.
quorum: $(setup_done)
	@$(BIN)/python -m trials.quorum_cost $(ARGS)

# Ten minutes of random trouble with continuous backup, then restores to five times; see the same page.
rewinds: $(setup_done)
	@$(BIN)/python -m trials.points_in_time $(if $(IMAGE),--image $(IMAGE)) $(ARGS)

# What continuous backup costs, and what it loses with all pods and volumes; nothing else may run.
recording: $(setup_done)
	@$(BIN)/python -m trials.recording $(ARGS)

# What keeps a Redis from answering, and which down-after that takes; see the same page.
stalls: $(setup_done)
	@$(BIN)/python -m trials.stalls $(ARGS)

# The tests run in one pytest, so that the last line counts them all; tests/conftest.py says how many files
# at a time, and in which order. `make lab` runs the long ones too. LAB_COMPILED: see lab/README.md.
test: $(setup_done)
	@$(MAKE) --no-print-directory --output-sync --jobs 2 lint static collect agent
	LAB_COMPILED=1 $(PYTEST) -m "not long" -n auto --dist loadgroup --no-loadscope-reorder $(LAB) $(FUNCTIONAL) $(UNIT)

lint: $(setup_done)
	$(BIN)/ruff check .
	$(BIN)/ruff format --check .
	$(BIN)/codespell
	$(BIN)/shellcheck -x -P . $(SCRIPTS)
	$(SHFMT) -d $(SCRIPTS)
	gofmt -d $(GO_SOURCES) && test -z "$$(gofmt -l $(GO_SOURCES))"
	cd agent && $(GO) vet ./... && $(STATICCHECK) ./... && $(ERRCHECK) ./...
	cd lab && $(GO) vet ./hooktool && $(STATICCHECK) ./hooktool && $(ERRCHECK) ./hooktool
	@if [ -x $(CHARMLINT) ]; then $(CHARMLINT) -m charmlint --strict; \
		else echo "charmlint is left out: it needs Python 3.12"; fi
	@if command -v terraform >/dev/null; then terraform fmt -check -diff -recursive terraform; \
		else echo "terraform fmt is left out: there is no terraform"; fi
	@if command -v actionlint >/dev/null; then actionlint; \
		else echo "actionlint is left out: it is not installed"; fi

# Each change of passwords and certificates ten times, with the strict bars; nothing else may run.
security: $(setup_done)
	SECURITY_ROUNDS=10 $(PYTEST) tests/lab/security -s

# How soon each kind of application is served and goes on, ten times; nothing else may run.
clients: $(setup_done)
	CLIENT_ROUNDS=10 $(PYTEST) tests/lab/clients/test_timings.py -s

# From each version to the next, taken back on the way and done to the end, ten times under writes.
versions: $(setup_done)
	VERSION_ROUNDS=10 $(PYTEST) tests/lab/test_versions.py -k way_back -s

# A gigabyte saved to an object store and restored, under writes; nothing else may run.
backups: $(setup_done)
	$(PYTEST) tests/lab/test_large_backup.py -s

# Faults under a real Prometheus: which alert each raises, and the seconds until it is pending, fires,
# and has cleared; with the periods of the rules shortened.
alerts: $(setup_done)
	$(PYTEST) tests/lab/observability/test_alerts.py -s

# Growing, shrinking, a switchover, new passwords, a new authority and a refresh within so many minutes,
# under a real Prometheus with the rules as they are: none may fire. PICTURE=FILE draws the dashboard.
life: $(setup_done)
	LIFE_MINUTES=$(or $(MINUTES),60) LIFE_PICTURE=$(PICTURE) $(PYTEST) tests/lab/observability/test_normal_operation.py -s

format: $(setup_done)
	$(BIN)/ruff check --fix .
	$(BIN)/ruff format .
	$(SHFMT) -w $(SCRIPTS)
	gofmt -w $(GO_SOURCES)

agent: $(setup_done)
	cd agent && $(GO) test ./...

static: $(setup_done)
	$(BIN)/pyright

unit: $(setup_done)
	$(PYTEST) $(UNIT)

functional: $(setup_done)
	$(PYTEST) $(FUNCTIONAL)

lab: $(setup_done)
	$(PYTEST) $(LAB)

# What `make test` leaves out; it takes hours. The three PARTs together are all of it.
PART := all
LONG_all := $(LAB) $(FUNCTIONAL) $(UNIT)
LONG_core := $(wildcard tests/lab/test_*.py)
LONG_features := $(LAB) $(addprefix --ignore=,$(LONG_core))
LONG_components := $(FUNCTIONAL) $(UNIT)
long: $(setup_done)
	LAB_COMPILED=1 $(PYTEST) -m long -n 2 --dist loadgroup --no-loadscope-reorder \
		$(or $(LONG_$(PART)),$(error PART is core, features or components)) $(ARGS)

# For CI: installs MicroK8s and Juju on this machine, and bootstraps a controller. Needs snapd.
controller:
	sudo snap install concierge --classic
	sudo concierge prepare --preset microk8s --juju-channel $(or $(JUJU),3.6/stable)

# They need a Juju controller on Kubernetes; ARGS takes options, see tests/integration/conftest.py.
integration: $(setup_done)
	$(INTEGRATION) $(ARGS)

# pytest ends with 5 when it finds no test, so an import error or an empty folder fails here.
collect: $(setup_done)
	$(INTEGRATION) --collect-only -q

# Uploads what `make pack` has written; CHARMCRAFT_AUTH has the credentials for Charmhub.
release: $(tools_done)
	$(BIN)/python -m scripts.release --channel $(or $(CHANNEL),latest/edge) $(wildcard redis-k8s_*.charm)

# After a change of the dependencies in pyproject.toml, or of uv.lock. Needs uv; ARGS=--upgrade takes new versions.
lock:
	uv lock $(ARGS)
	uv export --quiet --no-hashes --no-annotate --no-dev --output-file requirements.txt
	uv export --quiet --no-hashes --no-annotate --output-file requirements-dev.txt
