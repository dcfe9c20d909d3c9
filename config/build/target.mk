# The target architecture and the hardening of its code. ARCH=arm64 or ARCH=amd64 cross-compiles on the other one.
HOST_ARCH := $(patsubst x86_64,amd64,$(patsubst aarch64,arm64,$(shell uname -m)))
# Not taken from the environment, where ARCH often has another meaning.
ARCH := $(HOST_ARCH)
MACHINE := $(patsubst amd64,x86_64,$(patsubst arm64,aarch64,$(ARCH)))
TRIPLET := $(MACHINE)-linux-gnu

ifneq ($(ARCH),$(HOST_ARCH))
$(if $(filter amd64 arm64,$(ARCH)),,$(error ARCH=$(ARCH) is not supported; use amd64 or arm64))
CROSS := $(TRIPLET)-
ARCH_SUFFIX := -$(ARCH)
CC := $(CROSS)gcc
CXX := $(CROSS)g++
AR := $(CROSS)ar
SYSROOT := build/third_party$(ARCH_SUFFIX)/sysroot
CROSS_PACKAGES := g++-$(subst _,-,$(TRIPLET)) qemu-user
CLANG_CROSS := --target=$(TRIPLET)
# After the compiler's own directories, so that the cross compiler's libc is used.
CROSS_INCLUDES := -idirafter $(SYSROOT)/usr/include/$(TRIPLET) -idirafter $(SYSROOT)/usr/include
CROSS_LIBRARIES := -L$(SYSROOT)/usr/lib/$(TRIPLET)
# librdkafka is configured in a directory beside the sysroot.
CONFIGURE_CROSS := --host=$(TRIPLET) --CPPFLAGS='$(subst $(SYSROOT),$(CURDIR)/$(SYSROOT),$(CROSS_INCLUDES))' \
  --LDFLAGS=-L$(CURDIR)/$(SYSROOT)/usr/lib/$(TRIPLET)
# Runs a program of the target.
EMULATOR := qemu-$(MACHINE) -L $(CURDIR)/$(SYSROOT) -E BELFRY_QEMU_USER=1
endif
LIBRARY_DIRECTORY := $(SYSROOT)/usr/lib/$(TRIPLET)

# hot optimizes only the data path, which halves the build time of the rest. Packages use all.
OPTIMIZE := hot
IS_OPTIMIZED := $(filter all,$(OPTIMIZE))

# For releases and the libraries that are built from source. Ubuntu's compilers predefine another level of _FORTIFY_SOURCE.
HARDENING := -fstack-protector-strong -fstack-clash-protection -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
# Bounds checks in the standard library, in every build
ASSERTIONS := -D_GLIBCXX_ASSERTIONS
FULL_RELRO := -Wl,-z,relro,-z,now
