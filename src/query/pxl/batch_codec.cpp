#include "query/pxl/batch_codec.h"

namespace belfry::pxl {
namespace {

using table::Column;
using table::Type;

void encode_entry(const Column& plain, size_t row, std::string& out) {
    if (plain.type == Type::string)
        put_sized(out, plain.strings[row]);
    else
        put_le(out, plain.uint128s[row]);
}

Status decode_entries(WireFields& in, size_t count, Column& out) {
    for (size_t row = 0; row < count; ++row) {
        if (out.type == Type::string)
            out.strings.push_back(TRY(in.text()));
        else
            out.uint128s.push_back(TRY(in.fixed<table::Uint128>()));
    }
    return {};
}

Status decode_integers(WireFields& in, size_t rows, Column& out) {
    uint64_t value = 0;
    for (size_t row = 0; row < rows; ++row) {
        value += static_cast<uint64_t>(TRY(in.signed_number()));
        if (out.type == Type::boolean && value > 1) return WireFields::malformed();
        out.integers.push_back(static_cast<int64_t>(value));
    }
    return {};
}

Status decode_dictionary(WireFields& in, size_t rows, Column& out) {
    auto dictionary = std::make_shared<Column>(Column{.type = out.type});
    TRY(decode_entries(in, TRY(in.index(rows + 1)), *dictionary));
    const size_t entries = dictionary->size();
    for (size_t row = 0; row < rows; ++row)
        out.codes.push_back(static_cast<uint32_t>(TRY(in.index(entries))));
    out.dictionary = std::move(dictionary);
    return {};
}

}  // namespace

void encode_column(const Column& column, UsedEntries& scratch, std::string& out) {
    uint64_t previous = 0;
    for (const int64_t value : column.integers) {
        put_zigzag(out, static_cast<int64_t>(static_cast<uint64_t>(value) - previous));
        previous = static_cast<uint64_t>(value);
    }
    for (const double value : column.floats)
        put_le(out, value);
    if (!has_dictionary_form(column.type)) return;
    put_varint(out, column.dictionary ? 1 : 0);
    if (!column.dictionary) {
        for (size_t row = 0; row < column.size(); ++row)
            encode_entry(column, row, out);
        return;
    }
    scratch.find(column);
    put_varint(out, scratch.codes().size());
    for (const uint32_t code : scratch.codes())
        encode_entry(*column.dictionary, code, out);
    for (const uint32_t position : scratch.positions())
        put_varint(out, position);
}

Result<table::ColumnPtr> decode_column(WireFields& in, Type type, size_t rows) {
    auto out = std::make_shared<Column>(Column{.type = type});
    if (table::is_integer(type)) {
        TRY(decode_integers(in, rows, *out));
    } else if (type == Type::float64) {
        for (size_t row = 0; row < rows; ++row)
            out->floats.push_back(TRY(in.fixed<double>()));
    } else if (TRY(in.flag())) {
        TRY(decode_dictionary(in, rows, *out));
    } else {
        TRY(decode_entries(in, rows, *out));
    }
    return table::ColumnPtr(std::move(out));
}

void encode_batch(const table::Batch& batch, UsedEntries& scratch, std::string& out) {
    put_varint(out, batch.rows);
    for (const table::ColumnPtr& column : batch.columns)
        encode_column(*column, scratch, out);
}

Result<table::Batch> decode_batch(std::string_view bytes, const table::Relation& relation) {
    WireFields in(bytes);
    table::Batch out;
    out.rows = TRY(in.index(WIRE_BATCH_ROWS_MAX + 1));
    for (const table::Field& field : relation)
        out.columns.push_back(TRY(decode_column(in, field.type, out.rows)));
    if (!in.done()) return WireFields::malformed();
    return out;
}

}  // namespace belfry::pxl
