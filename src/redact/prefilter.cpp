#include "redact/prefilter.h"

#include <utility>

namespace belfry::redact {

void Prefilter::check_name(std::string_view name, std::string_view& harmless) {
    if (scanner_.names().find_attribute(name) || scanner_.may_contain_secret(name, ByteClasses::of(name)))
        has_secret_name_ = true;
    else
        harmless = name;
}

bool Prefilter::finish(std::string_view text) {
    const auto is_suspect = [this](std::string_view part) {
        return !part.empty() && scanner_.may_contain_secret(part, ByteClasses::of(part));
    };
    const bool out = std::exchange(has_secret_name_, false) || scanner_.needs_every_value() || is_suspect(text) ||
                     is_suspect(joined_);
    joined_.clear();
    return out;
}

}  // namespace belfry::redact
