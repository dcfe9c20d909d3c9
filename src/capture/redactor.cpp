#include "capture/redactor.h"

#include "base/json.h"
#include "base/utf8.h"
#include "capture/binary_secrets.h"
#include "capture/path_secrets.h"
#include "capture/redactor_json.h"
#include "capture/tracker_stats.h"
#include "redact/encodings.h"
#include "redact/scanner.h"
#include "redact/text.h"

#include <algorithm>
#include <atomic>
#include <list>
#include <mutex>

namespace belfry::capture {
namespace {

using redact::ByteClasses;

/// Global, because the parsers look names up in free functions.
std::atomic<const redact::Scanner*> current_scanner = nullptr;

const redact::Scanner& shared_scanner() {
    if (current_scanner.load() == nullptr) [[unlikely]]
        INVARIANT(set_secret_names({}).ok(), "the built-in names are valid");
    return *current_scanner.load();
}

/// As in `/login?next=%2Freset%2Fa1b2c3`.
std::optional<std::string> redact_encoded_paths(std::string_view text) {
    constexpr std::string_view SLASHES[] = {"%2F", "%2f", "%25"};
    if (std::ranges::none_of(SLASHES, [&](std::string_view one) { return text.find(one) != text.npos; }))
        return std::nullopt;
    return redact::redact_encoded(text, redact_path_secrets);
}

}  // namespace

Status set_secret_names(std::span<const std::string> names) {
    static std::mutex mutex;  // guards scanners
    // Never freed: redactors keep pointing to theirs, also during exit.
    static auto& scanners = *new std::list<redact::Scanner>;
    redact::Names table = TRY(redact::Names::make(redact::Coverage::tokens, names));
    const std::scoped_lock lock(mutex);
    current_scanner = &scanners.emplace_back(
        redact::ScannerOptions{.cards = true, .coverage = redact::Coverage::tokens, .captured = true}, std::move(table),
        capture_redactions);
    return {};
}

const redact::Names& secret_names() {
    return shared_scanner().names();
}

Redactor::Redactor() : scanner_(&shared_scanner()) {}

std::optional<std::string> Redactor::find_and_redact(std::string_view text, Extent extent, ByteClasses classes) const {
    if (const std::string_view body = without_truncated_label(text); body.size() < text.size()) {
        std::optional<std::string> out = find_and_redact(body, extent, classes);
        if (out) append_truncated_label(*out);
        return out;
    }
    redact::Redacted out{text};
    if (scanner_->may_contain_secret(text, classes))
        out.update(redact_captured_text(*scanner_, text, extent == Extent::truncated));
    const auto apply = [&](bool may_match, const auto& rule) {
        if (may_match && out.update(rule(out.text()))) capture_redactions.at({"token"}).add();
    };
    apply(classes.may_have(ByteClasses::SLASH), redact_path_secrets);
    apply(classes.may_have(ByteClasses::PERCENT_OR_DOLLAR), redact_encoded_paths);
    apply(classes.may_have(ByteClasses::BACKSLASH | ByteClasses::PERCENT_OR_DOLLAR) || begins_like_binary(text),
          [this](std::string_view binary) {
              return redact_binary_secrets(binary, [this](std::string_view bytes) {
                  return find_and_redact(to_valid_utf8(bytes), Extent::whole).has_value();
              });
          });
    if (extent == Extent::whole) return std::move(out.changed);
    std::optional<std::string> shorter = scanner_->redact_truncated_end(out.text());
    const bool is_closed = text.ends_with('}') || text.ends_with(']');
    if (shorter && !(is_closed && JsonView::parse(text).ok())) return shorter;  // complete JSON was not truncated
    return std::move(out.changed);
}

bool Redactor::has_encoded_secret(std::string_view literal) const {
    constexpr size_t HEX_DIGITS_MIN = 14;
    const std::string_view digits =
        literal.substr(std::min(literal.size(), literal.find_first_not_of("xX'", literal.starts_with("0x") ? 1 : 0)));
    if (digits.size() >= HEX_DIGITS_MIN && digits.find_first_not_of("0123456789abcdefABCDEF'") == digits.npos)
        return find_and_redact("\\x" + std::string(digits), Extent::whole).has_value();
    if (literal.find('\\') == literal.npos && is_utf8(literal)) return false;
    return find_and_redact(to_valid_utf8(unescape_json_string(literal.substr(1))), Extent::whole).has_value();
}

std::string Redactor::redact(std::string_view bytes, Extent extent) const {
    const std::string text = to_valid_utf8(bytes);
    return find_and_redact(text, extent).value_or(text);
}

[[gnu::flatten]] bool has_truncation_marker(std::string_view text) {
    return text.ends_with("...") || text.ends_with(TRUNCATED_LABEL);
}

std::string to_valid_utf8(std::string_view bytes) {
    std::string out;
    out.reserve(bytes.size());
    while (true) {
        const size_t valid = utf8_prefix(bytes);
        out.append(bytes.substr(0, valid));
        bytes.remove_prefix(valid);
        if (bytes.empty()) return out;
        out.append("\uFFFD");
        while (!bytes.empty() && utf8_length(bytes) == 0)
            bytes.remove_prefix(1);
    }
}

}  // namespace belfry::capture
