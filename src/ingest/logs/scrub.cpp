#include "ingest/logs/scrub.h"

#include "model/span.h"
#include "redact/prefilter.h"

#include <unordered_map>

namespace belfry::ingest {
namespace {

/// By stored name: the original name, where the rules find more in it.
using OriginalNames = std::unordered_map<std::string_view, std::string_view>;

/// The lines that pass the prefilter, as spans: their sources are resources, and a line's first attribute is its text.
class LineBatch {
  public:
    LineBatch(model::LogLines& lines, const OriginalNames& originals, const redact::Scanner& scanner)
        : lines_(lines), originals_(originals) {
        redact::Prefilter filter(scanner);
        for (const model::LogLines::Stream& stream : lines.streams) {
            const model::LabelsView labels(stream.labels);
            model::SpanScope& scope = batch_.scopes.emplace_back();
            scope.resource = static_cast<uint32_t>(batch_.resources.size());
            batch_.resources.push_back({.attributes = begin_rows()});
            add(batch_.resources.back().attributes, "service.name", labels.get("service_name"));
            for (const model::Label& label : labels)
                add(batch_.resources.back().attributes, key_of(label), label.value);
            for (const model::LogLines::Line& line : lines.lines_of(stream)) {
                for (const model::Label& label : lines.metadata_of(line)) {
                    filter.add_name(key_of(label));
                    filter.add_text(label.value);
                }
                if (!filter.finish(line.text)) continue;
                line_indexes_.push_back(static_cast<size_t>(&line - lines.lines.data()));
                model::Span span;
                span.scope = scope.resource;
                span.attributes = begin_rows();
                add(span.attributes, "", line.text);
                for (const model::Label& label : lines.metadata_of(line))
                    add(span.attributes, key_of(label), label.value);
                batch_.spans.push_back(span);
            }
        }
    }

    [[nodiscard]] model::SpanBatch& batch() { return batch_; }

    /// Gives the lines what the rules have made of them; how many have changed.
    uint64_t take_over() {
        uint64_t out = 0;
        size_t next = 0;
        for (size_t i = 0; i < lines_.streams.size(); ++i) {
            const bool has_changed = take_labels(lines_.streams[i], batch_.resources[i].attributes);
            if (has_changed) out += lines_.streams[i].line_count;
            for (; next < batch_.spans.size() && batch_.spans[next].scope == i; ++next)
                if (take_line(lines_.lines[line_indexes_[next]], batch_.spans[next].attributes) && !has_changed) ++out;
        }
        return out;
    }

  private:
    [[nodiscard]] std::string_view key_of(const model::Label& label) const {
        const auto original = originals_.empty() ? originals_.end() : originals_.find(label.name);
        return original == originals_.end() ? label.name : original->second;
    }
    [[nodiscard]] model::Rows begin_rows() const { return {static_cast<uint32_t>(batch_.attributes.size()), 0}; }
    void add(model::Rows& rows, std::string_view key, std::string_view text) {
        batch_.attributes.push_back({.key = key, .value = {.kind = model::ValueKind::text, .text = text}});
        ++rows.count;
    }

    static bool take(std::string_view& text, std::string_view now) {
        if (text.data() == now.data()) return false;  // as it was
        text = now;
        return true;
    }
    bool take(model::Label& label, const model::Attribute& now) {
        const bool is_renamed = key_of(label).data() != now.key.data();
        if (is_renamed) label.name = lines_.texts.emplace_back(field_name(now.key));
        return take(label.value, now.value.text) || is_renamed;
    }
    bool take_labels(model::LogLines::Stream& stream, model::Rows rows) {
        bool out = false;
        std::vector<model::Label> labels;
        const auto clean = batch_.attributes_of(rows);
        for (const model::Label& label : model::LabelsView(stream.labels)) {
            labels.push_back(label);
            out = take(labels.back(), clean[labels.size()]) || out;
        }
        if (out) stream.labels = lines_.texts.emplace_back(model::Labels::from(std::move(labels)).bytes());
        return out;
    }
    bool take_line(model::LogLines::Line& line, model::Rows rows) {
        const auto clean = batch_.attributes_of(rows);
        bool out = take(line.text, clean[0].value.text);
        for (uint32_t i = 0; i < line.metadata_count; ++i)
            out = take(lines_.metadata[line.metadata_begin + i], clean[i + 1]) || out;
        return out;
    }

    model::LogLines& lines_;
    const OriginalNames& originals_;
    model::SpanBatch batch_;
    std::vector<size_t> line_indexes_;  // of each span
};

OriginalNames original_names(const SpanRules& rules, std::span<const RenamedField> renamed) {
    OriginalNames out;
    redact::Prefilter filter(*rules.scanner());
    for (const RenamedField& field : renamed) {
        if (field.stored == SERVICE_LABEL || field.stored == model::LEVEL_LABEL) continue;
        const auto earlier = out.find(field.original);  // it may have been renamed twice
        const std::string_view original = earlier == out.end() ? field.original : earlier->second;
        filter.add_name(original);
        if (!filter.finish()) continue;
        if (rules.scrub(original))
            out.insert_or_assign(field.stored, original);
        else if (rules.names_secret(original) && !rules.names_secret(field.stored))
            out.emplace(field.stored, original);
    }
    return out;
}

/// A truncated line may end in the first part of a secret, which no rule matches. The groups of a number count as one word.
std::string_view without_last_word(std::string_view text) {
    constexpr size_t WORD_BYTES_MAX = 256;
    const size_t end = text.find_last_not_of("0123456789 -") + 1;  // 0 if there is none
    const size_t begin = end < text.size() && text[end] == ' ' ? end : text.find_last_of(" \t\n\",=", end);
    return begin != std::string_view::npos && text.size() - begin <= WORD_BYTES_MAX ? text.substr(0, begin + 1) : text;
}

/// The rules for a URL's password and for an XML element need the `@` or the end tag, which the cut may have removed.
std::string_view without_unterminated_value(std::string_view text) {
    constexpr size_t VALUE_BYTES_MAX = 4'096;
    constexpr auto NONE = std::string_view::npos;
    const size_t from = text.size() - std::min(text.size(), VALUE_BYTES_MAX);
    if (const size_t url = text.rfind("://"); url != NONE && url >= from && text.find_first_of("@ \t\n\"", url) == NONE)
        return text.substr(0, url + 3);
    const size_t end = text.rfind('>');
    const size_t tag = end == NONE ? NONE : text.rfind('<', end);
    const bool is_start_tag = tag != NONE && tag >= from && std::isalpha(static_cast<uint8_t>(text[tag + 1])) != 0;
    return is_start_tag ? text.substr(0, end + 1) : text;
}

/// For lines that an agent without redaction has truncated. Longer texts are still whole.
void trim_truncated(model::LogLines& lines, size_t line_bytes_max) {
    constexpr size_t UTF8_BYTES_MAX = 4;  // a cut falls between two characters
    const auto trim = [&](std::string_view& text) {
        if (text.size() + UTF8_BYTES_MAX <= line_bytes_max || text.size() > line_bytes_max) return;
        text = text.substr(0, std::min(without_last_word(text).size(), without_unterminated_value(text).size()));
        text = without_unterminated_value(text);  // the last word may have held a terminator
    };
    const auto marks_cut = [](const model::Label& label) { return label.name.ends_with("original_bytes"); };
    for (model::LogLines::Line& line : lines.lines) {
        if (std::ranges::none_of(lines.metadata_of(line), marks_cut)) continue;
        trim(line.text);
        for (uint32_t i = 0; i < line.metadata_count; ++i)
            trim(lines.metadata[line.metadata_begin + i].value);
    }
}

}  // namespace

Result<LineSecrets> LineSecrets::make(SpanRulesConfig config) {
    LineSecrets out;
    config.changes.clear();  // of attributes
    out.on_ = !config.empty();
    out.covers_own_keys_ = config.redact_credentials && config.secrets_kept.empty();
    out.trims_truncated_ = config.has_additional_rules();
    for (SecretException exception : std::vector(config.secrets_kept)) {
        if (exception.attribute.empty()) continue;
        exception.attribute = field_name(exception.attribute);
        config.secrets_kept.push_back(std::move(exception));
    }
    out.rules_ = TRY(SpanRules::make(std::move(config)));
    return out;
}

uint64_t LineSecrets::apply(model::LogLines& lines,
                            std::span<const RenamedField> renamed,
                            size_t line_bytes_max) const {
    if (!on_) return 0;
    if (trims_truncated_) trim_truncated(lines, line_bytes_max);
    const OriginalNames originals = original_names(rules_, renamed);
    LineBatch spans(lines, originals, *rules_.scanner());
    return rules_.apply(spans.batch(), lines.texts) ? spans.take_over() : 0;
}

std::string LineSecrets::redact(std::string_view text) const {
    model::LogLines lines;
    lines.streams.push_back({.labels = {}, .line_count = 1});
    lines.lines.push_back({.text = text});
    apply(lines);
    return std::string(lines.lines.front().text);
}

}  // namespace belfry::ingest
