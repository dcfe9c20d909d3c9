# System packages. third_party.mk has the libraries that are built from source.
TP := build/third_party$(ARCH_SUFFIX)
HAS_APT := $(shell command -v apt-get >/dev/null && command -v dpkg-query)
# static: install Debian's packages, and link their static libraries. system: install nothing, and link shared libraries.
LIBRARIES := $(if $(HAS_APT),static,system)
$(if $(filter static system,$(LIBRARIES)),,$(error LIBRARIES=$(LIBRARIES) is not supported; use static or system))
IS_STATIC := $(filter static,$(LIBRARIES))

STATIC_PACKAGES := libsqlite3-dev liblmdb-dev libuv1-dev libnghttp2-dev libssl-dev zlib1g-dev libzstd-dev liblzma-dev libbz2-dev \
  libsnappy-dev liblz4-dev libre2-dev libyaml-dev libbpf-dev libelf-dev libc-ares-dev
PACKAGES := libc6-dev make git ca-certificates $(STATIC_PACKAGES) nlohmann-json3-dev libcli11-dev doctest-dev libtomlplusplus-dev \
  clang-22 ccache mold patch dpkg-dev debian-archive-keyring curl zstd $(CROSS_PACKAGES)
DEV_PACKAGES := libclang-rt-22-dev llvm-22 python3
TEST_PACKAGES := chromium-headless-shell netcat-openbsd python3-monascaclient python3-monasca-statsd kcat python3-kafka python3-pip \
  librdkafka-dev e2fsprogs iproute2 nftables wget bind9-dnsutils openssl $(if $(shell grep -s bookworm /etc/os-release),ruby-jaeger-client)
LINT_PACKAGES := clang-format-14 clang-tidy-22 black pyflakes3 mypy
SUDO := $(shell [ "$$(id -u)" = 0 ] || echo sudo)
# The pkg-config modules of LIBRARIES=system
SYSTEM_MODULES := libbpf libelf yaml-0.1 sqlite3 lmdb libuv re2 snappy liblz4 openssl libzstd zlib liblzma libnghttp2 libcares fmt

# Where the system's compiler, Python or Node.js is too old, `deps` installs a newer one here.
TOOLCHAIN := $(CURDIR)/build/toolchain
export PATH := $(TOOLCHAIN)/bin:$(subst $(TOOLCHAIN)/bin:,,$(PATH))
# The source archive has the built web UI. A cross build also needs the host's tools.
check_toolchain = CXX='$(if $(CROSS),g++,$(CXX))' $(if $(IS_STATIC),INSTALL_TO='$(TOOLCHAIN)') bash config/build/toolchain.sh gcc python \
  $(if $(if $(IS_STATIC),,$(wildcard build/sources/web)),,node)

## deps: install the libraries and tools of the build with apt; with LIBRARIES=system, only list the missing ones
.PHONY: deps dev-deps test-deps
deps: build/deps.stamp
dev-deps: deps build/dev-deps.stamp
test-deps: dev-deps build/test-deps.stamp

# $(1) packages, $(2) stamp
ifdef IS_STATIC
define install_packages
@mkdir -p build
@missing=$$(for p in $(1); do dpkg-query -W -f='$${Status}' $$p 2>/dev/null | grep -q 'install ok installed' || echo $$p; done); \
if [ -n "$$missing" ]; then echo "installing:" $$missing; \
  command -v $(or $(SUDO),true) >/dev/null || { echo "sudo is not available. Run this as root, then run make again:" \
    "apt-get update && apt-get install --no-install-recommends" $$missing >&2; exit 1; }; \
  $(SUDO) apt-get update -q && $(SUDO) env DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends $$missing; fi
@echo '$(strip $(1))' >$(2)
endef
else
PACKAGES := $(SYSTEM_MODULES)
check_dependencies = CXX='$(CXX)' BPF_CLANG='$(BPF_CLANG)' bash config/build/missing_dependencies.sh $(SYSTEM_MODULES)
define install_packages
@mkdir -p build
@$(if $(filter build/deps.stamp,$(2)),$(check_dependencies),echo "This target expects these Debian packages or their equivalents: $(strip $(1))")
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
	@$(check_toolchain)
build/dev-deps.stamp: | build/deps.stamp
	$(call install_packages,$(DEV_PACKAGES),$@)
build/test-deps.stamp: | build/dev-deps.stamp
	$(call install_packages,$(TEST_PACKAGES),$@)
build/lint-deps.stamp: | build/deps.stamp
	$(call install_packages,$(LINT_PACKAGES),$@)

# NODE_ENV=production would omit the build tools, which are development dependencies.
%/node_modules/.package-lock.json: %/package-lock.json | build/deps.stamp
	@cd $* && npm ci --include=dev $(NPM_FLAGS) --no-audit --no-fund --loglevel=error && touch node_modules/.package-lock.json

# The target's static libraries for a cross build, unpacked without installing them.
ifdef CROSS
SYSROOT_PACKAGES := $(STATIC_PACKAGES) libabsl-dev libc6 libgcc-s1 libstdc++6
$(call expire,sysroot$(ARCH_SUFFIX),$(SYSROOT_PACKAGES))
deps: build/sysroot$(ARCH_SUFFIX).stamp
build/sysroot$(ARCH_SUFFIX).stamp: | build/deps.stamp
	@bash config/build/foreign_packages.sh $(ARCH) $(SYSROOT) $(SYSROOT_PACKAGES) && echo '$(SYSROOT_PACKAGES)' >$@
endif
