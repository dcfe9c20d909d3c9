# Unit, web, end-to-end and browser tests.

# M=journal,queue: only the tests of these folders; T="*torn*": only the test cases that match
TEST_DIRS := $(if $(M),$(addprefix tests/,$(subst $(comma), ,$(M))),tests)
TEST_NAME := unit-tests$(if $(M),-selected)
TEST_FILTER := $(if $(T),--test-case="$(T)") $(if $(M),--source-file="$(subst $() ,$(comma),$(TEST_DIRS:%=*%/*))")
# qemu-user never frees its bookkeeping of mapped pages, and these exhaust the memory. tests/release/arm64.py runs them.
NOT_EMULATED := --source-file-exclude='*tests/store/shelf/*'
FUZZERS := $(patsubst tests/fuzz/%_fuzz.cpp,%,$(sort $(wildcard tests/fuzz/*_fuzz.cpp)))

ifneq ($(filter unit-binary test-objects fuzz-binary build/%,$(MAKECMDGOALS)),)
# Tests are never optimized, so the release's unit tests use the objects of the dev build.
test_units = $(call units,$(1),$(2),$(3) $(if $(filter release,$(BUILD)),--out build/dev$(ARCH_SUFFIX) --lines $(UNIT_LINES_dev)))
TEST_OUT := $(if $(filter release,$(BUILD)),build/dev$(ARCH_SUFFIX),$(OUT))
ALL_TEST_OBJECTS := $(call test_units,units,$(sort $(shell find tests -name '*_test.cpp')),--by-folder)
# The raft simulation runs millions of events, so it is optimized like the data path.
SIMULATION := $(sort $(wildcard tests/support/raft_simul*.cpp))
SIMULATION_OBJECTS := $(call units,simulation,$(SIMULATION))
$(SIMULATION_OBJECTS): private LEVEL = $(HOT)
$(SIMULATION_OBJECTS): $(call pch,$(HOT))
SUPPORT_OBJECTS := $(SIMULATION_OBJECTS) $(call test_units,support,$(filter-out $(SIMULATION),$(sort $(wildcard tests/support/*.cpp))))
FUZZ_OBJECTS := $(call test_units,fuzz,$(FUZZERS:%=tests/fuzz/%_fuzz.cpp)) $(TEST_OUT)/fuzz_targets.o
TOP_DIRS := $(foreach dir,$(subst $(comma), ,$(M)),$(firstword $(subst /, ,$(dir))))
TEST_OBJECTS := $(if $(M),$(foreach dir,$(sort $(TOP_DIRS)),$(or $(filter $(TEST_OUT)/units/$(dir)-%,$(ALL_TEST_OBJECTS)),$(error \
  M=$(M): there are no unit tests in tests/$(dir)))),$(ALL_TEST_OBJECTS))
TEST_OBJECTS += $(TEST_OUT)/tests/main.o $(if $(filter fuzz,$(or $(TOP_DIRS),fuzz)),$(FUZZ_OBJECTS))
endif

.PHONY: unit-binary test-objects
unit-binary: $(OUT)/$(TEST_NAME)
test-objects: $(TEST_OBJECTS) $(SUPPORT_OBJECTS)
$(OUT)/$(TEST_NAME): $(BUILT_LIBRARIES) $(OBJECTS) $(SUPPORT_OBJECTS) $(TEST_OBJECTS) $(OUT)/web.o \
  $(if $(TEST_OBJECTS),$(call record,$(OUT)/$(TEST_NAME).inputs,$(LINK) $(OBJECTS) $(TEST_OBJECTS) $(SUPPORT_OBJECTS) $(LDLIBS)))
	@$(call progress,link $@)
	@$(COMPILER) -pthread $(if $(filter release,$(BUILD)),,$(LINK_$(BUILD))) $(MOLD) $(GCC_RUNTIME) -Wl,--gc-sections $(LDFLAGS) -o $@ $(filter %.o,$^) $(LDLIBS)

# a table of every fuzzer's entry point, for the fuzz binary and for the unit test that replays the corpora
$(OUT)/fuzz_targets.cpp: $(call record,$(OUT)/fuzzers,$(FUZZERS))
	@mkdir -p $(@D)
	@{ echo '#include "fuzz/targets.h"'; for f in $(FUZZERS); do echo "extern \"C\" int fuzz_$$f(const uint8_t*, size_t);"; done; \
	  echo 'namespace belfry::tests { const FuzzTarget FUZZ_TARGETS[] = {'; for f in $(FUZZERS); do echo "{\"$$f\", fuzz_$$f},"; done; echo '{nullptr, nullptr}}; }'; } > $@

## unit: C++ unit tests; M=journal,queue selects folders, T="*pattern*" selects test cases
## golden: rewrite the files that tests compare with (M and T as for unit); review the difference
.PHONY: unit unit-build golden
unit-build: dev-deps
	@+$(if $(filter release,$(BUILD)),$(call build,dev,test-objects))
	@+$(call build,$(BUILD),unit-binary)
unit: unit-build
	@python3 tests/e2e/run_units.py $(EMULATOR) $(OUT)/$(TEST_NAME) $(TEST_FILTER) $(if $(EMULATOR),$(NOT_EMULATED)) \
	  $(if $(filter release,$(BUILD)),$(call report,1-unit))
golden:
	@BELFRY_GOLDEN=1 $(MAKE) unit

## test: install what is missing and run the unit, web, end-to-end, client, browser and package tests
# BACKGROUND: further goals to build while the tests wait
.PHONY: test test-inputs web-test e2e browser-test
test: test-deps web/node_modules/.package-lock.json
	@rm -rf build/test && mkdir -p build/test
	@python3 -B config/build/test_phases.py $(BACKGROUND); failed=$$?; python3 tests/e2e/totals.py build/test && exit $$failed
OIDC_PROVIDER := tests/oidc/node_modules/.package-lock.json
test-inputs: dev-deps $(PROXIES) $(CLIENT_INPUTS) $(OIDC_PROVIDER)

# $(call report,NAME): also writes a command's output to the file that totals.py adds up
report = 2>&1 | { mkdir -p build/test; tee build/test/$(1).txt; }

## web-test, e2e, client-test, browser-test, package-test: one part of make test; TEST_JOBS=1 runs tests one at a time
web-test: web
	@(cd web && npm run -s unit && node test/budget.mjs) $(call report,2-web)
CRASH_ROUNDS ?= 10
E2E_INPUTS := test-deps $(PROXIES) $(NODE_CLIENTS)
e2e: release $(E2E_INPUTS)
	@BELFRY=build/release/belfry python3 tests/e2e/run.py --crash-rounds $(CRASH_ROUNDS) $(E2E_LOAD:%=--load %) \
	  $(call report,3-e2e$(E2E_LOAD:%=-load-%))
browser-test: release web test-deps $(NODE_CLIENTS) $(OIDC_PROVIDER)
	@mkdir -p build/pictures; BELFRY=build/release/belfry node tests/browser/run.mjs $(call report,5-browser)

## screenshots: update docs/images from the browser tests; BELFRY=path skips the release build
.PHONY: screenshots
screenshots: web $(if $(BELFRY),,release test-deps)
	@rm -rf build/screenshots
	@PICTURES=build/screenshots BELFRY=$(or $(BELFRY),build/release/belfry) BELFRY_ARGS="--web-dir web/dist" \
	  node tests/browser/run.mjs 'guide screenshots'
	@cp build/screenshots/*.webp docs/images/

## drills: inject failures and check the notifications, on an accelerated clock (as root); DRILL_VERBOSE=1 prints the messages
.PHONY: drills
drills: release test-deps $(NODE_CLIENTS) $(REDIS)
	@BELFRY=build/release/belfry TEST_JOBS=$${TEST_JOBS:-$$(($$(nproc) + 1))} python3 tests/e2e/run.py \
	  $(basename $(notdir $(wildcard tests/e2e/drills_*_test.py))) $(call report,3-drills)

## floods: flood a server that has 256 MiB, one dimension at a time (needs a memory cgroup); BELFRY=path tests that program
.PHONY: floods
floods: $(if $(BELFRY),,release)
	@BELFRY=$(or $(BELFRY),build/release/belfry) python3 tests/e2e/run.py floods_test body_floods_test

## torture: three nodes in network namespaces (as root) while nodes die, links are cut and disks fill up; S=seconds
.PHONY: torture
torture: release test-deps tests/clients/otel-metrics/node_modules/.package-lock.json
	@BELFRY=build/release/belfry python3 tests/torture/run.py --seconds $(or $(S),600) $(call report,torture)

## corruption: a random wrong byte in every kind of file, 1,000 times on a single node and then on three nodes; SEED=number
.PHONY: corruption
corruption: release
	@BELFRY=build/release/belfry python3 tests/e2e/random_corruption_test.py --seed $(or $(SEED),1)

# The release that the rolling upgrade starts from. It is compiled without optimization, by the current build rules.
OLD_RELEASE := c2c6d0fa
OLD_TREE := build/release-$(OLD_RELEASE)
BELFRY_OLD ?= $(OLD_TREE)/build/dev/belfry
$(OLD_TREE)/build/dev/belfry: | dev-deps $(BUILT_LIBRARIES) web/node_modules/.package-lock.json
	@git cat-file -e $(OLD_RELEASE) 2>/dev/null || { echo "The upgrade test needs commit $(OLD_RELEASE): run git fetch --unshallow," \
	  "or set BELFRY_OLD to a binary of that release." >&2; exit 1; }
	@rm -rf $(OLD_TREE) && mkdir -p $(OLD_TREE)/build
	@git archive $(OLD_RELEASE) src main.cpp web config tests/support | tar x -C $(OLD_TREE)
	@sed -i '1a #include "api/pixie/stats.h"' $(OLD_TREE)/src/api/pixie/script_run.cpp # it relied on its unity unit
	@rm $(OLD_TREE)/src/base/format_library.cpp # libfmt.a replaces it
	@cp -a --parents Makefile config/build config/package build/*.stamp $(DOWNLOADS) $(TP) web/node_modules $(OLD_TREE)
	@touch $(OLD_TREE)/web/node_modules/.package-lock.json
	@MAKEFLAGS= WERROR= make --no-print-directory -C $(OLD_TREE) dev

## runbook-test: the slow cluster tests (as root), such as a rolling upgrade; BELFRY_OLD=path skips building the old release
.PHONY: runbook-test
runbook-test: release test-deps $(BELFRY_OLD)
	@BELFRY=build/release/belfry BELFRY_OLD=$(BELFRY_OLD) python3 tests/e2e/run.py \
	  cluster_upgrade_test shards_upgrade_test cluster_hosts_test cluster_outage_test $(call report,runbook)

## any-node: the single-node end-to-end tests and the browser tests against three nodes, each request at another node
.PHONY: any-node
any-node: release web $(E2E_INPUTS) $(OIDC_PROVIDER)
	@BELFRY=build/release/belfry python3 tests/e2e/run.py --any-node $(call report,any-node)
	@mkdir -p build/pictures; BELFRY_PROGRAM=build/release/belfry BELFRY=tests/e2e/three_nodes.py \
	  node tests/browser/run.mjs $(call report,any-node-browser)
