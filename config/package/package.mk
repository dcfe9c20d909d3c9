# Installing and packaging; included by the Makefile.
PREFIX ?= /usr/local
SYSCONFDIR ?= $(if $(filter /usr,$(PREFIX)),/etc,$(PREFIX)/etc)
VERSION := $(shell sed -n 's/.*VERSION = "\(.*\)".*/\1/p' src/base/version.h)
PKG := build/package
ARCH := amd64

## install: the program, its manual page, completions, license notices and a configuration below PREFIX (/usr/local); DESTDIR for packages
.PHONY: install install-files package
install: release
	@umask 022 && $(MAKE) install-files PROGRAM=build/release/belfry
install-files:
	@install -D -m 755 $(PROGRAM) $(DESTDIR)$(PREFIX)/bin/belfry
	@install -d $(DESTDIR)$(PREFIX)/share/man/man1 $(DESTDIR)$(PREFIX)/share/bash-completion/completions \
	  $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d $(DESTDIR)$(SYSCONFDIR)/belfry
	@python3 config/package/man.py $(PROGRAM) | gzip -9n > $(DESTDIR)$(PREFIX)/share/man/man1/belfry.1.gz
	@$(PROGRAM) completion bash > $(DESTDIR)$(PREFIX)/share/bash-completion/completions/belfry
	@$(PROGRAM) completion zsh > $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions/_belfry
	@$(PROGRAM) completion fish > $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d/belfry.fish
	@$(if $(HAS_APT),install -d $(DESTDIR)$(PREFIX)/share/doc/belfry && \
	  python3 config/package/notices.py $(LDLIBS) > $(DESTDIR)$(PREFIX)/share/doc/belfry/THIRD-PARTY-NOTICES)
	@[ -e $(DESTDIR)$(SYSCONFDIR)/belfry/belfry.toml ] || \
	  sed 's|^#data = .*|data = "/var/lib/belfry"|' config/belfry.toml > $(DESTDIR)$(SYSCONFDIR)/belfry/belfry.toml

# A program that starts on every glibc since 2.27: linked again, against stubs that have the oldest version of each symbol
gcc_file = $(shell gcc -print-file-name=$(1))
.PHONY: package-binary
package-binary: $(PKG)/belfry
$(PKG)/belfry: $(BIN) config/package/old_glibc.py config/package/old_glibc.c
	@mkdir -p $(PKG) && python3 config/package/old_glibc.py $< $(PKG)/glibc
	@gcc -O2 -Wall -fPIC -c config/package/old_glibc.c -o $(PKG)/old_glibc.o
	@echo "  link $@"
	@g++ -pie -s -nostartfiles -nodefaultlibs -pthread -Wl,--gc-sections,--sort-section=name -o $@ $(call gcc_file,crti.o) $(call gcc_file,crtbeginS.o) $(PKG)/old_glibc.o \
	  $(OBJECTS) $(OUT)/main.o $(OUT)/web.o $(filter-out -Wl$(comma)-Bdynamic -lm -ldl,$(LDLIBS)) -lstdc++ -lgcc -lgcc_eh \
	  -Wl,-Bdynamic -Wl,--as-needed $(addprefix $(PKG)/glibc/,libm.so.6 libpthread.so.0 libdl.so.2 libanl.so.1 libc.so.6) \
	  $(call gcc_file,libc_nonshared.a) /lib64/ld-linux-x86-64.so.2 $(call gcc_file,crtendS.o) $(call gcc_file,crtn.o)
	@python3 config/package/old_glibc.py --check $@

## package: build/package/belfry_VERSION_amd64.deb with a service, and a .tar.zst with the one program for any Linux since 2018
package: release
	@$(MAKE) BUILD=release package-binary
	@rm -rf $(PKG)/root && $(MAKE) install-files PROGRAM=$(PKG)/belfry DESTDIR=$(PKG)/root PREFIX=/usr
	@install -D -m 644 config/package/belfry.service $(PKG)/root/lib/systemd/system/belfry.service
	@install -D -m 644 -t $(PKG)/root/usr/share/belfry/systemd config/package/capture.conf config/package/capture-tls.conf
	@install -d $(PKG)/root/DEBIAN && install -m 755 config/package/postinst config/package/prerm config/package/postrm $(PKG)/root/DEBIAN/
	@echo /etc/belfry/belfry.toml > $(PKG)/root/DEBIAN/conffiles
	@printf '%s\n' 'Package: belfry' 'Version: $(VERSION)' 'Architecture: $(ARCH)' 'Section: net' 'Priority: optional' \
	  'Maintainer: Belfry maintainers <belfry@localhost>' 'Depends: libc6 (>= 2.27), passwd' 'Recommends: ca-certificates' \
	  "Installed-Size: $$(du -sk $(PKG)/root | cut -f1)" 'Description: self-hosted monitoring server for metrics, logs and traces' \
	  ' Belfry stores metrics, logs and traces, and provides alerting, dashboards' ' and a Kafka-compatible queue in one binary.' \
	  > $(PKG)/root/DEBIAN/control
	@chmod -R u=rwX,go=rX,a-s $(PKG)/root $(PKG)/belfry # independent of the umask and of a setgid source directory
	@dpkg-deb --root-owner-group -Zxz --build $(PKG)/root $(PKG)/belfry_$(VERSION)_$(ARCH).deb
	@tar -C $(PKG) --owner=0 --group=0 -cf - belfry -C root/usr/share/doc/belfry THIRD-PARTY-NOTICES | zstd -q -19 -f -o $(PKG)/belfry-$(VERSION)-linux-$(ARCH).tar.zst
	@ls -l $(PKG)/*.deb $(PKG)/*.tar.zst | awk '{ print $$5, $$9 }'

.PHONY: package-test
package-test: package
	@[ -e .git ] || echo "skipped: the test that installs from a clone needs a Git checkout"
	@umask 022 && python3 tests/e2e/package_test.py $(if $(wildcard .git),--clone) $(call report,6-package)
