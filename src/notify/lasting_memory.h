#pragma once

#include "notify/store.h"

#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

/// What senders have to know of receivers after a restart, too: the newest refresh token of a mail server, the new id of
/// a chat. A key begins with the method's id and holds what it was learned for, so that a changed method begins anew.
/// Any thread.
class LastingMemory {
  public:
    /// "" when it is not known.
    [[nodiscard]] std::string recall(const std::string& key) const;
    void keep(const std::string& key, std::string value);  // "" forgets
    /// The keys that begin with `prefix`, and their values.
    [[nodiscard]] model::Dimensions with_prefix(const std::string& prefix) const;

    void restore(const std::vector<StateRow>& rows);
    void take(StoreBatch& batch);
    void put_back(const std::vector<StateRow>& rows);

    static constexpr size_t ENTRIES_MAX = 10'000;  // one more is found out again after a restart

  private:
    mutable std::mutex mutex_;  // guards all below
    std::map<std::string, std::string> values_;
    std::set<std::string> dirty_;
};

}  // namespace belfry::notify
