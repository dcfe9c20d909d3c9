#include "model/route.h"

#include "base/hash.h"

#include <algorithm>
#include <array>
#include <span>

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
// A segment after a resource name is often a user's or a file's name, which one session must not make frequent.
constexpr uint64_t NESTED_REQUESTS_MIN = 100;
constexpr int64_t NESTED_AGE_MS_MIN = 600'000;
constexpr int64_t FREQUENCY_WINDOW_MS = 3'600'000;
constexpr size_t CANDIDATES = 512;
constexpr size_t CANDIDATE_WAYS = 4;
constexpr size_t FREQUENT_NODES_RESERVE = 500;  // beyond NODES_MAX, which a scan can exhaust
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

std::string_view without_origin_and_query(std::string_view path) {
    path = {path.begin(), std::ranges::find_if(path, [](char c) { return c == '?' || c == '#'; })};
    if (const size_t scheme = path.starts_with('/') ? path.npos : path.find("://"); scheme != path.npos)
        path.remove_prefix(std::min(path.find('/', scheme + 3), path.size()));
    return path;
}

/// The non-empty segments of a path or URL.
class Segments {
  public:
    explicit Segments(std::string_view path) {
        path = without_origin_and_query(path);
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

bool matches_pattern(std::string_view path, std::string_view pattern) {
    const auto take_segment = [](std::string_view& text) {
        text.remove_prefix(std::min(text.find_first_not_of('/'), text.size()));
        const std::string_view segment = text.substr(0, text.find('/'));
        text.remove_prefix(segment.size());
        return segment;
    };
    for (path = without_origin_and_query(path);;) {
        const std::string_view wanted = take_segment(pattern);
        const std::string_view actual = take_segment(path);
        if (wanted == "**") return true;
        if (wanted.empty() || actual.empty()) return wanted == actual;
        if (wanted != actual && wanted != "*" && wanted[0] != '{' && wanted[0] != ':') return false;
    }
}

bool is_word_like(std::string_view text) {
    constexpr size_t SWITCHES_FREE = 2;
    constexpr size_t BYTES_PER_SWITCH_MIN = 4;
    size_t switches = 0;  // to a capital or a digit, which random text has at every other character
    char previous = 'a';
    for (const char c : text) {
        const char kind = c >= 'A' && c <= 'Z' ? 'A' : c >= '0' && c <= '9' ? '0' : 'a';
        if (c <= ' ' || c > '~' || c == '\\' || c == '+') return false;
        switches += kind != 'a' && kind != previous;
        previous = kind;
    }
    return !text.empty() && !looks_like_id(text) &&
           (switches <= SWITCHES_FREE || switches * BYTES_PER_SWITCH_MIN <= text.size());
}

size_t RouteSet::values_max(const Node& parent) const {
    return &parent == &root_ || parent.precedes_resource ? RESOURCE_VALUES_MAX : SEGMENT_VALUES_MAX;
}

/// A new segment takes the place of the rarest one of its set, and wears it down first if it has been repeated.
const RouteSet::Candidate& RouteSet::count(std::string_view segment, size_t depth, uint64_t requests_min) {
    static constexpr Candidate UNCOUNTED{.requests = 1};
    candidates_.resize(CANDIDATES);
    const uint64_t hash = hash64(segment, depth);
    const auto set =
        std::span(candidates_).subspan(hash % (CANDIDATES / CANDIDATE_WAYS) * CANDIDATE_WAYS, CANDIDATE_WAYS);
    for (Candidate& candidate : set)
        if (std::abs(now_ms_ - candidate.first_ms) > FREQUENCY_WINDOW_MS) candidate = {};
    auto found = std::ranges::find(set, hash, &Candidate::hash);
    if (found == set.end()) {
        found = std::ranges::min_element(set, {}, &Candidate::requests);
        if (found->requests > 1) {
            --found->requests;
            return UNCOUNTED;
        }
        *found = {.hash = hash, .first_ms = now_ms_};
    }
    found->requests = std::min(found->requests + 1, 2 * requests_min);
    return *found;
}

/// `child_of` for a live request, which can make the segment frequent.
RouteSet::Node& RouteSet::observe(Node& parent, std::string_view segment, size_t depth, bool follows_id) {
    const auto known = parent.children.find(segment);
    if (known != parent.children.end() && known->second.is_frequent) return known->second;
    if (segment == "*" || !is_word_like(segment)) return child_of(parent, segment);
    const bool is_nested = literals_ == Literals::frequent && !follows_id && values_max(parent) != RESOURCE_VALUES_MAX;
    const uint64_t requests_min = is_nested ? NESTED_REQUESTS_MIN : ESTABLISHED_REQUESTS_MIN;
    const int64_t age_ms_min = is_nested ? NESTED_AGE_MS_MIN : ESTABLISHED_AGE_MS_MIN;
    const Candidate& candidate = count(segment, depth, requests_min);
    if (parent.variable && candidate.requests == 1) {
        if (now_ms_ - parent.counted_ms > FREQUENCY_WINDOW_MS) {
            parent.counted_ms = now_ms_;
            parent.new_values = 0;
        }
        if (++parent.new_values >= SEGMENT_VALUES_MAX) parent.varied_ms = now_ms_;
    }
    if (candidate.requests < requests_min || now_ms_ - candidate.first_ms < age_ms_min)
        return child_of(parent, segment);
    // Scans of the resource names never end. Elsewhere, a stream of new values means user names or the like.
    const bool recovers = values_max(parent) == RESOURCE_VALUES_MAX || now_ms_ - parent.varied_ms > FREQUENCY_WINDOW_MS;
    const bool has_room =
        parent.children.size() < values_max(parent) && node_count_ < NODES_MAX + FREQUENT_NODES_RESERVE;
    Node& child = known == parent.children.end() && has_room && (!parent.variable || recovers)
                      ? add_child(parent, segment)
                      : child_of(parent, segment);
    child.is_frequent = !child.is_wildcard;
    return child;
}

RouteSet::Node& RouteSet::child_of(Node& parent, std::string_view segment) {
    if (parent.variable && parent.children.size() == 1) return parent.children.begin()->second;
    if (const auto found = parent.children.find(segment); found != parent.children.end()) return found->second;
    if (parent.variable) return parent.children["*"];
    if (segment == VARIABLE || parent.children.size() >= values_max(parent) || node_count_ >= NODES_MAX)
        return make_variable(parent);
    return add_child(parent, segment);
}

RouteSet::Node& RouteSet::add_child(Node& parent, std::string_view segment) {
    ++node_count_;
    Node& child = parent.children[std::string(segment)];
    child.created_ms = now_ms_;
    child.precedes_resource = is_api_prefix(segment);
    return child;
}

/// Merges the values that are not established into `*`, and returns that.
RouteSet::Node& RouteSet::make_variable(Node& parent) {
    parent.variable = true;
    parent.varied_ms = now_ms_;
    Node& any = parent.children["*"];
    any.is_wildcard = true;
    for (auto at = parent.children.begin(); at != parent.children.end();) {
        const Node& value = at->second;
        const bool stays =
            value.is_wildcard || value.is_frequent ||
            (value.requests >= ESTABLISHED_REQUESTS_MIN && now_ms_ - value.created_ms >= ESTABLISHED_AGE_MS_MIN);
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
    bool follows_id = false;
    for (std::string_view& segment : segments) {
        node = &observe(*node, segment, static_cast<size_t>(&segment - segments.begin()), follows_id);
        follows_id = segment == "*" || node->is_wildcard;
        ++node->requests;
        if (node->is_wildcard || (literals_ == Literals::frequent && !node->is_frequent && segment != "**"))
            segment = "*";
    }
    node->ends_route = true;
    segments.append_to(out);
}

std::string RouteSet::route_of(std::string_view path) const {
    Segments segments = template_segments(path);
    const Node* node = &root_;
    for (std::string_view& segment : segments) {
        if (node != nullptr) {
            if (node->variable && !node->children.contains(segment)) segment = "*";
            const auto found = node->children.find(segment);
            node = found == node->children.end() ? nullptr : &found->second;
        }
        if (literals_ == Literals::frequent && (node == nullptr || !node->is_frequent) && segment != "**")
            segment = "*";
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
    return node_count_ * (sizeof(Node) + 2 * SEGMENT_BYTES_MAX) + candidates_.size() * sizeof(Candidate);
}

}  // namespace belfry::model
