# Container images; included by the Makefile.

## image: a minimal container image (IMAGE=belfry:VERSION, BUILDER=podman, buildah or docker, ARCH=arm64); BELFRY=path skips the build
.PHONY: image image-root
IMAGE ?= belfry:$(VERSION)
BUILDER ?= podman
IMAGE_PROGRAM := $(or $(BELFRY),$(PKG)/belfry)
image: image-root
	@$(BUILDER) build --platform linux/$(ARCH) -f config/package/Containerfile -t $(IMAGE) $(PKG)/image
image-root: $(if $(BELFRY),deps web/node_modules/.package-lock.json,package-program)
	@rm -rf $(PKG)/image && mkdir -p $(PKG) && config/package/image_root.sh $(IMAGE_PROGRAM) $(PKG)/image $(SYSROOT)
	@umask 022 && $(NOTICES) >$(PKG)/image/usr/share/doc/belfry/THIRD-PARTY-NOTICES

CONTAINER_PACKAGES := podman runc netavark aardvark-dns iptables iproute2 debootstrap
$(call expire,container-deps,$(CONTAINER_PACKAGES))
build/container-deps.stamp: | build/deps.stamp
	$(call install_packages,$(CONTAINER_PACKAGES),$@)

# Stands in for the Dockerfile's base images, so that the test needs no container registry.
BASE_IMAGE := build/debian-12.tar
$(BASE_IMAGE): | build/container-deps.stamp
	@rm -rf $@.root && debootstrap --variant=minbase bookworm $@.root >$@.log || { tail $@.log; exit 1; }
	@tar -C $@.root --exclude='*.deb' --exclude=./usr/share/locale --exclude='./var/lib/apt/lists/*' -cf $@ . && rm -rf $@.root

COMPOSE := build/compose/bin/docker-compose
$(COMPOSE):
	@micromamba create -q -y -p "$(CURDIR)/build/compose" -c conda-forge docker-compose=5 >/dev/null

## test-image: run both images and the Compose file under Podman (as root, with micromamba); BELFRY=path skips the build
.PHONY: test-image
test-image: image-root $(BASE_IMAGE) $(COMPOSE) build/container-deps.stamp
	@python3 tests/e2e/container_rig.py $(BASE_IMAGE) $(PKG)/image
	@python3 tests/e2e/run.py container_test $(call report,image)
