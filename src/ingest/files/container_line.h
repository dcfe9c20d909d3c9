#pragma once

#include <string>
#include <string_view>

namespace belfry::ingest::files {

/// A line as container runtimes write what a program says. Docker: `{"log":"text\n","stream":"stdout","time":"..."}`; Kubernetes
/// (CRI): `2026-12-23T22:13:01.123Z stdout F text`. Long lines are written in parts.
struct ContainerLine {
    std::string_view stream;  // "stdout", "stderr"; "": it is no such line
    std::string_view text;    // Docker's as it stands in JSON, with its `\n`
    bool is_part = false;     // the next line of the stream goes on with it

    [[nodiscard]] static ContainerLine read(std::string_view line);
};

/// Whether a container runtime wrote the file that starts with these bytes.
[[nodiscard]] bool looks_like_container_log(std::string_view head);

/// Several such lines as one, with the time of the first; "" when it is one line, or none of a container.
[[nodiscard]] std::string join_container_lines(std::string_view lines);

}  // namespace belfry::ingest::files
