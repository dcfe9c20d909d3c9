#pragma once

#include "query/log_source.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::logql {

/// A line on its way through a pipeline: its text and labels as the stages so far have left them. Used again for the next
/// line; one thread.
class Entry {
  public:
    /// Where a label comes from. Of equal names the last one of these counts.
    enum class From : uint8_t { stream, metadata, parsed };

    /// What `line` views is valid until the next `begin`.
    void begin(const query::LogLine& line);

    [[nodiscard]] int64_t time_ns() const { return time_ns_; }
    [[nodiscard]] std::string_view text() const { return text_; }
    void set_text(std::string text);

    /// Nothing when there is no such label; an empty value is one.
    [[nodiscard]] std::optional<std::string_view> find(std::string_view name) const;
    [[nodiscard]] std::string_view get(std::string_view name) const { return find(name).value_or(std::string_view()); }
    void set(std::string_view name, std::string_view value);
    void erase(std::string_view name);
    /// What a parser found. A label that the stream or the line's metadata have keeps its value, and this one gets the name
    /// `<name>_extracted`. Of equal names the first one stays, unless it is to `replace` it.
    void extract(std::string_view name, std::string_view value, bool replace = false);

    /// A stage could not do its work: the line goes on with the labels `__error__` and `__error_details__`.
    void fail(std::string_view error, std::string_view details);
    [[nodiscard]] const std::string& error() const { return error_; }
    [[nodiscard]] const std::string& error_details() const { return error_details_; }

    /// True while the labels are those of the stream.
    [[nodiscard]] bool has_stream_labels() const { return count_ == 0 && erased_.empty() && error_.empty(); }
    [[nodiscard]] model::LabelsView stream() const { return stream_; }

    struct Label {
        std::string_view name;
        std::string_view value;
        From from = From::stream;
    };
    /// All labels by name. Valid until the entry changes.
    void labels(std::vector<Label>& out) const;
    /// The same in the bytes of `model::LabelsView`, where empty values stay.
    void append_labels(std::string& out) const;
    /// Equal for entries that have the same labels apart from `except`. Cheaper than `append_labels`, which has to sort.
    [[nodiscard]] uint64_t hash_labels(std::string_view except) const;

  private:
    struct Field {
        std::string name;
        std::string value;
        From from = From::metadata;
    };
    struct NameHash : std::hash<std::string_view> {
        using is_transparent = void;
    };
    static constexpr size_t UNINDEXED_MAX = 32;  // so few fields are found faster by comparing their names

    /// `count_` when there is none.
    [[nodiscard]] size_t index_of(std::string_view name) const;
    [[nodiscard]] const Field* field(std::string_view name) const;
    [[nodiscard]] bool is_erased(std::string_view name) const;
    void add(std::string_view name, std::string_view value, From from);
    void remove_field(std::string_view name);

    int64_t time_ns_ = 0;
    std::string_view text_;
    std::string own_text_;
    model::LabelsView stream_;
    std::vector<Field> fields_;  // the first `count_` count; the others keep their memory
    size_t count_ = 0;
    std::unordered_map<std::string, size_t, NameHash, std::equal_to<>> index_;  // of all fields, or empty
    std::vector<std::string> erased_;                                           // of the stream's labels
    std::string error_;
    std::string error_details_;
    mutable std::vector<Label> sorted_;
};

}  // namespace belfry::logql
