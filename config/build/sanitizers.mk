# Tests under AddressSanitizer, UndefinedBehaviorSanitizer and ThreadSanitizer, and the fuzzers.
export TSAN_OPTIONS ?= exitcode=66:die_after_fork=0
export UBSAN_OPTIONS ?= print_stacktrace=1
# Unoptimized frames with ASan's red zones overflow an 8 MiB stack before a parser reaches its nesting limit.
LARGE_STACK := ulimit -s 65536 &&

## check: structure and format checks, then all unit tests and the mixed load under ASan and UBSan
## stress: the mixed load under ThreadSanitizer, then the crash tests with 100 rounds of kill -9
.PHONY: check stress
check: tidy format-check
	@$(MAKE) WERROR=1 asan-unit asan-load
stress: tsan-load
	@$(MAKE) release
	@BELFRY=build/release/belfry python3 tests/e2e/run.py crash_test alarms_crash_test --crash-rounds 100

## asan-unit, tsan-unit: the unit tests under a sanitizer; M and T as for unit
.PHONY: asan-unit tsan-unit
asan-unit:
	@$(LARGE_STACK) $(MAKE) unit BUILD=asan
tsan-unit:
	@$(MAKE) unit BUILD=tsan

## asan-load, tsan-load: concurrent clients on every API, against one node and against three with failovers; LOAD_SECONDS=45
.PHONY: asan-load tsan-load
LOAD_SECONDS ?= 45
asan-load tsan-load: test-deps
	@$(MAKE) $(@:-load=)
	@BELFRY_MIXED_SECONDS=$(LOAD_SECONDS) BELFRY_START_S=120 BELFRY=build/$(@:-load=)/belfry TEST_JOBS=1 \
	  python3 tests/e2e/run.py mixed_load_test

## fuzz: run each libFuzzer target for S seconds (60); F="name ..." selects targets
.PHONY: fuzz fuzz-binary
fuzz: dev-deps
	@+$(call build,asan,fuzz-binary)
	@$(LARGE_STACK) python3 tests/fuzz/run.py --seconds $(or $(S),60) build/asan/fuzzer $(or $(F),$(FUZZERS))
fuzz-binary: $(OUT)/fuzzer
$(OUT)/fuzzer: $(BUILT_LIBRARIES) $(OBJECTS) $(FUZZ_OBJECTS) $(SUPPORT_OBJECTS) $(OUT)/tests/fuzz/dispatch.o $(OUT)/web.o
	@$(call progress,link $@)
	@$(LINK) -fsanitize=fuzzer -o $@ $(filter %.o,$^) $(LDLIBS)

## sanitize-changes: the unit tests and fuzzers of the code that changed since SINCE=commit (HEAD), under ASan, UBSan and TSan
.PHONY: sanitize-changes sanitize-changes-build
changed = $$(python3 -B config/build/changed_code.py $(1) $(or $(SINCE),HEAD))
# $(call if_changed,WHAT,COMMAND): runs the command with the names in $$names, unless there are none
if_changed = names=$(call changed,$(1)) && { [ -z "$$names" ] || $(2); }
sanitize-changes-build: dev-deps
	@+$(call if_changed,folders,$(MAKE) unit-build BUILD=asan M=$$names)
	@+$(call if_changed,fuzzers,$(call build,asan,fuzz-binary))
	@+$(call if_changed,threaded-folders,$(MAKE) unit-build BUILD=tsan M=$$names)
sanitize-changes:
	@+$(call if_changed,folders,$(MAKE) asan-unit M=$$names $(call report,7-asan))
	@+$(call if_changed,fuzzers,$(MAKE) fuzz S=3 F="$$names" $(call report,7-fuzz))
	@+$(call if_changed,threaded-folders,$(MAKE) tsan-unit M=$$names $(call report,7-tsan))
