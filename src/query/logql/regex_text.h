#pragma once

#include "query/regex_text.h"

namespace belfry::logql {

using query::text_in_all_matches;  // NOLINT(misc-unused-using-decls)

}  // namespace belfry::logql
