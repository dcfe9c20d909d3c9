# Installing and packaging; included by the Makefile.
PREFIX ?= /usr/local
SYSCONFDIR ?= $(if $(filter /usr,$(PREFIX)),/etc,$(PREFIX)/etc)
DOC_DIRECTORY = $(DESTDIR)$(PREFIX)/share/doc/belfry
VERSION := $(shell sed -n 's/.*VERSION = "\(.*\)".*/\1/p' src/base/version.h)
PKG := build/package$(ARCH_SUFFIX)
RELEASE_NAME := belfry-$(VERSION)-linux-$(ARCH)
# Prints the licenses of the libraries in the program, or with --versions their versions.
NOTICES = python3 -B config/package/notices.py --sources $(DOWNLOADS) $(if $(findstring clang,$(CXX)),,--gcc '$(CXX)') $(SYSROOT:%=--sysroot %) $(STATIC_PACKAGES) $(if $(ABSEIL),libabsl-dev)

## install: the program, its manual page, completions, license notices and a configuration below PREFIX (/usr/local); DESTDIR for packages
.PHONY: install install-files package
install: release
	@umask 022 && $(MAKE) install-files PROGRAM=build/release$(ARCH_SUFFIX)/belfry
install-files:
	@install -D -m 755 $(PROGRAM) $(DESTDIR)$(PREFIX)/bin/belfry
	@install -d $(DESTDIR)$(PREFIX)/share/man/man1 $(DESTDIR)$(PREFIX)/share/bash-completion/completions \
	  $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d $(DESTDIR)$(SYSCONFDIR)/belfry
	@python3 config/package/man.py $(EMULATOR) $(PROGRAM) | gzip -9n > $(DESTDIR)$(PREFIX)/share/man/man1/belfry.1.gz
	@$(EMULATOR) $(PROGRAM) completion bash > $(DESTDIR)$(PREFIX)/share/bash-completion/completions/belfry
	@$(EMULATOR) $(PROGRAM) completion zsh > $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions/_belfry
	@$(EMULATOR) $(PROGRAM) completion fish > $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d/belfry.fish
	@install -d $(DOC_DIRECTORY)
ifdef IS_STATIC
	@$(NOTICES) > $(DOC_DIRECTORY)/THIRD-PARTY-NOTICES && $(NOTICES) --versions > $(DOC_DIRECTORY)/LIBRARIES
else
	@$(foreach notices,$(wildcard $(DOWNLOADS)/THIRD-PARTY-NOTICES),install -m 644 $(notices) $(DOC_DIRECTORY)/)
endif
	@[ -e $(DESTDIR)$(SYSCONFDIR)/belfry/belfry.toml ] || \
	  sed 's|^#data = .*|data = "/var/lib/belfry"|' config/belfry.toml > $(DESTDIR)$(SYSCONFDIR)/belfry/belfry.toml

# Linked against stubs that have the oldest version of each symbol, so that the program starts on every glibc since 2.27.
gcc_file = $(shell $(CC) -print-file-name=$(1))
LOADER_amd64 := ld-linux-x86-64.so.2
LOADER_arm64 := ld-linux-aarch64.so.1
OLD_GLIBC := python3 -B config/package/old_glibc.py --tool-prefix=$(CROSS)
.PHONY: package-program package-binary
package-program: deps
	@: $(if $(IS_STATIC),,$(error make package needs Debian's static libraries. With LIBRARIES=system, use make install DESTDIR=...))
	@+$(call build,release,OPTIMIZE=$(PACKAGE_OPTIMIZE) package-binary)
package-binary: $(PKG)/belfry $(PKG)/THIRD-PARTY-NOTICES
$(PKG)/belfry: $(PROGRAM_INPUTS) config/package/old_glibc.py config/package/old_glibc.c \
  $(call record,$(OUT)/$(notdir $(PKG)).inputs,$(PROGRAM_INPUTS) $(LDLIBS))
	@$(call progress,link $@)
	@$(OLD_GLIBC) $(@D)/glibc
	@$(CC) -O2 -Wall -fPIC $(HARDENING) -U_FORTIFY_SOURCE -c config/package/old_glibc.c -o $(@D)/old_glibc.o
	@LC_ALL=C $(CXX) -pie -nostartfiles -nodefaultlibs -pthread $(RELEASE_LAYOUT) -T $(TEXT_LAYOUT) -o $@.tmp $(call gcc_file,crti.o) $(call gcc_file,crtbeginS.o) \
	  $(@D)/old_glibc.o $(filter %.o,$^) $(filter-out -Wl$(comma)-Bdynamic -lm -ldl,$(LDLIBS)) -lstdc++ -lgcc -lgcc_eh \
	  -Wl,-Bdynamic -Wl,--as-needed $(addprefix $(@D)/glibc/,libm.so.6 libpthread.so.0 libdl.so.2 libanl.so.1 libc.so.6) \
	  $(call gcc_file,libc_nonshared.a) $(call gcc_file,$(LOADER_$(ARCH))) $(call gcc_file,crtendS.o) $(call gcc_file,crtn.o)
	@$(OLD_GLIBC) --check $@.tmp
	@$(split_symbols)
$(PKG)/THIRD-PARTY-NOTICES: $(PKG)/belfry config/package/notices.py
	@$(NOTICES) >$@

## package: a Debian package, an archive for any Linux since 2018, symbols and checksums in build/package; ARCH=arm64 cross-compiles
PACKAGE_OPTIMIZE := all
# $(call level,BEST,FASTEST): the compression level. Packages that are not fully optimized are only for tests.
level = $(if $(filter all,$(PACKAGE_OPTIMIZE)),$(1),$(2))
DEB := belfry_$(VERSION)_$(ARCH).deb
package: package-program
	@rm -rf $(PKG)/root && $(MAKE) install-files PROGRAM=$(PKG)/belfry DESTDIR=$(PKG)/root PREFIX=/usr
	@install -D -m 644 config/package/belfry.service $(PKG)/root/lib/systemd/system/belfry.service
	@install -D -m 644 -t $(PKG)/root/usr/share/belfry/systemd config/package/capture.conf config/package/capture-tls.conf config/package/smart.conf
	@install -d $(PKG)/root/DEBIAN && install -m 755 $(addprefix config/package/,preinst postinst prerm postrm) $(PKG)/root/DEBIAN/
	@mv $(PKG)/root/etc/belfry/belfry.toml $(PKG)/root/usr/share/belfry/
	@printf '%s\n' 'Package: belfry' 'Version: $(VERSION)' 'Architecture: $(ARCH)' 'Section: net' 'Priority: optional' \
	  'Maintainer: Belfry maintainers <belfry@localhost>' 'Depends: libc6 (>= 2.27), passwd, init-system-helpers' 'Recommends: ca-certificates' \
	  "Installed-Size: $$(du -sk $(PKG)/root | cut -f1)" 'Description: self-hosted monitoring server for metrics, logs and traces' \
	  ' Belfry stores metrics, logs and traces, and provides alerting, dashboards' ' and a Kafka-compatible queue in one binary.' \
	  > $(PKG)/root/DEBIAN/control
	@chmod -R u=rwX,go=rX,a-s $(PKG)/root $(PKG)/belfry # independent of the umask and of a setgid source directory
	@rm -f $(PKG)/belfry[_-]*
	@dpkg-deb --root-owner-group -Zxz -z$(call level,6,0) --build $(PKG)/root $(PKG)/$(DEB)
	@tar -C $(PKG) --owner=0 --group=0 -cf - belfry -C root/usr/share/doc/belfry THIRD-PARTY-NOTICES LIBRARIES \
	  -C ../../../../lib/systemd/system belfry.service | \
	  zstd -q -$(call level,19,1) -T0 -o $(PKG)/$(RELEASE_NAME).tar.zst
	@zstd -q -9 $(PKG)/belfry.debug -o $(PKG)/$(RELEASE_NAME).debug.zst && chmod 644 $(PKG)/$(RELEASE_NAME).debug.zst
	@cp $(PKG)/root/usr/share/doc/belfry/LIBRARIES $(PKG)/$(RELEASE_NAME).libraries.txt
	@cd $(PKG) && sha256sum $(DEB) $(RELEASE_NAME).* >SHA256SUMS
	@ls -l $(PKG)/belfry[_-]* $(PKG)/SHA256SUMS | awk '{ print $$5, $$9 }'
	@$(if $(CROSS),,LC_ALL=C apt-get -s install $(STATIC_PACKAGES) 2>/dev/null | \
	  awk '$$1 == "Inst" && $$2 ~ /-dev$$/ { print "warning: the package links an outdated " $$2 "; upgrade it and run make again" }' || true)

# Packages the objects of the release build, which saves compiling half of them again. packaged-e2e tests the optimized package.
.PHONY: package-test
package-test: release
	@$(MAKE) package PKG=build/package-test PACKAGE_OPTIMIZE=hot
	@umask 022 && python3 tests/e2e/package_test.py build/package-test $(call report,6-package)
