#include "redact/prefilter.h"

#include <utility>

namespace belfry::redact {

void Prefilter::add_short_name(std::string_view name) {
    uint64_t word = 0;
    for (const char c : name)
        word = word << 8 | static_cast<uint8_t>(c);
    if (std::string_view& known = slot_of(word); !name.empty() && known != name) check_name(name, known);
}

void Prefilter::check_name(std::string_view name, std::string_view& harmless) {
    if (scanner_.names().find_attribute(name) || scanner_.may_contain_secret(name, ByteClasses::of(name)))
        is_suspect_ = true;
    else
        harmless = name;
}

void Prefilter::check_text(std::string_view text) {
    if (is_suspect_ || text.empty()) return;
    is_suspect_ = scanner_.needs_every_value() || scanner_.may_contain_secret(text, ByteClasses::of(text));
}

bool Prefilter::finish(std::string_view text) {
    check_text(text);
    check_text({joined_.data(), std::exchange(joined_bytes_, 0)});
    return std::exchange(is_suspect_, false) || scanner_.needs_every_value();
}

}  // namespace belfry::redact
