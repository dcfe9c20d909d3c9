#pragma once

#include <cstddef>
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

    /// `add` and `route_of` in one pass.
    void add_and_append_route(std::string_view path, std::string& out);

    /// One route per line. `add_lines` restores or merges a set from it.
    [[nodiscard]] std::string lines() const;
    void add_lines(std::string_view text);
    [[nodiscard]] size_t memory_bytes() const;

  private:
    struct Node {
        std::map<std::string, Node, std::less<>> children;
        bool variable = false;  // its only child is `*`
        bool ends_route = false;
    };
    Node& child_of(Node& parent, std::string_view segment, bool is_first);
    void merge(Node& into, const Node& from);
    static void write(const Node& node, const std::string& prefix, std::string& out);

    Node root_;
    size_t node_count_ = 0;  // ever created
};

}  // namespace belfry::model
