# System packages and third-party sources.
TP := build/third_party$(ARCH_SUFFIX)

STATIC_PACKAGES := libsqlite3-dev liblmdb-dev libuv1-dev libnghttp2-dev libssl-dev zlib1g-dev libzstd-dev liblzma-dev libbz2-dev \
  libsnappy-dev liblz4-dev libre2-dev libyaml-dev libbpf-dev libelf-dev libc-ares-dev
PACKAGES := g++ make git python3 ca-certificates $(STATIC_PACKAGES) nlohmann-json3-dev libcli11-dev doctest-dev libtomlplusplus-dev \
  clang-19 ccache mold dpkg-dev debian-archive-keyring curl zstd $(CROSS_PACKAGES)
DEV_PACKAGES := libclang-rt-19-dev llvm-19
TEST_PACKAGES := chromium-headless-shell netcat-openbsd python3-monascaclient python3-monasca-statsd kcat python3-kafka python3-pip \
  librdkafka-dev e2fsprogs iproute2 nftables wget bind9-dnsutils openssl $(if $(shell grep -s bookworm /etc/os-release),ruby-jaeger-client)
LINT_PACKAGES := clang-format-14 clang-tidy-14 black pyflakes3 mypy
SUDO := $(shell [ "$$(id -u)" = 0 ] || echo sudo)
HAS_APT := $(shell command -v apt-get >/dev/null && command -v dpkg-query)

## deps: install the libraries and tools of the build with apt; without apt, list the missing ones
.PHONY: deps dev-deps test-deps
deps: build/deps.stamp
dev-deps: deps build/dev-deps.stamp
test-deps: dev-deps build/test-deps.stamp

# $(1) packages, $(2) stamp
ifdef HAS_APT
define install_packages
@mkdir -p build
@missing=$$(for p in $(1); do dpkg-query -W -f='$${Status}' $$p 2>/dev/null | grep -q 'install ok installed' || echo $$p; done; \
  command -v node >/dev/null && command -v npm >/dev/null || echo nodejs npm); \
if [ -n "$$missing" ]; then echo "installing:" $$missing; \
  command -v $(or $(SUDO),true) >/dev/null || { echo "sudo is not available. Run this as root, then run make again:" \
    "apt-get update && apt-get install --no-install-recommends" $$missing >&2; exit 1; }; \
  $(SUDO) apt-get update -q && $(SUDO) env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends $$missing; fi
@echo '$(strip $(1))' >$(2)
endef
else
define install_packages
@mkdir -p build
@$(if $(filter build/deps.stamp,$(2)),CXX='$(CXX)' BPF_CLANG='$(BPF_CLANG)' bash config/build/missing_dependencies.sh,echo "apt is not available; this target expects these Debian packages or their equivalents: $(strip $(1))")
@echo '$(strip $(1))' >$(2)
endef
endif

# A stamp lists the packages that it covers. It is out of date when a list has grown.
expire = $(if $(filter-out $(file <build/$(1).stamp),$(2)),$(shell rm -f build/$(1).stamp))
$(call expire,deps,$(PACKAGES))
$(call expire,dev-deps,$(DEV_PACKAGES))
$(call expire,test-deps,$(TEST_PACKAGES))
$(call expire,lint-deps,$(LINT_PACKAGES))

build/deps.stamp:
	$(call install_packages,$(PACKAGES),$@)
build/dev-deps.stamp: | build/deps.stamp
	$(call install_packages,$(DEV_PACKAGES),$@)
build/test-deps.stamp: | build/dev-deps.stamp
	$(call install_packages,$(TEST_PACKAGES),$@)
build/lint-deps.stamp: | build/deps.stamp
	$(call install_packages,$(LINT_PACKAGES),$@)

# NODE_ENV=production would omit the build tools, which are development dependencies.
%/node_modules/.package-lock.json: %/package-lock.json | build/deps.stamp
	@cd $* && npm ci --include=dev $(NPM_FLAGS) --no-audit --no-fund --loglevel=error && touch node_modules/.package-lock.json

# Pinned to Debian 12's sources on every system. Belfry depends on internals of libraft 0.15 and fmt 9, and no binary package has
# cpp-httplib's whole header. Without apt, the user supplies these three (missing_dependencies.sh).
ifdef HAS_APT
PINNED := $(TP)/pinned
RAFT := $(PINNED)/libraft.a
deps: $(PINNED)/unpacked
$(PINNED)/unpacked: | build/deps.stamp
	@bash config/build/debian_source.sh $(@D) cpp-httplib fmtlib raft
	@rm -rf $(TP)/fmt && cp -R $(@D)/cpp-httplib/httplib.h $(@D)/fmtlib/include/fmt $(@D)/raft/include/raft.h $(TP)/ && touch $@
# Only the state machine, because src/raft has its own storage and transport.
# These are the flags of its own build: it aliases pointers, and its assertions assume its own entry buffers.
RAFT_FLAGS := -std=c11 -D_GNU_SOURCE -DNDEBUG -O2 -fno-strict-aliasing -fexceptions -w
$(RAFT): $(PINNED)/unpacked config/build/dependencies.mk
	@$(call progress,libraft)
	@cd $(@D)/raft && rm -f src/uv* src/fixture.c src/syscall.c src/compress.c && \
	  for file in src/*.c; do $(CCACHE) $(CC) $(RAFT_FLAGS) $(HARDENING) -c $$file || exit; done
	@rm -f $@ && $(AR) rcs $@ $(@D)/raft/*.o
endif

# The target's static libraries for a cross build, unpacked without installing them.
ifdef CROSS
SYSROOT_PACKAGES := $(STATIC_PACKAGES) libabsl-dev libc6 libgcc-s1 libstdc++6
$(call expire,sysroot$(ARCH_SUFFIX),$(SYSROOT_PACKAGES))
deps: build/sysroot$(ARCH_SUFFIX).stamp
build/sysroot$(ARCH_SUFFIX).stamp: | build/deps.stamp
	@bash config/build/foreign_packages.sh $(ARCH) $(SYSROOT) $(SYSROOT_PACKAGES) && echo '$(SYSROOT_PACKAGES)' >$@
endif

# librdkafka 2.16.0, from its maintainers' npm package. Debian's 2.0.2 fails SCRAM authentication with Kafka 4.
RDKAFKA_PACKAGE := @confluentinc/kafka-javascript@1.11.1
RDKAFKA_SHA256 := 9cd471605c9704625581c3b71d56d0d2af20793ef0d51a9a79549b654332716b
RDKAFKA := $(TP)/librdkafka$(if $(IS_OPTIMIZED),-optimized)/src/librdkafka.a
RDKAFKA_PATCH := config/build/librdkafka.sed
# Named after the checksum, so that a new pin replaces the source in an existing build tree.
RDKAFKA_SOURCE := $(TP)/librdkafka/$(RDKAFKA_SHA256)-$(firstword $(shell cksum $(RDKAFKA_PATCH))).stamp
deps: $(RDKAFKA_SOURCE)
# Its configure script uses $PWD unquoted. Below a path with a space it fails, and deletes the file named by the path's first word.
$(RDKAFKA_SOURCE): | build/deps.stamp
	@rm -rf $(@D) $(TP)/npm && mkdir -p $(TP)/npm
	@cd $(TP)/npm && archive=$$(npm pack --loglevel=error $(RDKAFKA_PACKAGE)) && \
	  echo "$(RDKAFKA_SHA256)  $$archive" | sha256sum --check --quiet && tar xzf $$archive package/deps/librdkafka
	@cp $(TP)/npm/package/deps/librdkafka/src/rdkafka{,_mock}.h $(TP)/npm/package/deps/librdkafka/
	@sed -i 's|="$$PWD/|="./|' $(TP)/npm/package/deps/librdkafka/mklove/modules/configure.base
	@sed -i -f $(RDKAFKA_PATCH) $(TP)/npm/package/deps/librdkafka/src/rdkafka{,_admin,_broker,_coord,_request}.c
	@mv $(TP)/npm/package/deps/librdkafka $(@D) && rm -rf $(TP)/npm && touch $@
# The code that runs for every batch. The rest is compiled with -Og, which is faster to build.
RDKAFKA_HOT := crc32c.o rdbuf.o $(patsubst %,rdkafka_%.o,broker buf fetcher msg msgset_reader msgset_writer op queue transport)
# Without Cyrus SASL (Kerberos) and libcurl (OIDC), which cannot be linked statically. POSIX threads, for ThreadSanitizer.
$(RDKAFKA): $(RDKAFKA_SOURCE) config/build/target.mk
	@$(call progress,librdkafka)
	@$(if $(IS_OPTIMIZED),rm -rf $(<D)-optimized && cp -R $(<D) $(<D)-optimized)
	@find $(@D)/.. \( -name '*.[oa]' -o -name config.cache \) -delete # an interrupted build can leave truncated files
	@cd $(@D)/.. && CC='$(CCACHE) $(CC)' CXX='$(CCACHE) $(CXX)' bash configure $(CONFIGURE_CROSS) \
	  --no-download --disable-gssapi --disable-curl --disable-c11threads \
	  --enable-ssl --enable-zlib --enable-zstd --enable-lz4-ext --disable-debug-symbols --disable-optimization \
	  --CFLAGS='$(if $(IS_OPTIMIZED),-O2,-Og) -w -ffunction-sections -fdata-sections $(HARDENING)' >build.log 2>&1 && \
	  MAKEFLAGS= make -C src --eval='$(RDKAFKA_HOT): CFLAGS += -O2' librdkafka.a >>build.log 2>&1 || { tail -n 40 build.log; exit 1; }

# An archive, so that the linker uses it only where libelf needs it.
LIBELF_MISSING := $(TP)/libelf_missing.a
$(LIBELF_MISSING): config/build/libelf_missing.c | build/deps.stamp
	@mkdir -p $(@D) && $(CC) -O2 -c $< -o $(@:.a=.o) && $(AR) rcs $@ $(@:.a=.o)

BUILT_LIBRARIES := $(RDKAFKA) $(RAFT) $(LIBELF_MISSING)
