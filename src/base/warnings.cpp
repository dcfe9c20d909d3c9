#include "base/warnings.h"

#include <fmt/core.h>

namespace belfry {
namespace {

constexpr size_t LISTED_MAX = 10;

}  // namespace

bool Warnings::decide_omission(uint32_t source, bool omits) {
    const std::lock_guard lock(mutex_);
    return omissions_.try_emplace(source, omits).first->second;
}

bool Warnings::is_omitted(uint32_t source) {
    const std::lock_guard lock(mutex_);
    const auto found = omissions_.find(source);
    return found != omissions_.end() && found->second;
}

bool Warnings::add(std::string warning) {
    const std::lock_guard lock(mutex_);
    if (is_finished_) return warnings_.contains(warning);
    warnings_.insert(std::move(warning));
    return true;
}

std::vector<std::string> Warnings::peek() {
    const std::lock_guard lock(mutex_);
    return {warnings_.begin(),
            std::next(warnings_.begin(), static_cast<ptrdiff_t>(std::min(warnings_.size(), LISTED_MAX)))};
}

std::vector<std::string> Warnings::finish() {
    const std::lock_guard lock(mutex_);
    is_finished_ = true;
    std::vector<std::string> out(warnings_.begin(), warnings_.end());
    if (out.size() <= LISTED_MAX) return out;
    out.resize(LISTED_MAX);
    out.push_back(fmt::format("{} more warnings are omitted", warnings_.size() - LISTED_MAX));
    return out;
}

}  // namespace belfry
