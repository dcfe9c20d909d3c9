#include "capture/protocol/mysql_values.h"

#include "base/number.h"

#include <bit>
#include <vector>

namespace belfry::capture {
namespace {

enum class MysqlType : uint8_t {
    int8 = 1,
    int16 = 2,
    int32 = 3,
    float32 = 4,
    float64 = 5,
    null = 6,
    timestamp = 7,
    int64 = 8,
    int24 = 9,
    date = 10,
    time = 11,
    datetime = 12,
    year = 13,
};

std::string mysql_padded(uint64_t value, size_t width) {
    const std::string digits = std::to_string(value);
    return std::string(width - std::min(width, digits.size()), '0') + digits;
}

/// Fields that are zero are left off the end of a date or time.
std::string mysql_clock_text(FieldReader& in, uint64_t days) {
    std::string out = mysql_padded(24 * days + in.u8(), 2);
    for (int i = 0; i < 2; ++i)
        out.append(":").append(mysql_padded(in.u8(), 2));
    if (const uint64_t microseconds = in.le(4); microseconds > 0) out.append(".").append(mysql_padded(microseconds, 6));
    return out;
}

std::string mysql_date_text(FieldReader in) {
    std::string out = mysql_padded(in.le(2), 4);
    for (int i = 0; i < 2; ++i)
        out.append("-").append(mysql_padded(in.u8(), 2));
    if (!in.rest().empty()) out.append(" ").append(mysql_clock_text(in, 0));
    return out;
}

std::string mysql_time_text(FieldReader in) {
    const std::string sign = in.u8() != 0 ? "-" : "";
    const uint64_t days = in.le(4);
    return sign + mysql_clock_text(in, days);
}

/// A value of the binary protocol. The high bit of `type` means unsigned.
std::string read_mysql_value(FieldReader& in, uint64_t type) {
    const auto integer = [&](size_t size) {
        return (type & 0x8000) != 0 ? std::to_string(in.le(size)) : std::to_string(in.signed_le(size));
    };
    switch (static_cast<MysqlType>(type & 0xff)) {
        case MysqlType::int8: return integer(1);
        case MysqlType::int16:
        case MysqlType::year: return integer(2);
        case MysqlType::int24:
        case MysqlType::int32: return integer(4);
        case MysqlType::int64: return integer(8);
        case MysqlType::float32: return format_double(std::bit_cast<float>(static_cast<uint32_t>(in.le(4))));
        case MysqlType::float64: return format_double(std::bit_cast<double>(in.le(8)));
        case MysqlType::null: return "NULL";
        case MysqlType::timestamp:
        case MysqlType::date:
        case MysqlType::datetime: return mysql_date_text(FieldReader(in.bytes(in.u8())));
        case MysqlType::time: return mysql_time_text(FieldReader(in.bytes(in.u8())));
    }
    return std::string(in.bytes(read_mysql_integer(in)));
}

/// The NULL bitmap and the types that precede a list of values.
struct MysqlBindings {
    std::string_view nulls;
    std::string types;  // two bytes each; empty if those of the previous execution apply

    MysqlBindings(FieldReader& in, uint64_t count, bool named) : nulls(in.bytes(count / 8 + (count % 8 != 0 ? 1 : 0))) {
        const uint8_t has_types = in.u8();
        if (has_types > 1) in.fail();
        for (uint64_t i = 0; has_types == 1 && i < count && in.ok(); ++i) {
            types += in.bytes(2);
            if (named) in.bytes(read_mysql_integer(in));
        }
    }
    [[nodiscard]] bool is_null(uint64_t index) const {
        return (static_cast<uint8_t>(nulls[index / 8]) >> (index % 8) & 1) != 0;
    }
};

}  // namespace

uint64_t read_mysql_integer(FieldReader& in) {
    const uint8_t first = in.u8();
    if (first < 0xfc) return first;
    return in.le(first == 0xfc ? 2 : first == 0xfd ? 3 : 8);
}

bool skip_mysql_query_attributes(FieldReader& in) {
    // The number of attributes is followed by the number of sets, which is always 1 and never part of a statement.
    if (in.rest().size() < 2 || in.rest()[1] != 1) return false;
    const uint64_t count = in.u8();
    in.u8();
    if (count == 0) return true;
    const MysqlBindings bindings(in, count, true);
    FieldReader types(bindings.types);
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        const uint64_t type = types.le(2);
        if (!bindings.is_null(i)) read_mysql_value(in, type);
    }
    return true;
}

MysqlExecution read_mysql_execution(const PreparedStatement& statement,
                                    FieldReader in,
                                    MysqlExecuteLayout layout,
                                    size_t limit) {
    constexpr uint8_t parameter_count_available = 8;
    ExecutionText text(statement.sql, limit);
    if (statement.sql.parameter_count == 0) return {text.finish()};
    const bool named = (in.u8() & parameter_count_available) != 0 || layout.query_attributes;
    in.bytes(4);  // iteration count
    const uint64_t count = named ? read_mysql_integer(in) : statement.sql.parameter_count;
    MysqlBindings bindings(in, count, named);
    FieldReader types(bindings.types.empty() ? statement.parameter_types : bindings.types);
    if (!in.ok() || types.rest().size() != 2 * count) {
        text.truncate();
        return {text.finish()};
    }

    std::vector<std::string> values;
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        const uint64_t type = types.le(2);
        if (i < 63 && layout.long_data.has(i))
            values.emplace_back("<long data>");
        else
            values.push_back(bindings.is_null(i) ? "NULL" : read_mysql_value(in, type));
    }
    // Values that do not fill the packet exactly may be misaligned, which would show a credential as its neighbor.
    const bool trusted = (in.ok() && in.rest().empty()) || !statement.sql.has_secrets;
    for (size_t i = 0; trusted && i < values.size() && i < statement.sql.parameter_count; ++i)
        text.add(values[i], !in.ok() && i + 1 == values.size());
    if (!trusted || !in.ok()) text.truncate();
    return {text.finish(), std::move(bindings.types)};
}

}  // namespace belfry::capture
