# The generated pages of the manual. tests/e2e/generated_docs_test.py checks that they are current.

## docs: regenerate the configuration, command and metric references; BELFRY=path skips the build
.PHONY: docs
docs: $(if $(BELFRY),,dev)
	@python3 -B config/build/reference_pages.py $(or $(BELFRY),build/dev/belfry)
	@BELFRY=$(or $(BELFRY),build/dev/belfry) python3 -B tests/e2e/resource_reference.py

## api-types: regenerate web/src/api/types.ts from src/api/schema
.PHONY: api-types
api-types:
	@python3 -B config/build/api_types.py
