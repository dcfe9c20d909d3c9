#pragma once

#include "base/result.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pxtrace {

/// In the text of a bpftrace program, counted from 1.
struct Position {
    int line = 1;
    int column = 1;
};

[[nodiscard]] inline Error error_at(Position position, std::string_view message) {
    return make_error(Code::invalid, "bpftrace program, line {}, column {}: {}", position.line, position.column,
                      message);
}

template <typename T>
[[nodiscard]] Result<T> located(Position position, Result<T> result) {
    if (result.ok()) return result;
    return error_at(position, result.error().message);
}

/// An expression or a statement.
struct Node {
    enum class Kind : uint8_t {
        integer,      // `number`
        string,       // `text`
        name,         // a builtin or a constant
        variable,     // $text
        map,          // @text[children]
        call,         // text(children)
        unary,        // `text` is the operator
        binary,       // `text` is the operator
        conditional,  // children[0] ? children[1] : children[2]
        cast,         // to the type `text` with `number` asterisks
        member,       // children[0].text or children[0]->text
        index,        // children[0][children[1]]
        assignment,   // children[0] = children[1]
        branch,       // if (children[0]) children[1] else children[2]
        block,
        exit,  // return
    };

    Kind kind = Kind::block;
    Position position;
    std::string text;
    uint64_t number = 0;
    std::vector<Node> children;
    size_t height = 1;
};

enum class ProbeKind : uint8_t { begin, end, tracepoint, raw_tracepoint, kprobe, kretprobe, uprobe, uretprobe };

struct AttachPoint {
    ProbeKind kind = ProbeKind::begin;
    Position position;
    std::string provider;  // "tracepoint"
    std::string target;    // the category of a tracepoint, or the file of a uprobe
    std::string name;      // of the event or function

    [[nodiscard]] std::string text() const { return provider + (target.empty() ? "" : ":") + target + ":" + name; }
    [[nodiscard]] bool is_user() const { return kind == ProbeKind::uprobe || kind == ProbeKind::uretprobe; }
    [[nodiscard]] bool is_return() const { return kind == ProbeKind::kretprobe || kind == ProbeKind::uretprobe; }
};

struct Probe {
    std::vector<AttachPoint> points;
    std::optional<Node> predicate;
    Node body;
};

}  // namespace belfry::pxtrace
