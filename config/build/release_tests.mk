# The slow tests of what ships: other distributions, arm64 and the optimized package.

## release-check: make test and every slow suite, before a release (as root); takes hours
## slow-suites: the slow suites that the changes since SINCE=commit affect, within MINUTES=number
.PHONY: release-check slow-suites
release-check: type-check lint-new
	@$(MAKE) test
	@$(MAKE) slow-suites
slow-suites:
	@mkdir -p build/test && MAKEFLAGS= python3 -B config/build/slow_suites.py $(SINCE:%=--since %) $(MINUTES:%=--minutes %) | \
	  tee build/test/8-slow-suites.txt; failed=$$?; python3 tests/e2e/totals.py build/test && exit $$failed

## packaged-e2e: the end-to-end tests on the program of make package
.PHONY: packaged-e2e
packaged-e2e: package $(E2E_INPUTS)
	@BELFRY=$(PKG)/belfry python3 tests/e2e/run.py --crash-rounds $(CRASH_ROUNDS)

SUITES ?= bookworm trixie

## test-systemd: install, upgrade and remove the Debian package under systemd (as root); SUITES as for test-distributions
.PHONY: test-systemd
build/systemd/%.stamp: | build/deps.stamp
	$(call install_packages,debootstrap systemd-container,build/systemd-deps.stamp)
	@rm -rf --one-file-system $(@D)/$* && mkdir -p $(@D)
	@debootstrap --variant=minbase --include=systemd,dbus,curl $* $(@D)/$* $(DEBIAN_MIRROR) >$(@D)/$*.log && touch $@
test-systemd: release $(SUITES:%=build/systemd/%.stamp)
	@$(MAKE) package PKG=build/package-test PACKAGE_OPTIMIZE=hot
	@for suite in $(SUITES); do tests/release/systemd.sh build/systemd/$$suite build/package-test/$(DEB) || exit; done

## test-distributions: make run and make test in bare Debian roots (as root); SUITES="trixie" selects releases
.PHONY: test-distributions
test-distributions: deps
	$(call install_packages,debootstrap,build/distribution-deps.stamp)
	@for suite in $(SUITES); do tests/release/distribution.sh $$suite || exit; done

## test-source-archive: build the source archive offline against Debian 13's shared libraries (as root); CXX=clang++ selects the compiler
.PHONY: test-source-archive
test-source-archive: source-archive
	$(call install_packages,debootstrap,build/distribution-deps.stamp)
	@tests/release/source_archive.sh $(SOURCE_ARCHIVE) $(CXX)

## test-arm64: cross-compiles the package, and tests it under qemu, also on a kernel with 16 KiB pages; M as for unit
.PHONY: test-arm64 emulated-tests
ARM64_GUEST := build/arm64-guest
$(ARM64_GUEST)/unpacked: | build/deps.stamp
	$(call install_packages,qemu-system-arm cpio,build/arm64-deps.stamp)
	@export SUITE=trixie WITH_DEPENDENCIES=1 && bash config/build/foreign_packages.sh arm64 $(@D)/kernel linux-image-arm64-16k && \
	  bash config/build/foreign_packages.sh arm64 $(@D)/root busybox python3 libsnappy1v5 libstdc++6 tzdata && touch $@
test-arm64: release $(ARM64_GUEST)/unpacked
	@$(MAKE) ARCH=arm64 package image-root
	@$(MAKE) ARCH=arm64 BUILD=release OPTIMIZE=all unit
	@$(MAKE) ARCH=arm64 BUILD=release emulated-tests
emulated-tests:
	@qemu-$(MACHINE) -L $(PKG)/image $(PKG)/image/usr/bin/belfry version # with the image's own glibc
	@python3 -B tests/release/arm64.py --native build/release/belfry --program $(PKG)/belfry --unit-tests $(OUT)/$(TEST_NAME) \
	  --emulator '$(EMULATOR)'
