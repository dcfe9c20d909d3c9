#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::events {

enum class StackSyntax : uint8_t { none, python, node, java, go, ruby };

struct StackFrame {
    std::string_view function;
    std::string_view file;
    bool is_library = false;
};

/// Its views point into the parsed text.
struct StackTrace {
    StackSyntax syntax = StackSyntax::none;
    std::string_view type;           // empty if the text names none
    std::string_view message;        // its first line
    std::vector<StackFrame> frames;  // innermost first
    bool is_cause = false;           // it describes the root cause instead of the wrapper
    bool is_report_site = false;     // the frames show where a Go error was reported, not where it occurred
};

/// Finds a stack trace of Python, Node.js, Java, Go or Ruby, which may follow a log message. Without one, there are no
/// frames. .NET and OpenTelemetry's PHP SDK use Java's syntax.
[[nodiscard]] StackTrace parse_stack_trace(std::string_view text);

/// "price (shop)": without line numbers, directories and generated names, which change with a deployment.
[[nodiscard]] std::string normalize_frame(const StackFrame& frame);
/// Replaces numbers, IDs and quoted values with "#".
[[nodiscard]] std::string normalize_message(std::string_view message);

}  // namespace belfry::events
