# Compiles and links the program. docs/contributing.md explains the build types and the unity build.

# dev, release, asan or tsan: one output tree each
BUILD ?= dev
OUT := build/$(BUILD)$(ARCH_SUFFIX)
BIN := $(OUT)/belfry
JOBS ?= $(shell bash config/build/jobs.sh)

# Releases use $(CXX). The other builds prefer clang, which is more than twice as fast as g++ without optimization.
CLANG ?= $(firstword $(notdir $(shell command -v clang++-22 clang++)) $(CXX))
# clang uses the standard library of $(CXX), which need not be the system's, because the unit tests link objects of both.
gcc_directory = $(dir $(realpath $(shell PATH='$(PATH)' $(CXX) -print-file-name=$(1) 2>/dev/null)))
GCC_LIBRARY = $(if $(findstring clang,$(CXX)),,--gcc-install-dir=$(call gcc_directory,libgcc.a))
GCC_RUNTIME = -Wl,-rpath,$(call gcc_directory,libstdc++.so)
COMPILER := $(if $(filter release,$(BUILD)),$(CXX),$(CLANG) $(if $(findstring clang,$(CLANG)),$(CLANG_CROSS) $(GCC_LIBRARY)))
FAMILY := $(if $(findstring clang,$(shell $(COMPILER) --version 2>/dev/null)),clang,gcc)
CCACHE := $(notdir $(shell command -v ccache))
# locale: Python sets LC_CTYPE for its children, so a build that a test starts would miss every entry
export CCACHE_SLOPPINESS := pch_defines,time_macros,include_file_mtime,include_file_ctime,locale
export CCACHE_NOHASHDIR := 1
# hash the headers that the compiler reports instead of running the preprocessor a second time
export CCACHE_DEPEND := 1
# a rebuilt precompiled header never hashes alike, so ccache reads the .sum file beside it
export CCACHE_PCH_EXTSUM := 1

COLD_SOURCES := $(addprefix src/,$(shell grep '^[a-z%]' config/build/cold_sources.txt))
# The innermost loops. In a large unit, g++ reaches its inlining limit first, which slows them by up to a quarter.
INNER_SOURCES_release_gcc := $(addprefix src/,base/json.cpp codec/chunk.cpp codec/%_column.cpp codec/exposition.cpp ingest/exposition/% \
  ingest/prometheus/decode% ingest/prometheus/map% ingest/logs/level.cpp ingest/loki/decode.cpp store/log/text_values.cpp \
  store/log/text_writer.cpp store/log/words.cpp capture/protocol/http1% capture/protocol/http_message.cpp capture/tracker% \
  capture/%_secrets.cpp capture/redactor% capture/service_metrics.cpp capture/protocol/span_export.cpp \
  redact/% cluster/forwarding/forwarded_samples.cpp shard/split.cpp api/belfry/service_calls.cpp \
  store/log/address_tokens.cpp store/trace/block_reader.cpp store/trace/block_spans.cpp query/traceql/span_samples.cpp \
  codec/otlp_spans.cpp store/trace/block_writer.cpp store/trace/span_rows.cpp trend/row_table.cpp trend/service_graph.cpp trend/span_%)
INNER_SOURCES := $(INNER_SOURCES_$(BUILD)_$(FAMILY))

FLAGS_release := -DNDEBUG $(HARDENING) -ffunction-sections -fdata-sections
# These passes take a tenth of g++'s time and make no difference in the benchmarks.
FLAGS_release_gcc := $(addprefix -fno-,schedule-insns2 ipa-icf crossjumping tree-tail-merge gcse devirtualize-speculatively ipa-bit-cp ipa-vrp)
HOT_release := -O2
COLD_release := $(if $(IS_OPTIMIZED),-O2,-Og)
FLAGS_dev := -g1
SANITIZERS := -fsanitize=address,undefined
# The coverage counters let the fuzzers share this tree.
FLAGS_asan := -g1 $(SANITIZERS) -fno-sanitize-recover=undefined -fno-omit-frame-pointer -fsanitize-address-outline-instrumentation \
  -fsanitize-address-use-after-return=never -fsanitize-ignorelist=config/build/sanitizer_ignorelist.txt \
  -fsanitize-coverage=inline-8bit-counters,pc-table,trace-cmp -fsanitize-coverage-ignorelist=config/build/coverage_ignorelist.txt
FLAGS_tsan := -g1 -ffunction-sections -fdata-sections -fsanitize=thread
# Without optimization, ThreadSanitizer's code is slow enough for clients to time out.
HOT_tsan := -O1
# Source lines per unity unit. Large units build faster in total; small units rebuild faster after an edit.
UNIT_LINES_dev := 2000
UNIT_LINES := $(or $(UNIT_LINES_$(BUILD)),7000)

WARNINGS := -Wall -Wextra -Wpedantic -Wconversion -Wshadow -Wold-style-cast -Wnon-virtual-dtor -Woverloaded-virtual \
  -Wno-missing-field-initializers
# g++ sees overflows in inlined string and vector operations that are not there.
WARNINGS_gcc := -Wno-stringop-overflow -Wno-stringop-overread -Wno-array-bounds -Wno-subobject-linkage
# clang warns about more conversions and shadowing than g++, and about TRY as a statement.
# TRY and doctest use __COUNTER__, and doctest includes <ciso646>.
WARNINGS_clang := -Wno-sign-conversion -Wno-implicit-int-float-conversion -Wno-gnu-statement-expression-from-macro-expansion \
  -Wno-shadow -Wno-bitwise-instead-of-logical -Wno-c2y-extensions -Wno-cpp -Wno-unused-result
# Empty until `deps` has found the modules.
system_flags = $(if $(IS_STATIC),,$(shell pkg-config --silence-errors $(1) $(SYSTEM_MODULES) 2>/dev/null))
INCLUDES := -iquote . -Isrc -Itests $(THIRD_PARTY_INCLUDES) $(patsubst -I%,-isystem %,$(call system_flags,--cflags-only-I)) $(CROSS_INCLUDES)
# Without fused multiply-add, queries return the same values on every architecture.
COMPILE_FLAGS = -std=c++23 -pthread -pipe -ffp-contract=off $(ASSERTIONS) \
  $(FLAGS_$(BUILD)) $(FLAGS_$(BUILD)_$(FAMILY)) $(LEVEL) $(WARNINGS) $(WARNINGS_$(FAMILY)) $(INCLUDES) $(CPPFLAGS) $(CXXFLAGS)

# The linker script puts each namespace's code together, so an idle server maps fewer pages of it.
# ld matches its patterns much more slowly in a UTF-8 locale, so links set LC_ALL=C.
TEXT_LAYOUT := $(OUT)/text_layout.ld
RELEASE_LAYOUT := $(FULL_RELRO) -Wl,--gc-sections,--sort-section=name,--build-id
STATIC_RUNTIME := -static-libstdc++ -static-libgcc $(if $(filter amd64,$(ARCH)),-Wl$(comma)-z$(comma)pack-relative-relocs)
LINK_release := $(RELEASE_LAYOUT) $(if $(IS_STATIC),$(STATIC_RUNTIME))
LINK_asan := $(SANITIZERS)
LINK_tsan := -fsanitize=thread -Wl,--wrap=syscall -x c config/build/tsan_close.c -x none
# mold 1.10 writes packed relocations without the version that the loader asks for, so GNU ld links the released program
MOLD := $(if $(CROSS),,$(shell command -v mold >/dev/null && echo -fuse-ld=mold))
LINK = $(COMPILER) -pthread $(LINK_$(BUILD)) $(if $(filter release,$(BUILD)),,$(MOLD) $(GCC_RUNTIME)) $(LDFLAGS)
# $(call archives,PATTERN): the -l flags of the static libraries that match
archives = $(patsubst lib%.a,-l%,$(notdir $(wildcard $(LIBRARY_DIRECTORY)/lib$(1).a)))
# libuv_a was renamed in 1.45. RE2 has needed Abseil since 2023.
UV := $(if $(findstring /,$(shell $(CC) -print-file-name=libuv_a.a 2>/dev/null))$(call archives,uv_a),-luv_a,-luv)
ABSEIL := $(if $(shell grep -ls absl/ $(SYSROOT)/usr/include/re2/re2.h),$(call archives,absl_*))
# libc and libm stay dynamic
LDLIBS_static := $(CROSS_LIBRARIES) -Wl,-Bstatic -lbpf -lelf $(BUILT_LIBRARIES) -lyaml -lsqlite3 -llmdb $(UV) -lre2 \
  $(if $(ABSEIL),-Wl$(comma)--start-group $(ABSEIL) -Wl$(comma)--end-group) \
  -lsnappy -llz4 -lssl -lcrypto -lzstd -lz -llzma -lbz2 -lnghttp2 -lcares -Wl,-Bdynamic -lm -ldl
LDLIBS_system := $(BUILT_LIBRARIES) $(call system_flags,--libs) -lbz2 -lm -ldl
LDLIBS := $(LDLIBS_$(LIBRARIES))

# $(call build,TYPE,GOALS): builds in parallel, after a dry run that counts the steps for the progress display
build = $(MAKE) -j$(JOBS) BUILD=$(1) STEPS=$$($(MAKE) -n BUILD=$(1) $(2) | grep -c '^echo "\[') $(2)
progress = $(eval STARTED += x)echo "[$(words $(STARTED))$(STEPS:%=/%)] $(1)"

## run: install what is missing, build, and start on http://127.0.0.1:2353 with data in ./belfry-data; ARGS="..." adds flags
## release: build/release/belfry; dev (the default), asan and tsan build the program in their own trees
.PHONY: all run release dev asan tsan binary
all: dev
run: release
	@exec build/release/belfry serve --data ./belfry-data $(ARGS)
release: deps
dev asan tsan: dev-deps
release dev asan tsan:
	@+$(call build,$@,binary)
binary: $(BIN)

## clean: delete the build output; keeps downloads, fuzzer findings and ./belfry-data
.PHONY: clean
clean:
	@rm -rf $(foreach tree,dev release package,build/$(tree) build/$(tree)-a??64) $(addprefix build/,asan tsan package-test lint test) web/dist

# ------------------------------------------------------------------ objects
SOURCES := $(sort $(shell find src -name '*.cpp'))
# Units are planned only for goals that compile, because the planner needs Python, which `deps` installs.
COMPILING := $(filter binary %-binary %-objects build/%,$(MAKECMDGOALS))
# $(call units,KIND,FILES,OPTIONS): writes the units and returns their objects
units = $(if $(COMPILING),$(shell python3 -B config/build/units.py --out $(OUT) --lines $(UNIT_LINES) $(3) $(1) $(2))$(if \
  $(filter 0,$(.SHELLSTATUS)),,$(error config/build/units.py failed)))
INNER_OBJECTS := $(if $(INNER_SOURCES),$(call units,inner,$(filter $(INNER_SOURCES),$(SOURCES))))
HOT_OBJECTS := $(INNER_OBJECTS) $(call units,hot,$(filter-out $(COLD_SOURCES) $(INNER_SOURCES),$(SOURCES)))
COLD_OBJECTS := $(call units,cold$(if $(IS_OPTIMIZED),-optimized),$(filter-out $(INNER_SOURCES),$(filter $(COLD_SOURCES),$(SOURCES))))
# The linker keeps the first copy of an inline function, and that has to be the optimized one.
OBJECTS := $(HOT_OBJECTS) $(COLD_OBJECTS) $(OUT)/embedded.o

# Each optimization level has its own precompiled header, named after the level.
HOT := $(or $(HOT_$(BUILD)),-O0)
COLD := $(or $(COLD_$(BUILD)),-O0)
pch = $(OUT)/pch$(1)/std.h.gch
$(OUT)/%.o: private LEVEL = $(COLD)
$(HOT_OBJECTS): private LEVEL = $(HOT)
$(INNER_OBJECTS): private INLINING := --param inline-unit-growth=300
$(HOT_OBJECTS): $(call pch,$(HOT))

# $(call record,FILE,TEXT): returns FILE and rewrites it when TEXT has changed, so that a target can depend on TEXT
same = $(and $(findstring $(1),$(2)),$(findstring $(2),$(1)))
record = $(1)$(if $(COMPILING),$(if $(call same,$(strip $(2)),$(strip $(file <$(1)))),,$(file >$(1),$(strip $(2)))))
# Everything is rebuilt when the compiler or its flags change.
SETTINGS := $(call record,$(OUT)/settings,$(COMPILER) $(COMPILE_FLAGS))
# A compiler that is killed together with make leaves an empty object file.
.PHONY: FORCE
$(if $(COMPILING),$(shell find $(OUT) -name '*.o' -empty)): FORCE

PCH_FLAGS_clang := -fpch-instantiate-templates -Xclang -fno-pch-timestamp
USE_PCH_gcc = -fpch-preprocess -include $(basename $(call pch,$(LEVEL)))
USE_PCH_clang = -include-pch $(call pch,$(LEVEL))
.PRECIOUS: $(call pch,%)
$(call pch,%): private LEVEL = $*
$(call pch,%): src/base/std.h $(SETTINGS)
	@mkdir -p $(@D) && cp $< $(@D)/std.h
	@$(COMPILER) $(COMPILE_FLAGS) $(PCH_FLAGS_$(FAMILY)) -w -x c++-header $(@D)/std.h -o $@.tmp
	@(cat $<; echo '$(COMPILE_FLAGS)'; $(COMPILER) --version) | sha256sum >$@.sum && mv $@.tmp $@

# Warnings are errors only with WERROR=1, which .ci/run and make check set: a newer compiler must not fail a user's build.
# Without WERROR, a release skips the analyses behind the warnings. For arm64, g++ 12 takes std::optional for uninitialized.
# With ThreadSanitizer, clang cannot always unroll the loops that libstdc++ asks it to.
ERRORS := -Werror $(if $(filter arm64-gcc,$(ARCH)-$(FAMILY)),-Wno-maybe-uninitialized) $(if $(filter tsan,$(BUILD)),-Wno-pass-failed)
CHECKED_FLAGS = $(if $(WERROR),$(COMPILE_FLAGS) $(ERRORS),$(if $(filter release,$(BUILD)),$(filter-out $(WARNINGS),$(COMPILE_FLAGS)) -w,$(COMPILE_FLAGS)))
# Where memory allows, g++ collects its garbage less often.
TUNING_gcc := $(if $(COMPILING),$(if $(shell bash config/build/jobs.sh --spare),--param ggc-min-heapsize=1048576))
define compile
@mkdir -p $(@D)
@$(call progress,$(patsubst $(OUT)/%.o,%,$@))
@GLIBC_TUNABLES=glibc.malloc.hugetlb=1 $(CCACHE) $(COMPILER) $(CHECKED_FLAGS) $(TUNING_$(FAMILY)) $(INLINING) $(USE_PCH_$(FAMILY)) -MMD -MP -c $< -o $@
endef
$(OUT)/%.o: $(OUT)/%.cpp $(call pch,$(COLD))
	$(compile)
$(OUT)/%.o: %.cpp $(call pch,$(COLD))
	$(compile)

# Turns $@.tmp into the stripped program and $@.debug, which resolves its backtraces. Packagers strip with their own tools.
split_symbols = $(CROSS)objcopy --only-keep-debug $@.tmp $@.debug && $(CROSS)objcopy --strip-all --add-gnu-debuglink=$@.debug $@.tmp && mv $@.tmp $@
$(TEXT_LAYOUT): config/build/text_layout.sh $(OBJECTS)
	@bash $< >$@.tmp && mv $@.tmp $@
PROGRAM_INPUTS := $(BUILT_LIBRARIES) $(OUT)/web.o $(OBJECTS) $(OUT)/main.o $(TEXT_LAYOUT)
$(BIN): $(PROGRAM_INPUTS) $(call record,$(BIN).inputs,$(LINK) $(OBJECTS) $(LDLIBS))
	@$(call progress,link $@)
	@LC_ALL=C $(LINK) $(if $(filter release,$(BUILD)),-T $(TEXT_LAYOUT)) -o $@.tmp $(filter %.o,$^) $(LDLIBS)
	@$(if $(and $(IS_STATIC),$(filter release,$(BUILD))),$(split_symbols),mv $@.tmp $@)

## compile_commands.json: the compilation database for editors, one entry per source file; every build refreshes it
.PHONY: compile_commands.json
release dev asan tsan: compile_commands.json
compile_commands.json: | build/deps.stamp
	@python3 -B config/build/compile_commands.py $@ c++ -std=c++23 $(WARNINGS) $(WARNINGS_clang) $(INCLUDES) -include src/base/std.h

# ------------------------------------------------------------------ eBPF
# Each src/capture/**/NAME.bpf.c is compiled for the kernel's virtual machine and embedded as NAME.bpf.o.
BPF_CLANG ?= $(firstword $(notdir $(shell command -v clang-22 clang)) clang)
BPF_OBJECTS := $(patsubst src/%.c,$(OUT)/%.o,$(filter src/capture/%,$(shell find src -name '*.bpf.c')))
# -g produces the BTF that CO-RE needs. The BPF target does not search the host's directory of <asm/...> headers.
BPF_FLAGS = -target bpf -mcpu=v3 -O2 -g -fdebug-compilation-dir=. -Wall -Isrc -DBELFRY_ARCH_$(MACHINE) \
  -idirafter $(if $(CROSS),/usr/$(TRIPLET)/include,/usr/include/$(TRIPLET))
$(BPF_OBJECTS): $(OUT)/%.o: src/%.c
	@mkdir -p $(@D)
	@$(call progress,$*)
	@$(BPF_CLANG) $(BPF_FLAGS) $(if $(WERROR),-Werror) -MMD -MP -c $< -o $@

# ------------------------------------------------------------------ embedded files
# base/embedded.h finds them by file name.
EMBEDDED := $(sort $(wildcard src/query/pxl/*.pxl src/query/pxl/library/*)) $(BPF_OBJECTS)
API_SCHEMAS := $(wildcard src/api/schema/*.api)
EMBEDDED += $(if $(API_SCHEMAS),$(OUT)/api.schemas)
$(OUT)/api.schemas: $(API_SCHEMAS) config/build/api_schema.py $(call record,$(OUT)/api.inputs,files: $(API_SCHEMAS))
	@python3 -B config/build/api_schema.py $@
# git archive writes the commit into archive_commit.txt. Other copies of the source can pass COMMIT=HASH.
COMMIT ?= $(or $(if $(wildcard .git),$(shell git rev-parse HEAD 2>/dev/null)),$(shell grep -x '[0-9a-f]*' config/build/archive_commit.txt),unknown)
EMBEDDED += $(call record,$(OUT)/commit.txt,$(COMMIT))
$(OUT)/embedded.o: $(EMBEDDED) $(call record,$(OUT)/embedded.inputs,files: $(EMBEDDED))
	@{ echo '.section .data.rel.ro,"aw"; .global belfry_embedded_table; .balign 8; belfry_embedded_table:'; \
	  for file in $(EMBEDDED); do echo ".quad 1f, 2f, 3f; .pushsection .rodata; 1: .asciz \"$${file##*/}\"; .balign 8"; \
	    echo "2: .incbin \"$$file\"; 3: .popsection"; done; \
	  echo '.quad 0, 0, 0; .section .note.GNU-stack,"",%progbits'; } | $(CC) -c -x assembler - -o $@

# ------------------------------------------------------------------ web
# Directories are included, because deleting a file changes only its directory.
WEB_SRCS := $(shell find web -mindepth 1 \( -name node_modules -o -name dist \) -prune -o -print)
# The embedded manual. The tree in which the upgrade test builds an old release has none.
WEB_SRCS += $(foreach directory,$(wildcard docs/guide docs/reference docs/images),$(shell find $(directory)))
WEB_STAMP := web/dist/manifest.txt
.PHONY: web
web: $(WEB_STAMP)
ifneq ($(if $(IS_STATIC),,$(wildcard $(DOWNLOADS)/web)),)
$(WEB_STAMP): # from the source archive
	@cp -R $(DOWNLOADS)/web web/dist
else
$(WEB_STAMP): $(WEB_SRCS) web/node_modules/.package-lock.json
	@cd web && node build.mjs && touch dist/manifest.txt
endif
# a table (path, content type, etag, cache, encoding, begin, end) and the files themselves by .incbin
$(OUT)/web.S: $(WEB_STAMP)
	@mkdir -p $(@D)
	@awk -F'\t' 'BEGIN { print ".section .data.rel.ro,\"aw\""; print ".global belfry_web_table"; print ".balign 8"; print "belfry_web_table:" } \
	  { n++; for (i = 1; i <= 6; i++) { v[n,i] = $$i; gsub(/"/, "\\\"", v[n,i]) } } \
	  END { for (k = 1; k <= n; k++) printf ".quad s%d_1, s%d_3, s%d_4, s%d_5, s%d_6, b%d, e%d\n", k, k, k, k, k, k, k; print ".quad 0,0,0,0,0,0,0"; print ".section .rodata"; \
	    for (k = 1; k <= n; k++) { for (i = 1; i <= 6; i++) if (i != 2) printf "s%d_%d: .asciz \"%s\"\n", k, i, v[k,i]; printf "b%d: .incbin \"web/dist/%s\"\ne%d: .byte 0\n", k, v[k,2], k } \
	    print ".section .note.GNU-stack,\"\",@progbits" }' $< > $@
$(OUT)/web.o: $(OUT)/web.S
	@$(CC) -c $< -o $@

# A dependency file from ccache can name the precompiled header of another checkout, which may be gone.
/%/std.h: ;
-include $(if $(COMPILING),$(shell find $(OUT) -name '*.d'))
