#!/usr/bin/env bash
# Prints a linker script that groups each namespace's functions with the templates instantiated for its types.
# Nested namespaces come first, because the first matching pattern wins.
set -euo pipefail
echo 'SECTIONS { .text.namespaces : {'
grep -rhoP '^namespace belfry::\K[\w:]+' src | LC_ALL=C sort -ru | while IFS=: read -r outer _ inner; do
  echo "  *(.text._Z*6belfry${#outer}$outer${inner:+${#inner}$inner}*)"
done
echo '} } INSERT AFTER .text;'
