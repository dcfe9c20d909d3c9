# Belfry. `make run` and `make test` do all set-up, also on a bare Debian 12 or 13. `make help` lists the other targets.
.DEFAULT_GOAL := all
.DELETE_ON_ERROR:
SHELL := /bin/bash
.SHELLFLAGS := -o pipefail -c
MAKEFLAGS += --no-builtin-rules --no-print-directory
comma := ,

include config/build/target.mk
include config/build/dependencies.mk
include config/build/third_party.mk
include config/build/build.mk
include config/build/clients.mk
include config/build/tests.mk
include config/build/sanitizers.mk
include config/build/lint.mk
include config/build/docs.mk
include config/build/benchmarks.mk
include config/package/package.mk
include config/package/source_archive.mk
include config/package/image.mk
include config/build/release_tests.mk

.PHONY: help
help:
	@grep -h '^## ' $(filter %.mk,$(MAKEFILE_LIST)) | sed 's/^## /  /'
