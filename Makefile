# The two commands that matter: `make run` and `make test`. Each does its own set-up.
SWIFT ?= swift
# Tests at a time: all at once would starve each other's servers.
WIDTH ?= 8
# Every debug build goes through this script: other flags would compile everything again.
BUILD = SWIFT="$(SWIFT)" scripts/build-debug
BUILD_TESTS = $(BUILD) --build-tests

.PHONY: setup server debug-server build library run path test test-all test-release check lint bench docs site fmt fuzz soak sanitize examples install package clean

setup:
	@scripts/setup

# SCRATCH=FOLDER builds there, and not in .build, which one build at a time can use.
RELEASE = scripts/build $(or $(SCRATCH),.build)

server: setup
	@SWIFT="$(SWIFT)" $(RELEASE) leibrix

debug-server: setup
	@$(BUILD) --demo

# The server, and the benchmarks that `leibrix bench` starts.
build: server
	@SWIFT="$(SWIFT)" $(RELEASE) leibrix-bench

# The C library, as libleibrix-c.so beside the executable. It is installed as libleibrix.so.
library: build
	@SWIFT="$(SWIFT)" $(RELEASE) leibrix-c

# The demo: TPC-H and two dashboard pages, loaded and served. SCALE=3 for more, ONCE=1 to leave after the table.
# FROM=PATH_OR_URI serves your own tables instead.
# Both take the release build if there is one, and otherwise the debug build, which the tests need too.
HAS_RELEASE = $(wildcard $(or $(SCRATCH),.build)/release/leibrix)
RUN_BUILD = $(if $(HAS_RELEASE),server,debug-server)
RUN_FOLDER = $(if $(HAS_RELEASE),$(or $(SCRATCH),.build)/release,.build/debug)
SPEED_NOTE = $(if $(HAS_RELEASE),,@echo 'This is the debug build, which adds some milliseconds to every query. For full speed, run `make build` once.')
run: $(RUN_BUILD)
	$(if $(FROM),$(SPEED_NOTE))
	$(RUN_FOLDER)/leibrix $(if $(FROM),up "$$FROM",demo --scale $(or $(SCALE),1)) $(if $(ONCE),--once)

# The `leibrix` command for the tutorials, from the same build as `make run`.
path: $(RUN_BUILD)
	$(SPEED_NOTE)
	@echo 'To use the leibrix command, run this in each terminal:'
	@echo '  export PATH="$(abspath $(RUN_FOLDER)):$$PATH"'

# `test` runs the first tier of Tests/manifest.txt, and `test-all` both. What only the tests start is fetched while they compile.
test test-all:
	@scripts/setup
	@scripts/setup --tests & $(BUILD_TESTS) && wait $$!
	scripts/test $(if $(filter test,$@),--tier 1) --width $(WIDTH) --retry

# The scripts and logic files of the first tier against the release build, whose optimiser may use what a debug build
# does not, such as a pointer's alignment. The debug build has their runner, and an example links two more targets.
test-release: library
	@scripts/setup --tests
	@for target in ConnectorTestKit JournalConnector; do SWIFT="$(SWIFT)" $(RELEASE) --target $$target || exit 1; done
	$(BUILD_TESTS)
	LEIBRIX_EXECUTABLE=$(abspath $(or $(SCRATCH),.build))/release/leibrix scripts/test --release --tier 1 --width $(WIDTH) --retry

# One script, logic file, area or Swift target, and no more built than it needs: make check T=SessionTests. F=PointTests takes a part of a target.
check:
	SWIFT="$(SWIFT)" scripts/test --build --width $(WIDTH) $(T) $(if $(F),--filter '^$(T)\.$(F)')

lint:
	scripts/lint
	scripts/layers
	scripts/alignment
	scripts/bench-report --check
	@scripts/setup --site
	scripts/site --check

# ARGS are the benchmark's flags. NAME=applications is a program of its own, and is not among `all`.
bench: $(if $(filter applications,$(NAME)),server,build)
	@scripts/setup --tests
	@scripts/setup --bench
	$(if $(filter applications,$(NAME)),scripts/bench-applications,.build/release/leibrix bench $(or $(NAME),all)) $(ARGS)

# Reference pages that are written from the code; the tests hold them to it.
docs:
	@scripts/setup
	$(BUILD) --product leibrix
	.build/debug/leibrix check-config --reference > docs/reference/configuration.md
	scripts/function-reference .build/debug/leibrix > docs/reference/functions.md
	scripts/reference .build/debug/leibrix system-tables > docs/reference/system-tables.md
	scripts/reference .build/debug/leibrix commands > docs/reference/commands.md

# The manual as a site with search, which a server then offers at /manual/.
site:
	@scripts/setup --site
	scripts/site

fmt:
	scripts/lint --fix

fuzz:
	@scripts/setup
	scripts/fuzz $(or $(SECONDS),60)

# Longer runs of both tiers: clients of every kind for an hour (SECONDS), a thousand refreshes under load, thousands of generated queries.
# It begins with the release build, whose optimiser may fail where a debug build does not.
soak: build
	@scripts/setup --tests
	$(BUILD_TESTS)
	LEIBRIX_SOAK=1 LEIBRIX_SOAK_SECONDS=$(or $(SECONDS),3600) LEIBRIX_QUERIES=$(or $(QUERIES),5000) \
	  scripts/test --width $(WIDTH) --silence 10800

# The stress and the engine's tests under AddressSanitizer and ThreadSanitizer, each with a build of its own. MINUTES limits each run.
sanitize: setup
	@scripts/setup --tests
	status=0; for kind in address thread; do SWIFT="$(SWIFT)" scripts/sanitize $$kind $(MINUTES) || status=1; done; exit $$status

# The programs of Examples/, from a package of their own that has this one as a dependency. They share the debug build.
examples:
	@scripts/setup
	$(BUILD) --package-path Examples --scratch-path .build
	for name in Trades FraudDetection IoT CustomConnector; do .build/debug/$$name || exit 1; done

# BINARY=PATH takes another build than the release, with leibrix-bench and libleibrix-c.so beside it.
BINARY ?= .build/release/leibrix
PREFIX ?= /usr/local

# An installation that needs nothing of this checkout. DESTDIR is put before PREFIX.
install: site $(if $(filter .build/release/leibrix,$(BINARY)),library)
	@scripts/setup --package
	scripts/install $(BINARY) "$(DESTDIR)" $(PREFIX)

# dist/: a .deb, a .tar.gz and a Python wheel for Debian 12.
package: site $(if $(filter .build/release/leibrix,$(BINARY)),library)
	@scripts/setup --package
	scripts/package $(BINARY)

clean:
	rm -rf .build Examples/.build
