# The libraries that are built from source. Their sources are downloaded once, and come with the source archive.
DOWNLOADS := build/sources

# Pinned to Debian 12's sources. Belfry depends on internals of libraft 0.15, no binary package has cpp-httplib's whole header, and
# Debian has no static fmt.
DEBIAN_SOURCES := $(addprefix $(DOWNLOADS)/,cpp-httplib raft $(if $(IS_STATIC),fmtlib))
$(DEBIAN_SOURCES) &: | build/deps.stamp
	@bash config/build/debian_source.sh $(DEBIAN_SOURCES)

# librdkafka 2.16.0, from its maintainers' npm package. Debian's 2.0.2 fails SCRAM authentication with Kafka 4, and no release has the patches.
RDKAFKA_PACKAGE := @confluentinc/kafka-javascript@1.11.1
RDKAFKA_SHA256 := 9cd471605c9704625581c3b71d56d0d2af20793ef0d51a9a79549b654332716b
RDKAFKA_PATCHES := $(sort $(wildcard config/build/patches/librdkafka-*.patch))
# Named after the checksums, so that a new pin or patch replaces the source in an existing build tree.
RDKAFKA_SOURCE := $(DOWNLOADS)/librdkafka/$(RDKAFKA_SHA256)-$(firstword $(shell cat $(RDKAFKA_PATCHES) | cksum)).stamp
$(RDKAFKA_SOURCE): | build/deps.stamp
	@rm -rf $(@D) && mkdir -p $(@D)
	@cd $(@D) && archive=$$(npm pack --loglevel=error $(RDKAFKA_PACKAGE)) && echo "$(RDKAFKA_SHA256)  $$archive" | sha256sum --check --quiet && \
	  tar xzf $$archive --strip-components=3 package/deps/librdkafka && rm $$archive
	@cat $(RDKAFKA_PATCHES) | patch --quiet --fuzz=0 -p1 -d $(@D)
	@cp $(@D)/src/rdkafka{,_mock}.h $(@D)/ && touch $@

.PHONY: sources
deps: sources
sources: $(DEBIAN_SOURCES) $(RDKAFKA_SOURCE)
THIRD_PARTY_INCLUDES := $(addprefix -isystem ,$(DOWNLOADS) $(DOWNLOADS)/cpp-httplib $(DOWNLOADS)/raft/include \
  $(if $(IS_STATIC),$(DOWNLOADS)/fmtlib/include))

# Only the state machine, because src/raft has its own storage and transport.
# These are the flags of its own build: it aliases pointers, and its assertions assume its own entry buffers.
RAFT := $(TP)/libraft.a
RAFT_FLAGS := -std=c11 -D_GNU_SOURCE -DNDEBUG -O2 -fno-strict-aliasing -fexceptions -w
RAFT_SOURCES = $(filter-out $(addprefix $(DOWNLOADS)/raft/src/,uv% fixture.c syscall.c compress.c),$(wildcard $(DOWNLOADS)/raft/src/*.c))
$(RAFT): config/build/third_party.mk | $(DOWNLOADS)/raft
	@$(call progress,libraft)
	@rm -rf $@ $(TP)/raft && mkdir -p $(TP)/raft && for file in $(RAFT_SOURCES); do \
	  $(CCACHE) $(CC) $(RAFT_FLAGS) $(HARDENING) $(CPPFLAGS) $(CFLAGS) -c $$file -o $(TP)/raft/$$(basename $$file .c).o || exit; done
	@$(AR) rcs $@ $(TP)/raft/*.o

# One for each compiler, because g++ and clang mangle one of its names differently.
FMT := $(TP)/libfmt$(if $(filter release,$(BUILD)),,-dev).a
$(FMT): config/build/third_party.mk | $(DOWNLOADS)/fmtlib
	@$(call progress,libfmt)
	@mkdir -p $(@D) && $(CCACHE) $(COMPILER) -std=c++23 -DNDEBUG -O2 -w -ffunction-sections -fdata-sections $(HARDENING) $(THIRD_PARTY_INCLUDES) \
	  -c $(DOWNLOADS)/fmtlib/src/format.cc -o $(@:.a=.o) && $(AR) rcs $@ $(@:.a=.o)

RDKAFKA := $(TP)/librdkafka$(if $(IS_OPTIMIZED),-optimized)/src/librdkafka.a
# The code that runs for every batch. The rest is compiled with -Og, which is faster to build.
RDKAFKA_HOT := crc32c.o rdbuf.o $(patsubst %,rdkafka_%.o,broker buf fetcher msg msgset_reader msgset_writer op queue transport)
# Without Cyrus SASL (Kerberos) and libcurl (OIDC), which cannot be linked statically. POSIX threads, for ThreadSanitizer.
$(RDKAFKA): $(RDKAFKA_SOURCE) config/build/target.mk
	@$(call progress,librdkafka)
	@rm -rf $(@D:/src=) && mkdir -p $(TP) && cp -R $(<D) $(@D:/src=)
	@cd $(@D)/.. && CC='$(CCACHE) $(CC)' CXX='$(CCACHE) $(CXX)' bash configure $(CONFIGURE_CROSS) \
	  --no-download --disable-gssapi --disable-curl --disable-c11threads \
	  --enable-ssl --enable-zlib --enable-zstd --enable-lz4-ext --disable-debug-symbols --disable-optimization \
	  --CFLAGS='$(if $(IS_OPTIMIZED),-O2,-Og) -w -ffunction-sections -fdata-sections $(HARDENING)' >build.log 2>&1 && \
	  MAKEFLAGS= make -C src --eval='$(RDKAFKA_HOT): CFLAGS += -O2' librdkafka.a >>build.log 2>&1 || { tail -n 40 build.log; exit 1; }

# An archive, so that the linker uses it only where libelf needs it.
LIBELF_MISSING := $(TP)/libelf_missing.a
$(LIBELF_MISSING): config/build/libelf_missing.c | build/deps.stamp
	@mkdir -p $(@D) && $(CC) -O2 -c $< -o $(@:.a=.o) && $(AR) rcs $@ $(@:.a=.o)

BUILT_LIBRARIES := $(RDKAFKA) $(RAFT) $(if $(IS_STATIC),$(FMT) $(LIBELF_MISSING))
