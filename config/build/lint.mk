# Structure checks, formatters, linters and type checkers.
# Given no files, a formatter waits for standard input and a linter passes.
git_files = $(or $(wildcard $(shell git ls-files -co --exclude-standard $(1))),$(error make $@ needs a Git checkout of Belfry))
CXX_FILES = $(call git_files,'main.cpp' 'src/*.h' 'src/*.c' 'src/*.cpp' 'tests/*.h' 'tests/*.cpp')
# The list exceeds the limit of a shell command.
CLANG_FORMAT = $(file >build/format.files,$(CXX_FILES)) xargs -a build/format.files -P$(JOBS) -n100 clang-format-14
PYTHON_FILES = $(call git_files,'*.py')
SCRIPT_FILES = $(call git_files,'tests/*.mjs' 'tests/*.ts')
PRETTIER := web/node_modules/.bin/prettier --config web/.prettierrc.json --ignore-path web/.prettierignore --log-level warn
LINT_TOOLS := build/lint-deps.stamp web/node_modules/.package-lock.json
CLANG_TIDY = python3 -B tests/tidy/lint.py --jobs $(JOBS) $(1) -- -std=c++23 $(GCC_LIBRARY) $(INCLUDES) -include src/base/std.h -w

## tidy: include layering, third-party headers, banned names and calls, file lengths, links in the manual
.PHONY: tidy
tidy:
	@: $(call git_files,Makefile)
	@python3 tests/tidy/check.py --self-test && python3 tests/tidy/check.py && python3 tests/tidy/docs.py

## format, format-check: apply or verify clang-format, Black and Prettier
.PHONY: format format-check
format: $(LINT_TOOLS)
	@$(CLANG_FORMAT) -i
	@black -q -l 120 $(PYTHON_FILES)
	@$(PRETTIER) --write web $(SCRIPT_FILES)
format-check: $(LINT_TOOLS)
	@$(CLANG_FORMAT) --dry-run --Werror
	@black -l 120 --check $(PYTHON_FILES) 2>&1 | { grep 'would reformat\|error' || true; }
	@$(PRETTIER) --check web $(SCRIPT_FILES)

## type-check: TypeScript in web/src, Python in config/build
.PHONY: type-check
type-check: $(LINT_TOOLS)
	@python3 -B config/build/api_types.py --check
	@cd web && npm run -s check
	@mypy --strict --no-error-summary --cache-dir build/mypy config/build

## lint-new: Pyflakes, and clang-tidy and Biome on the files that were added after the linters; SINCE=commit: only the changed ones
## lint: clang-tidy on all of src
.PHONY: lint-new lint
LINT_SINCE := 9f487ee
files_since = $(shell git diff --name-only --diff-filter=$(3) $(2) -- $(1) 2>/dev/null; git ls-files -o --exclude-standard $(1))
new_files = $(filter $(call files_since,$(1),$(or $(SINCE),$(LINT_SINCE)),d),$(call files_since,$(1),$(LINT_SINCE),A))
lint-new: deps $(LINT_TOOLS)
	@git cat-file -e $(LINT_SINCE) 2>/dev/null || { echo "lint-new needs commit $(LINT_SINCE). In a shallow clone, run: git fetch --unshallow" >&2; exit 1; }
	@pyflakes3 $(PYTHON_FILES)
	@$(call CLANG_TIDY,$(call new_files,'src/*.cpp' 'tests/*_test.cpp'))
	@files="$(call new_files,'web/src/*.ts' 'web/src/*.tsx' 'web/test/*.ts')"; [ -z "$$files" ] || (cd web && npx biome lint --diagnostic-level=error $${files//web\//})
lint: deps $(LINT_TOOLS)
	@$(call CLANG_TIDY,$(SOURCES))
