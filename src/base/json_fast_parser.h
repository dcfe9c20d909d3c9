#pragma once

#include "base/json_plain.h"
#include "base/request_budget.h"

#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>

namespace belfry {

/// Builds the JSON library's document without its lexer, which copies every byte twice. It never reports an error:
/// for a text that it declines, the library decides and explains. `Json` is the library's value type.
template <typename Json>
class JsonFastParser {
  public:
    /// With `is_metered`, it also declines once the request has exceeded its memory budget.
    [[nodiscard]] static bool parse(std::string_view text, int depth_max, bool is_metered, Json& out) {
        JsonFastParser parser;
        parser.is_metered_ = is_metered;
        parser.rest_ = text;
        if (!parser.read_value(depth_max, out)) return false;
        parser.skip_whitespace();
        return parser.rest_.empty();
    }

  private:
    void skip_whitespace() {
        while (take(" ") || take("\n") || take("\r") || take("\t")) {
        }
    }

    bool take(std::string_view token) {
        if (!rest_.starts_with(token.front()) || !rest_.starts_with(token)) return false;
        rest_.remove_prefix(token.size());
        return true;
    }

    bool take_token(std::string_view token) {
        skip_whitespace();
        return take(token);
    }

    bool take_digits() {
        const size_t before = rest_.size();
        while (!rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9')
            rest_.remove_prefix(1);
        return rest_.size() < before;
    }

    bool read_value(int depth_left, Json& out) {
        if (is_metered_ && !has_request_memory()) return false;
        if (take_token("\"")) return read_string((out = std::string()).template get_ref<std::string&>());
        if (take("{")) return depth_left > 0 && read_object(depth_left - 1, out);
        if (take("[")) return depth_left > 0 && read_array(depth_left - 1, out);
        if (take("true"))
            out = true;
        else if (take("false"))
            out = false;
        else if (take("null"))
            out = nullptr;
        else
            return read_number(out);
        return true;
    }

    bool read_object(int depth_left, Json& out) {
        out = Json::object();
        if (take_token("}")) return true;
        do {
            std::string key;
            if (!take_token("\"") || !read_string(key) || !take_token(":")) return false;
            if (!read_value(depth_left, out[std::move(key)])) return false;
        } while (take_token(","));
        return take("}");
    }

    bool read_array(int depth_left, Json& out) {
        out = Json::array();
        if (take_token("]")) return true;
        do {
            if (!read_value(depth_left, out.emplace_back())) return false;
        } while (take_token(","));
        return take("]");
    }

    /// After the opening quote.
    bool read_string(std::string& out) {
        const char* const begin = rest_.data() - 1;
        while (true) {
            const size_t plain = json_plain_prefix(rest_);
            out.append(rest_.substr(0, plain));
            rest_.remove_prefix(plain);
            if (take("\"")) return true;
            if (take("\\\""))
                out += '"';
            else if (take("\\\\"))
                out += '\\';
            else
                return delegate_string(begin, out);
        }
    }

    /// The library validates UTF-8 and decodes the other escapes.
    bool delegate_string(const char* begin, std::string& out) {
        while (!take("\"")) {
            take("\\");
            if (rest_.empty()) return false;
            rest_.remove_prefix(1);
        }
        Json value = Json::parse(std::string_view(begin, rest_.data()), nullptr, false);
        if (value.is_string()) out = std::move(value.template get_ref<std::string&>());
        return value.is_string();
    }

    bool read_number(Json& out) {
        const char* const begin = rest_.data();
        const auto convert = [&](auto number) {
            if (std::from_chars(begin, rest_.data(), number).ec != std::errc()) return false;
            out = number;
            return true;
        };
        const bool is_negative = take("-");
        if (!take("0") && !take_digits()) return false;
        const char* const integer_end = rest_.data();
        if (take(".") && !take_digits()) return false;
        if (take("e") || take("E")) {
            if (!take("+")) take("-");
            if (!take_digits()) return false;
        }
        if (rest_.data() != integer_end) return convert(0.0);
        return is_negative ? convert(int64_t{0}) : convert(uint64_t{0});
    }

    std::string_view rest_;
    bool is_metered_ = false;
};

}  // namespace belfry
