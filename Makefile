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
.PHONY: help deps deps-test build quick run run-services test test-services soak test-all matrix reference settings install uninstall release check check-style fmt screenshots bench bench-programs test-containers deb profile clean

help: ## list the targets
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 12

deps: ## install the packages that building and running need (apt, as root or through sudo)
	@tools/deps build

deps-test: ## … and those that the tests need
	@tools/deps build test

build/%/build.ninja: | deps
	@cmake --preset $*

build: deps $(BUILD)/build.ninja ## build the release
	@ninja -C $(BUILD) flexiconnect

quick: deps $(QUICK)/build.ninja ## build in a fraction of the time a program that is several times slower
	@ninja -C $(QUICK) flexiconnect

run: quick ## build quickly and start everything in one process (ARGS="--http-listen 127.0.0.1:0" and the like)
	@[ $(QUICK) != build/quick ] || echo "This is a quick build. For a program at full speed: make build, then $(BUILD)/flexiconnect"
	@exec $(QUICK)/flexiconnect $(ARGS)

run-services: deps-test quick ## start every service on PostgreSQL, MongoDB, RabbitMQ and a mail catcher, in temporary folders, until Ctrl-C
	@exec tools/run-services $(QUICK)/flexiconnect $(ARGS)

test: deps-test $(QUICK)/build.ninja ## build everything and run the tests, with SLOW=yes also the slow ones; the last line counts them
	@tools/check-style $(QUICK) || [ $$? = 3 ]  # 3: not all could be looked at, and it says why
	@ninja -C $(QUICK)
	@tools/run-tests $(QUICK) $(if $(filter yes,$(SLOW)),,--fast)

test-services: deps-test quick ## each service as a process on real servers, a real Kafka, a MongoDB replica set, and the newest server versions
	@ninja -C $(QUICK) kafka_mock
	@tools/deps services
	@tools/test-services $(QUICK)/flexiconnect $(ARGS)

soak: deps-test quick ## what takes long by its nature: outages of 20 s (make test SLOW=yes has a short one of each), then faults at random for MINUTES; SEED repeats a run
	@FLEXI_SOAK_MINUTES=$(MINUTES) FLEXI_SOAK_SEED=$(SEED) tools/soak $(QUICK)/flexiconnect $(ARGS)

test-all: ## every suite: make test, test-services, soak, test-containers, check, and the release with the bench programs compiled; says what could not run
	@tools/test-all

deb: build ## pack what is built as a Debian package (docs/deployment/packages.md)
	@cd $(BUILD) && cpack -G DEB && rm -rf _CPack_Packages

install: build ## install the release, its manual and shell completion in PREFIX (/usr/local), below DESTDIR
	@tools/install $(BUILD) "$(PREFIX)"

uninstall: ## remove what `make install` put into PREFIX
	@tools/install --remove "$(PREFIX)"

release: deb ## write the Debian package, a relocatable archive and their checksums to build/release/dist
	@rm -rf $(BUILD)/dist && tools/archive $(BUILD) $(BUILD)/dist
	@cp "$$(ls -t $(BUILD)/flexiconnect_*.deb | head -1)" $(BUILD)/dist
	@cd $(BUILD)/dist && sha256sum flexiconnect* | tee SHA256SUMS

matrix: deps-test quick ## regenerate docs/reference/matrix.md from its test
	@FLEXI_WRITE_MATRIX=1 FLEXI_BINARY=$(QUICK)/flexiconnect /usr/bin/python3 -m pytest tests/system/test_matrix.py -q -p no:cacheprovider

reference: quick ## regenerate the reference of settings, commands, metrics and connector options
	@tools/reference $(QUICK)/flexiconnect docs/reference

settings: reference

check: deps-test ## the tests under the sanitizers, each header alone, and each fuzz target for FUZZ_SECONDS (ARGS="asan tsan headers fuzz" selects)
	@tools/check $(FUZZ_SECONDS) $(ARGS)

check-style: deps-test $(QUICK)/build.ninja ## layout, mistakes and types of new files (CONTRIBUTING.md says which those are)
	@tools/check-style $(QUICK)

fmt: deps-test ## lay out new files
	@tools/check-style --fix

screenshots: deps-test quick ## pictures of every view of the page, into build/screenshots
	@tools/screenshots $(QUICK)/flexiconnect build/screenshots

profile: deps-test ## count what runs often under load, for the release to be compiled by (cmake/release.profdata.tar.xz); some 10 minutes
	@tools/deps bench
	@cmake --preset release -B build/profile -DFLEXI_PROFILE=make -DFLEXI_TESTS=OFF
	@ninja -C build/profile flexiconnect
	@tools/profile build/profile/flexiconnect

bench-programs: # what bench measures, in the release build
	@tools/deps build bench
	@$(MAKE) --no-print-directory $(BUILD)/build.ninja
	@ninja -C $(BUILD) flexiconnect sqlite_commit_bench path rpc_bench go_calls grpcpp_path amqp_bench bcrypt_bench postgres_lookups mongo_insert_bench mail_bench

bench: bench-programs ## measure, beside nginx, bare SQLite, grpc++, bare librabbitmq, crypt(3), pgbench and libmongoc, in one run
	@/usr/bin/python3 bench/run.py $(BUILD)

test-containers: deps-test $(BUILD)/build.ninja ## make all images without a registry, start the stack on an engine of the tests' own, and test it (docs/deployment/containers.md)
	@tools/deps containers
	@ninja -C $(BUILD) flexiconnect rpc_call
	@tools/test-containers $(BUILD) $(ARGS)

clean: ## remove what was built (not ./flexiconnect-data)
	rm -rf build

include deploy/compose.mk
include deploy/swarm.mk
