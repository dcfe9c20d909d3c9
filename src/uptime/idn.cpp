#include "uptime/idn.h"

#include "base/utf8.h"

#include <algorithm>
#include <set>
#include <vector>

namespace belfry::uptime {
namespace {

// The parameters of RFC 3492, section 5.
constexpr int64_t PUNY_BASE = 36, PUNY_T_MIN = 1, PUNY_T_MAX = 26, PUNY_SKEW = 38, PUNY_DAMP = 700, PUNY_BIAS = 72,
                  PUNY_FIRST = 128;

int64_t lowercase_point(int64_t point) {
    if (point >= 0x400 && point <= 0x40f) return point + 0x50;
    const bool is_capital = (point >= 'A' && point <= 'Z') || (point >= 0xc0 && point <= 0xde && point != 0xd7) ||
                            (point >= 0x391 && point <= 0x3ab) || (point >= 0x410 && point <= 0x42f);
    return is_capital ? point + 0x20 : point;
}

/// Section 3.3.
void append_variable_integer(std::string& out, int64_t value, int64_t bias) {
    constexpr const char* DIGITS = "abcdefghijklmnopqrstuvwxyz0123456789";
    for (int64_t position = PUNY_BASE;; position += PUNY_BASE) {
        const int64_t threshold = std::clamp(position - bias, PUNY_T_MIN, PUNY_T_MAX);
        if (value < threshold) break;
        out += DIGITS[threshold + (value - threshold) % (PUNY_BASE - threshold)];
        value = (value - threshold) / (PUNY_BASE - threshold);
    }
    out += DIGITS[value];
}

/// Section 3.4.
int64_t adapted_bias(int64_t damped_delta, int64_t encoded_count) {
    int64_t rest = damped_delta + damped_delta / encoded_count;
    int64_t bias = 0;
    for (; rest > (PUNY_BASE - PUNY_T_MIN) * PUNY_T_MAX / 2; bias += PUNY_BASE)
        rest /= PUNY_BASE - PUNY_T_MIN;
    return bias + (PUNY_BASE - PUNY_T_MIN + 1) * rest / (rest + PUNY_SKEW);
}

std::string ascii_label(std::string_view label) {
    std::vector<int64_t> points;
    std::set<int64_t> extended;
    std::string out;
    for (std::string_view rest = label; utf8_length(rest) > 0; rest.remove_prefix(utf8_length(rest))) {
        points.push_back(lowercase_point(utf8_code_point(rest.substr(0, utf8_length(rest)))));
        if (points.back() < PUNY_FIRST)
            out += static_cast<char>(points.back());
        else
            extended.insert(points.back());
    }
    if (extended.empty()) return std::string(label);
    auto encoded_count = static_cast<int64_t>(out.size());
    if (!out.empty()) out += '-';
    int64_t next = PUNY_FIRST, delta = 0, bias = PUNY_BIAS, damping = PUNY_DAMP;
    for (const int64_t inserted : extended) {
        delta += (inserted - next) * (encoded_count + 1);
        for (const int64_t point : points) {
            if (point < inserted) ++delta;
            if (point != inserted) continue;
            append_variable_integer(out, delta, bias);
            bias = adapted_bias(delta / damping, ++encoded_count);
            damping = 2;
            delta = 0;
        }
        ++delta;
        next = inserted + 1;
    }
    return "xn--" + out;
}

}  // namespace

std::string ascii_host(std::string_view host) {
    std::string out;
    for (size_t dot = host.find('.'); dot != std::string_view::npos; dot = host.find('.')) {
        out.append(ascii_label(host.substr(0, dot))).append(".");
        host.remove_prefix(dot + 1);
    }
    return out + ascii_label(host);
}

}  // namespace belfry::uptime
