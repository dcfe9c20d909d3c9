#include "model/route.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace belfry::model {
namespace {

constexpr size_t SEGMENTS_MAX = 8;
constexpr size_t SEGMENT_BYTES_MAX = 64;
constexpr size_t NODES_MAX = 2000;
// The first segment names a resource, of which an API can have many.
constexpr size_t FIRST_SEGMENT_VALUES_MAX = 64;
constexpr size_t SEGMENT_VALUES_MAX = 24;
// In `lines`, the segment that was found to be variable, as opposed to one that looks like an ID.
constexpr std::string_view VARIABLE = "{}";

/// Numbers, UUIDs, hashes, tokens, dates, email addresses and encoded text, but not `v2`, `s3` or `oauth2`.
bool looks_like_id(std::string_view segment) {
    const auto digits =
        static_cast<size_t>(std::count_if(segment.begin(), segment.end(), [](char c) { return c >= '0' && c <= '9'; }));
    const bool is_binary =
        std::any_of(segment.begin(), segment.end(), [](char c) { return static_cast<unsigned char>(c) < ' '; });
    const auto capitals = std::count_if(segment.begin(), segment.end(), [](char c) { return c >= 'A' && c <= 'Z'; });
    const bool is_token = segment.size() >= 16 && static_cast<size_t>(capitals) * 3 >= segment.size();
    return is_token || (digits > 0 && digits == segment.size()) || digits >= 4 ||
           (digits >= 3 && segment.size() >= 12) || segment.size() > SEGMENT_BYTES_MAX ||
           segment.find_first_of("@%=[{") != std::string_view::npos || is_binary;
}

std::vector<std::string_view> raw_segments(std::string_view path) {
    path = path.substr(0, path.find_first_of("?#"));
    if (const size_t scheme = path.find("://"); scheme != std::string_view::npos && !path.starts_with('/'))
        path.remove_prefix(std::min(path.find('/', scheme + 3), path.size()));
    std::vector<std::string_view> segments;
    while (!path.empty() && segments.size() <= SEGMENTS_MAX) {
        const size_t end = std::min(path.find('/'), path.size());
        if (end > 0) segments.push_back(segments.size() == SEGMENTS_MAX ? "**" : path.substr(0, end));
        path.remove_prefix(std::min(end + 1, path.size()));
    }
    return segments;
}

std::vector<std::string_view> template_segments(std::string_view path) {
    std::vector<std::string_view> segments = raw_segments(path);
    std::replace_if(segments.begin(), segments.end(), looks_like_id, "*");
    return segments;
}

std::string join_segments(const std::vector<std::string_view>& segments) {
    std::string out;
    for (const std::string_view segment : segments)
        out.append("/").append(segment);
    return out.empty() ? "/" : out;
}

}  // namespace

std::string route_template(std::string_view path) {
    return join_segments(template_segments(path));
}

bool matches_route(std::string_view path, std::string_view route) {
    const auto actual = raw_segments(path);
    const auto wanted = raw_segments(route);
    return std::equal(
        actual.begin(), actual.end(), wanted.begin(), wanted.end(),
        [](std::string_view segment, std::string_view pattern) { return pattern == "*" || segment == pattern; });
}

RouteSet::Node& RouteSet::child_of(Node& parent, std::string_view segment, bool is_first) {
    if (parent.variable) return parent.children.begin()->second;
    if (const auto found = parent.children.find(segment); found != parent.children.end()) return found->second;
    const bool has_too_many = parent.children.size() >= (is_first ? FIRST_SEGMENT_VALUES_MAX : SEGMENT_VALUES_MAX);
    if (segment != VARIABLE && !has_too_many && node_count_ < NODES_MAX) {
        ++node_count_;
        return parent.children[std::string(segment)];
    }
    const auto values = std::exchange(parent.children, {});
    parent.variable = true;
    Node& any = parent.children["*"];
    for (const auto& [name, value] : values)
        merge(any, value);
    return any;
}

void RouteSet::merge(Node& into, const Node& from) {
    into.ends_route |= from.ends_route;
    for (const auto& [name, child] : from.children)
        merge(child_of(into, from.variable ? VARIABLE : name, false), child);
}

void RouteSet::add(std::string_view path) {
    Node* node = &root_;
    for (const std::string_view segment : template_segments(path))
        node = &child_of(*node, segment, node == &root_);
    node->ends_route = true;
}

std::string RouteSet::route_of(std::string_view path) const {
    std::vector<std::string_view> segments = template_segments(path);
    const Node* node = &root_;
    for (std::string_view& segment : segments) {
        if (node->variable) segment = "*";
        const auto found = node->children.find(segment);
        if (found == node->children.end()) break;
        node = &found->second;
    }
    return join_segments(segments);
}

void RouteSet::write(const Node& node, const std::string& prefix, std::string& out) {
    if (node.ends_route) out += (prefix.empty() ? "/" : prefix) + "\n";
    for (const auto& [name, child] : node.children)
        write(child, prefix + "/" + (node.variable ? std::string(VARIABLE) : name), out);
}

std::string RouteSet::lines() const {
    std::string out;
    write(root_, "", out);
    return out;
}

void RouteSet::add_lines(std::string_view text) {
    for (size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1)) {
        Node* node = &root_;
        for (const std::string_view segment : raw_segments(text.substr(0, end)))
            node = &child_of(*node, segment.substr(0, SEGMENT_BYTES_MAX), node == &root_);
        node->ends_route = true;
    }
}

size_t RouteSet::memory_bytes() const {
    return node_count_ * (sizeof(Node) + 2 * SEGMENT_BYTES_MAX);
}

}  // namespace belfry::model
