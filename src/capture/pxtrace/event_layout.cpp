#include "capture/pxtrace/event_layout.h"

#include "base/bytes.h"
#include "capture/pxtrace/trace_limits.h"
#include "capture/redactor.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

namespace belfry::pxtrace {
namespace {

constexpr std::string_view TIME_COLUMN = "time_";

bool has_column(const EventLayout& layout, std::string_view name) {
    return std::ranges::find(layout.columns, name, &EventLayout::Column::name) != layout.columns.end();
}

uint64_t word_at(std::string_view record, int offset) {
    return get_le<uint64_t>(record.data() + offset);
}

std::string ip_address_text(std::string_view value) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(static_cast<int>(word_at(value, 0)), value.data() + 8, text.data(), text.size());
    return text.data();
}

std::string column_text(std::string_view value, const capture::Redactor* redactor) {
    using Extent = capture::Redactor::Extent;
    const std::string_view text = value.substr(0, value.find('\0'));
    if (redactor == nullptr) return capture::to_valid_utf8(text);
    return redactor->redact(text, text.size() + 1 >= STRING_BYTES ? Extent::truncated : Extent::whole);
}

}  // namespace

Result<EventLayout> EventLayout::parse(std::string_view format) {
    EventLayout layout;
    for (size_t mark = format.find('%'); mark != std::string_view::npos; mark = format.find('%')) {
        std::string_view label = format.substr(0, mark);
        const size_t end = std::min(format.find_first_not_of("-+#.0123456789lhzjt", mark + 1), format.size() - 1);
        const std::string_view conversion = format.substr(mark, end + 1 - mark);
        format.remove_prefix(end + 1);
        if (conversion == "%%") continue;
        if (std::string_view("diuxXopcs").find(conversion.back()) == std::string_view::npos)
            return make_error(Code::invalid, "the conversion '{}' is not supported", conversion);

        label.remove_prefix(label.find_last_of(" \t\n,;") + 1);
        const bool is_named = label.size() > 1 && label.ends_with(':');
        const std::string name = is_named ? capture::to_valid_utf8(label.substr(0, label.size() - 1))
                                          : fmt::format("Column_{}", layout.columns.size());
        const bool is_text = conversion.back() == 's';
        if (has_column(layout, name)) return make_error(Code::invalid, "the column '{}' occurs twice", name);
        if (is_text && name == TIME_COLUMN) return make_error(Code::invalid, "the column time_ must be an integer");
        if (layout.columns.size() == COLUMNS_MAX)
            return make_error(Code::invalid, "the format exceeds the limit of {} columns", COLUMNS_MAX);
        layout.columns.push_back({name, is_text ? ValueType::Kind::string : ValueType::Kind::integer, layout.bytes});
        layout.bytes += is_text ? COLUMN_STRING_BYTES : 8;
    }
    if (layout.columns.empty()) return make_error(Code::invalid, "the format has no column, such as pid:%d");
    return layout;
}

table::Relation EventLayout::relation() const {
    const table::Field time{std::string(TIME_COLUMN), table::Type::time64ns};
    table::Relation fields;
    if (!has_column(*this, TIME_COLUMN)) fields.push_back(time);
    for (const Column& column : columns) {
        const table::Type type = column.kind == ValueType::Kind::integer ? table::Type::int64 : table::Type::string;
        fields.push_back(column.name == TIME_COLUMN ? time : table::Field{column.name, type});
    }
    return fields;
}

std::vector<table::Cell> EventLayout::decode(std::string_view record,
                                             int64_t clock_offset_ns,
                                             const capture::Redactor* redactor,
                                             std::vector<std::string>& texts) const {
    const auto offset_ns = static_cast<uint64_t>(clock_offset_ns);  // a program can print any number as its time
    std::vector<table::Cell> row;
    if (!has_column(*this, TIME_COLUMN)) row.emplace_back(static_cast<int64_t>(word_at(record, 0) + offset_ns));
    texts.clear();
    texts.reserve(columns.size());
    for (const Column& column : columns) {
        if (column.kind == ValueType::Kind::integer) {
            const uint64_t value = word_at(record, column.offset);
            row.emplace_back(static_cast<int64_t>(column.name == TIME_COLUMN ? value + offset_ns : value));
            continue;
        }
        const std::string_view value = record.substr(static_cast<size_t>(column.offset), COLUMN_STRING_BYTES);
        texts.push_back(column.kind == ValueType::Kind::string ? column_text(value, redactor) : ip_address_text(value));
        row.emplace_back(std::string_view(texts.back()));
    }
    return row;
}

}  // namespace belfry::pxtrace
