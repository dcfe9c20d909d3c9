# The generated pages of the manual. tests/e2e/generated_docs_test.py checks that they are current.

## docs: regenerate the configuration, command and metric references; BELFRY=path skips the build
.PHONY: docs
docs: $(if $(BELFRY),,dev)
	@python3 -B config/build/reference_pages.py $(or $(BELFRY),build/dev/belfry)
