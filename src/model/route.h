#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::model {

/// A request path without its query, and with `*` for each segment that looks like an ID: `/users/42?x=1` is `/users/*`.
/// Segments past the eighth become one `**`.
[[nodiscard]] std::string route_template(std::string_view path);
[[nodiscard]] bool matches_route(std::string_view path, std::string_view route);
/// In the pattern, `*`, `{name}` and `:name` match one segment, and a final `**` matches the rest.
[[nodiscard]] bool matches_pattern(std::string_view path, std::string_view pattern);
/// Whether the text looks like a name that a developer chose, as opposed to an ID or a random token.
[[nodiscard]] bool is_word_like(std::string_view text);

/// Learns which segments of request paths are variable: those with many values after the same prefix, such as user names.
/// Its memory is bounded: when it is full, further values count as variable too.
class RouteSet {
  public:
    /// Which segments a route shows. A segment is frequent after ten requests that span at least ten seconds, within an hour.
    /// With `frequent`, one that follows a resource name needs 100 requests that span ten minutes.
    enum class Literals : uint8_t { all, frequent };

    RouteSet() = default;
    explicit RouteSet(Literals literals) : literals_(literals) {}

    void add(std::string_view path);
    /// The template of the path, with `*` for the variable segments.
    [[nodiscard]] std::string route_of(std::string_view path) const;

    /// `add` and `route_of` in one pass, for live traffic. A value that this method has seen often and long enough is
    /// established: it keeps its routes when its segment becomes variable, and a frequent value gets them back.
    /// `lines` does not preserve that.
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
        int64_t varied_ms = 0;   // when it last had too many new values
        int64_t counted_ms = 0;  // the start of the hour of `new_values`
        size_t new_values = 0;
        bool is_frequent = false;
        bool variable = false;     // its children are `*` and the established values
        bool is_wildcard = false;  // it is the `*` of a variable parent
        bool precedes_resource = false;
        bool ends_route = false;
    };
    struct Candidate {
        uint64_t hash = 0;
        int64_t first_ms = 0;
        uint64_t requests = 0;
    };
    Node& child_of(Node& parent, std::string_view segment);
    Node& add_child(Node& parent, std::string_view segment);
    Node& observe(Node& parent, std::string_view segment, size_t depth, bool follows_id);
    const Candidate& count(std::string_view segment, size_t depth, uint64_t requests_min);
    [[nodiscard]] size_t values_max(const Node& parent) const;
    Node& make_variable(Node& parent);
    void merge(Node& into, const Node& from);
    static void write(const Node& node, const std::string& prefix, std::string& out);

    Literals literals_ = Literals::all;
    std::vector<Candidate> candidates_;  // a set-associative table of the segments that are not yet frequent
    Node root_;
    size_t node_count_ = 0;  // ever created
    int64_t now_ms_ = 0;     // of the latest request
};

}  // namespace belfry::model
