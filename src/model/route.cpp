#include "model/route.h"

#include <algorithm>
#include <array>

namespace belfry::model {
namespace {

constexpr size_t SEGMENTS_MAX = 8;
constexpr size_t SEGMENT_BYTES_MAX = 64;
constexpr size_t NODES_MAX = 2000;
// The first segment, or the one after an API prefix, names a resource, of which an API can have many.
constexpr size_t RESOURCE_VALUES_MAX = 64;
constexpr size_t SEGMENT_VALUES_MAX = 24;
// A scanner's paths are not repeated, and a busy variable segment reaches its limit sooner than this.
constexpr uint64_t ESTABLISHED_REQUESTS_MIN = 10;
constexpr int64_t ESTABLISHED_AGE_MS_MIN = 10'000;
// In `lines`, the segment that was found to be variable, as opposed to one that looks like an ID.
constexpr std::string_view VARIABLE = "{}";

/// Numbers, UUIDs, hashes, tokens, dates, email addresses and encoded text, but not `v2`, `s3` or `oauth2`.
bool looks_like_id(std::string_view segment) {
    if (segment.size() > SEGMENT_BYTES_MAX) return true;
    size_t digits = 0;
    size_t capitals = 0;
    for (const char c : segment) {
        if (c >= 'a' && c <= 'z') continue;
        if (static_cast<unsigned char>(c) < ' ' || c == '@' || c == '%' || c == '=' || c == '[' || c == '{')
            return true;
        digits += c >= '0' && c <= '9';
        capitals += c >= 'A' && c <= 'Z';
    }
    const bool is_token = segment.size() >= 16 && capitals * 3 >= segment.size();
    const bool is_number =
        digits > 0 && (digits == segment.size() ||  // or with an extension: `7.json`
                       (segment[digits] == '.' && segment.find_first_not_of("0123456789") == digits));
    return is_token || is_number || digits >= 4 || (digits >= 3 && segment.size() >= 12);
}

/// `api`, a version such as `v2` or `v1beta1`, or a gRPC service such as `shop.CartService`.
bool is_api_prefix(std::string_view segment) {
    const bool is_version = segment.size() >= 2 && segment[0] == 'v' && segment[1] >= '0' && segment[1] <= '9';
    return segment == "api" || is_version || segment.find('.') != std::string_view::npos;
}

/// The non-empty segments of a path or URL.
class Segments {
  public:
    explicit Segments(std::string_view path) {
        path = {path.begin(), std::ranges::find_if(path, [](char c) { return c == '?' || c == '#'; })};
        if (const size_t scheme = path.starts_with('/') ? path.npos : path.find("://"); scheme != path.npos)
            path.remove_prefix(std::min(path.find('/', scheme + 3), path.size()));
        while (!path.empty() && count_ <= SEGMENTS_MAX) {
            const auto end = static_cast<size_t>(std::ranges::find(path, '/') - path.begin());
            // Without parameters, as in `cart;jsessionid=1`
            const auto length = static_cast<size_t>(std::ranges::find(path.substr(0, end), ';') - path.begin());
            if (length > 0) parts_[count_] = count_ == SEGMENTS_MAX ? "**" : path.substr(0, length);
            count_ += length > 0;
            path.remove_prefix(std::min(end + 1, path.size()));
        }
    }

    [[nodiscard]] std::string_view* begin() { return parts_.data(); }
    [[nodiscard]] std::string_view* end() { return parts_.data() + count_; }

    void append_to(std::string& out) const {
        if (count_ == 0) out += '/';
        for (size_t index = 0; index < count_; ++index)
            (out += '/') += parts_[index];
    }

  private:
    std::array<std::string_view, SEGMENTS_MAX + 1> parts_;
    size_t count_ = 0;
};

Segments template_segments(std::string_view path) {
    Segments segments(path);
    std::replace_if(segments.begin(), segments.end(), looks_like_id, "*");
    return segments;
}

std::string join_segments(const Segments& segments) {
    std::string out;
    segments.append_to(out);
    return out;
}

}  // namespace

std::string route_template(std::string_view path) {
    return join_segments(template_segments(path));
}

bool matches_route(std::string_view path, std::string_view route) {
    Segments actual(path);
    Segments wanted(route);
    return std::equal(
        actual.begin(), actual.end(), wanted.begin(), wanted.end(),
        [](std::string_view segment, std::string_view pattern) { return pattern == "*" || segment == pattern; });
}

RouteSet::Node& RouteSet::child_of(Node& parent, std::string_view segment) {
    if (parent.variable && parent.children.size() == 1) return parent.children.begin()->second;
    if (const auto found = parent.children.find(segment); found != parent.children.end()) return found->second;
    if (parent.variable) return parent.children["*"];
    const size_t values_max = &parent == &root_ || parent.precedes_resource ? RESOURCE_VALUES_MAX : SEGMENT_VALUES_MAX;
    if (segment == VARIABLE || parent.children.size() >= values_max || node_count_ >= NODES_MAX)
        return make_variable(parent);
    ++node_count_;
    Node& child = parent.children[std::string(segment)];
    child.created_ms = now_ms_;
    child.precedes_resource = is_api_prefix(segment);
    return child;
}

/// Merges the values that are not established into `*`, and returns that.
RouteSet::Node& RouteSet::make_variable(Node& parent) {
    parent.variable = true;
    Node& any = parent.children["*"];
    any.is_wildcard = true;
    for (auto at = parent.children.begin(); at != parent.children.end();) {
        const Node& value = at->second;
        const bool stays = value.is_wildcard || (value.requests >= ESTABLISHED_REQUESTS_MIN &&
                                                 now_ms_ - value.created_ms >= ESTABLISHED_AGE_MS_MIN);
        if (!stays) merge(any, value);
        at = stays ? std::next(at) : parent.children.erase(at);
    }
    return any;
}

void RouteSet::merge(Node& into, const Node& from) {
    into.ends_route |= from.ends_route;
    for (const auto& [name, child] : from.children)
        merge(child_of(into, child.is_wildcard ? VARIABLE : name), child);
}

void RouteSet::add(std::string_view path) {
    Node* node = &root_;
    for (const std::string_view segment : template_segments(path))
        node = &child_of(*node, segment);
    node->ends_route = true;
}

void RouteSet::add_and_append_route(std::string_view path, int64_t now_ms, std::string& out) {
    now_ms_ = now_ms;
    Segments segments = template_segments(path);
    Node* node = &root_;
    for (std::string_view& segment : segments) {
        node = &child_of(*node, segment);
        ++node->requests;
        if (node->is_wildcard) segment = "*";
    }
    node->ends_route = true;
    segments.append_to(out);
}

std::string RouteSet::route_of(std::string_view path) const {
    Segments segments = template_segments(path);
    const Node* node = &root_;
    for (std::string_view& segment : segments) {
        if (node->variable && !node->children.contains(segment)) segment = "*";
        const auto found = node->children.find(segment);
        if (found == node->children.end()) break;
        node = &found->second;
    }
    return join_segments(segments);
}

void RouteSet::write(const Node& node, const std::string& prefix, std::string& out) {
    if (node.ends_route) out += (prefix.empty() ? "/" : prefix) + "\n";
    for (const auto& [name, child] : node.children)
        write(child, prefix + "/" + (child.is_wildcard ? std::string(VARIABLE) : name), out);
}

std::string RouteSet::lines() const {
    std::string out;
    write(root_, "", out);
    return out;
}

void RouteSet::add_lines(std::string_view text) {
    for (size_t end = 0; (end = text.find('\n')) != std::string_view::npos; text.remove_prefix(end + 1)) {
        Node* node = &root_;
        for (const std::string_view segment : Segments(text.substr(0, end)))
            node = &child_of(*node, segment.substr(0, SEGMENT_BYTES_MAX));
        node->ends_route = true;
    }
}

size_t RouteSet::memory_bytes() const {
    return node_count_ * (sizeof(Node) + 2 * SEGMENT_BYTES_MAX);
}

}  // namespace belfry::model
