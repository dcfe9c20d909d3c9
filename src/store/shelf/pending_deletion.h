#pragma once

#include <set>
#include <string>

namespace belfry::store {

/// A deletion that is applied, but whose files are not rewritten yet. Reads leave out what it matches in them.
template <typename What>
struct PendingDeletion {
    What what;
    std::set<std::string> files;
};

}  // namespace belfry::store
