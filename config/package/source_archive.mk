# The source archive for packagers; included by the Makefile.

## source-archive: build/package/belfry-VERSION.tar.gz from HEAD, with everything that an offline build with LIBRARIES=system needs
.PHONY: source-archive archive-contents
SOURCE_NAME := belfry-$(VERSION)
SOURCE_ARCHIVE := build/package/$(SOURCE_NAME).tar.gz
SOURCE_TREE := build/source-archive/$(SOURCE_NAME)
source-archive: deps
	@rm -rf $(dir $(SOURCE_TREE)) && mkdir -p $(SOURCE_TREE)/build $(dir $(SOURCE_ARCHIVE))
	@git archive HEAD | tar x -C $(SOURCE_TREE)
	@cp -a build/deps.stamp $(DOWNLOADS) $(SOURCE_TREE)/build/
	@$(MAKE) -C $(SOURCE_TREE) archive-contents
	@tar -C $(dir $(SOURCE_TREE)) --sort=name --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX --mtime=@$$(git log -1 --format=%ct) \
	  -czf $(SOURCE_ARCHIVE) $(SOURCE_NAME)
	@rm -rf $(dir $(SOURCE_TREE)) && echo $(SOURCE_ARCHIVE)

# Runs in the exported tree.
archive-contents: sources web
	@rm -rf $(DOWNLOADS)/fmtlib
	@python3 -B config/package/notices.py --sources $(DOWNLOADS) >$(DOWNLOADS)/THIRD-PARTY-NOTICES
	@mv web/dist $(DOWNLOADS)/web && rm -rf web/node_modules build/deps.stamp
