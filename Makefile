# SPDX-License-Identifier: Apache-2.0
# One command each; `make` alone lists them.
SHELL := /bin/bash
# What is packed, measured and put into images, and what is built quickly for a first start and for the tests; PRESET=asan names another for both.
BUILD := build/$(or $(PRESET),release)
QUICK := build/$(or $(PRESET),quick)
ARGS ?=
FUZZ_SECONDS ?= 60
MINUTES ?= 10
SEED ?=
SLOW ?= no
PREFIX ?= /usr/local

.DEFAULT_GOAL := help
.PHONY: help deps deps-essential deps-test duckdb duckdb-in-background build quick run run-services test ci test-changed test-programs test-packages test-services soak test-all matrix reference settings install uninstall release arm release-arm test-arm check check-style fmt screenshots bench bench-programs test-containers deb profile clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 18

deps: ## install the packages for building and running (apt, as root or with sudo)
	@tools/deps build

deps-essential: # the packages for `make test`
	@tools/deps build essential
	@tools/python -c pass

deps-test: ## also install the packages for all tests and the linters
	@tools/deps build test
	@tools/python -c pass

duckdb: ## fetch DuckDB's library, which Parquet requires, for the builds and for `make install`
	@tools/duckdb build/lib/flexiconnect

duckdb-in-background: deps # nothing waits for it, so a slow or missing network cannot delay `make run`
	@mkdir -p build
	@nice -n 10 tools/duckdb build/lib/flexiconnect </dev/null >build/duckdb.log 2>&1 &

build/%/build.ninja: | deps
	@cmake --preset $*

build: deps $(BUILD)/build.ninja ## build the release
	@ninja -C $(BUILD) flexiconnect

quick: deps $(QUICK)/build.ninja ## build without optimisation: quicker to compile, but several times slower to run
	@ninja -C $(QUICK) flexiconnect

# With nothing configured, the server listens on loopback and sends no mail, so it is opened for development.
configured = $(ARGS)$(wildcard flexiconnect.toml)$(filter FLEXI_% MAIL_HOST DSN DSN_FILE MONGO_URI% AMQP_URI%,$(.VARIABLES))
run: duckdb-in-background quick ## build without optimisation and start everything in one process (flags: ARGS="--http-listen 127.0.0.1:0")
	@[ $(QUICK) != build/quick ] || echo "This is a quick build. For a program at full speed: make build, then $(BUILD)/flexiconnect"
	@[ -e build/lib/flexiconnect/libduckdb.so ] || echo "DuckDB's library has not been fetched yet (build/duckdb.log). For Parquet and DuckDB files: make duckdb"
	@exec $(QUICK)/flexiconnect $(if $(configured),$(ARGS),--production=false)

run-services: deps-test quick ## start every service on PostgreSQL, MongoDB, RabbitMQ and a mail catcher, in temporary folders, until Ctrl-C
	@exec tools/run-services $(QUICK)/flexiconnect $(ARGS)

test: $(if $(filter yes,$(SLOW)),deps-test,deps-essential) $(QUICK)/build.ninja ## run the essential tests, or with SLOW=yes all of them; the last line counts them
	@tools/run-tests $(QUICK) $(if $(filter yes,$(SLOW)),,--essential) $(ARGS)

ci: ## run a sample of the tests that are not slow, and the linters
	@.ci/run

test-changed: deps-test $(QUICK)/build.ninja ## lint and test what differs from the main branch, or from the commit BASE
	@tools/test-changed --build $(QUICK) $(if $(BASE),--base $(BASE)) $(ARGS)

test-programs: deps-test quick # the program, and the peers that the Python tests start
	@ninja -C $(QUICK) test_programs

test-services: test-programs ## test with one process per service, a real Kafka, a MongoDB replica set, and the newest server versions
	@tools/test-services $(QUICK)/flexiconnect $(ARGS)

soak: test-programs ## test 20 s outages, repeated kills, and random faults for MINUTES; SEED repeats a run
	@FLEXI_SOAK_MINUTES=$(MINUTES) FLEXI_SOAK_SEED=$(SEED) tools/soak $(QUICK)/flexiconnect $(ARGS)

test-all: ## run every suite, and record each result (ARGS=--failed reruns the parts that have not passed)
	@tools/test-all $(ARGS)

deb: build ## build the Debian package (docs/deployment/packages.md)
	@cd $(BUILD) && cpack -G DEB && rm -rf _CPack_Packages

install: build ## install the release, its manual and shell completion in PREFIX (/usr/local), below DESTDIR
	@tools/install $(BUILD) "$(PREFIX)"

uninstall: ## remove what `make install` put into PREFIX
	@tools/install --remove "$(PREFIX)"

release: deb ## write the Debian package, a relocatable archive, a wheel and their checksums to build/release/dist
	@rm -rf $(BUILD)/dist && tools/archive $(BUILD) $(BUILD)/dist
	@tools/wheel $(BUILD)/dist/flexiconnect-*.tar.gz
	@cp "$$(ls -t $(BUILD)/flexiconnect_*.deb | head -1)" $(BUILD)/dist
	@cd $(BUILD)/dist && sha256sum flexiconnect* | tee SHA256SUMS

arm: # the release for 64-bit Arm, on another processor
	@tools/deps build arm
	@tools/arm-sysroot build/arm-sysroot
	@$(MAKE) --no-print-directory build/arm/build.ninja
	@ninja -C build/arm flexiconnect

release-arm: arm ## write the archive and the wheel for 64-bit Arm to build/arm/dist
	@rm -rf build/arm/dist && tools/archive build/arm build/arm/dist
	@tools/wheel build/arm/dist/flexiconnect-*.tar.gz
	@cd build/arm/dist && sha256sum flexiconnect* | tee SHA256SUMS

test-arm: deps-test arm ## test that archive and the formats under qemu-user
	@tools/test-arm build/arm $(ARGS)

test-packages: deps-test build # the package, the archive, the wheel and `make install`, of the release
	@FLEXI_BINARY=$(CURDIR)/$(BUILD)/flexiconnect tools/python -m pytest tests/deploy/test_deb.py tests/deploy/test_install.py tests/deploy/test_wheel.py tests/deploy/test_package_logins.py -q -p no:cacheprovider

matrix: test-programs ## regenerate docs/reference/matrix.md from its test
	@FLEXI_WRITE_MATRIX=1 FLEXI_BINARY=$(QUICK)/flexiconnect tools/python -m pytest tests/system/test_matrix.py -q -p no:cacheprovider

reference: quick ## regenerate the reference of settings, commands, metrics and connector options
	@tools/reference $(QUICK)/flexiconnect docs/reference

settings: reference

check: deps-test ## test under the sanitizers, compile each header alone, and run each fuzz target for FUZZ_SECONDS (ARGS="asan tsan headers fuzz" selects)
	@tools/check $(FUZZ_SECONDS) $(ARGS)

check-style: deps-test $(QUICK)/build.ninja ## check the formatting, lint and types of new files (ARGS selects files or folders)
	@tools/check-style --build $(QUICK) $(ARGS)

fmt: deps-test ## format new files
	@tools/check-style --fix $(ARGS)

screenshots: deps-test quick ## save a screenshot of every view of the page in build/screenshots
	@tools/screenshots $(QUICK)/flexiconnect build/screenshots

profile: deps-test ## record the profile that optimises the release (cmake/release-profile.tar.xz)
	@tools/deps bench
	@cmake --preset release -B build/profile -DFLEXI_PROFILE=make -DFLEXI_TESTS=OFF
	@ninja -C build/profile flexiconnect
	@tools/profile build/profile/flexiconnect

bench-programs: # what bench measures, in the release build
	@tools/deps build bench
	@$(MAKE) --no-print-directory $(BUILD)/build.ninja
	@ninja -C $(BUILD) flexiconnect benchmarks

bench: bench-programs ## measure every part beside its peer, and rewrite the results in docs/reference/benchmarks.md
	@bench/run.py $(BUILD) --page docs/reference/benchmarks.md $(ARGS)

test-containers: deps-test $(BUILD)/build.ninja ## build the images without a registry, and test Compose and Swarm on a private Docker engine (docs/internals/test-suites.md)
	@tools/deps containers
	@ninja -C $(BUILD) flexiconnect rpc_call
	@tools/test-containers $(BUILD) $(ARGS)

clean: ## remove the build folder (not ./flexiconnect-data)
	rm -rf build

include deploy/compose.mk
include deploy/swarm.mk
