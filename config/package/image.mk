# Container images; included by the Makefile.

## image: a minimal container image for the Helm chart (IMAGE=belfry:VERSION, BUILDER=podman, buildah or docker)
.PHONY: image image-root
IMAGE ?= belfry:$(VERSION)
BUILDER ?= podman
image: release
	@$(MAKE) BUILD=release image-root
	@$(BUILDER) build -f config/package/Containerfile -t $(IMAGE) $(PKG)/image
image-root:
	@rm -rf $(PKG)/image && mkdir -p $(PKG) && config/package/image_root.sh $(BIN) $(PKG)/image
	@python3 config/package/notices.py $(LDLIBS) > $(PKG)/image/usr/share/doc/belfry/THIRD-PARTY-NOTICES
