#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace belfry::model {

/// A request path without its query, and with `*` for each segment that looks like an ID: `/users/42?x=1` is `/users/*`.
/// Segments past the eighth become one `**`.
[[nodiscard]] std::string route_template(std::string_view path);
[[nodiscard]] bool matches_route(std::string_view path, std::string_view route);

/// Learns which segments of request paths are variable: those with many values after the same prefix, such as user names.
/// Its memory is bounded: when it is full, further values count as variable too.
class RouteSet {
  public:
    void add(std::string_view path);
    /// The template of the path, with `*` for the variable segments.
    [[nodiscard]] std::string route_of(std::string_view path) const;

    /// `add` and `route_of` in one pass, for live traffic. A value that this method has seen often and long enough is
    /// established: it keeps its routes when its segment becomes variable. `lines` does not preserve that.
    void add_and_append_route(std::string_view path, int64_t now_ms, std::string& out);

    /// One route per line. `add_lines` restores or merges a set from it.
    [[nodiscard]] std::string lines() const;
    void add_lines(std::string_view text);
    [[nodiscard]] size_t memory_bytes() const;

  private:
    struct Node {
        std::map<std::string, Node, std::less<>> children;
        int64_t created_ms = 0;
        uint64_t requests = 0;
        bool variable = false;     // its children are `*` and the established values
        bool is_wildcard = false;  // it is the `*` of a variable parent
        bool precedes_resource = false;
        bool ends_route = false;
    };
    Node& child_of(Node& parent, std::string_view segment);
    Node& make_variable(Node& parent);
    void merge(Node& into, const Node& from);
    static void write(const Node& node, const std::string& prefix, std::string& out);

    Node root_;
    size_t node_count_ = 0;  // ever created
    int64_t now_ms_ = 0;     // of the latest request
};

}  // namespace belfry::model
