#include "base/url_secrets.h"

#include "base/hide_passwords.h"

#include <algorithm>
#include <vector>

namespace belfry {
namespace {

constexpr std::string_view URL_MASK = "***";
constexpr std::string_view MASKED_PATH = "/***";
constexpr std::string_view SCHEME_SEPARATOR = "://";
constexpr std::string_view URL_DELIMITERS = " \t\r\n\"<>`";
constexpr size_t QUOTED_SECRET_BYTES_MIN = 8;  // a shorter value occurs in a text by chance
constexpr size_t PADDED_TOKEN_BYTES_MIN = 16;

/// Together they are the whole URL.
struct UrlSections {
    std::string_view origin;  // the scheme and the authority
    std::string_view path;
    std::string_view query;  // with its `?`
};

UrlSections url_sections(std::string_view url) {
    const size_t query = std::min(url.find('?'), url.size());
    const size_t scheme = url.substr(0, query).find(SCHEME_SEPARATOR);
    const size_t path = std::min(url.find('/', scheme == url.npos ? 0 : scheme + SCHEME_SEPARATOR.size()), query);
    return {url.substr(0, path), url.substr(path, query - path), url.substr(query)};
}

struct QueryParameter {
    char separator;
    std::string_view name;  // with its `=`; empty for a bare token
    std::string_view value;
};

std::vector<QueryParameter> query_parameters(std::string_view query) {
    std::vector<QueryParameter> out;
    while (!query.empty()) {
        const std::string_view pair = query.substr(1, std::min(query.find('&', 1), query.size()) - 1);
        const size_t equals = pair.find('=');
        // The `=` can be the padding of a bare token in base64.
        const bool is_bare = equals == pair.npos ||
                             (equals >= PADDED_TOKEN_BYTES_MIN && pair.find_first_not_of('=', equals) == pair.npos);
        const size_t value = is_bare ? 0 : equals + 1;
        out.push_back({query.front(), pair.substr(0, value), pair.substr(value)});
        query.remove_prefix(pair.size() + 1);
    }
    return out;
}

std::string masked_query(std::string_view query) {
    std::string out;
    for (const auto& [separator, name, value] : query_parameters(query))
        out.append(1, separator).append(name).append(value.empty() ? "" : URL_MASK);
    return out;
}

/// Masks the query that begins at `text[begin]`, and returns where it ends afterward.
size_t mask_query_in_text(std::string& text, size_t begin) {
    size_t end = std::min(text.find_first_of(URL_DELIMITERS, begin), text.size());
    end = text.find_last_not_of(".,:;')]}\\", end - 1) + 1;  // the sentence's punctuation
    const std::string masked = masked_query(std::string_view(text).substr(begin, end - begin));
    text.replace(begin, end - begin, masked);
    return begin + masked.size();
}

void mask_occurrences(std::string& text, std::string_view secret) {
    if (secret.size() < QUOTED_SECRET_BYTES_MIN) return;
    for (size_t at = text.find(secret); at != text.npos; at = text.find(secret, at + URL_MASK.size()))
        text.replace(at, secret.size(), URL_MASK);
}

}  // namespace

std::string masked_url(std::string_view url, UrlSecrets secrets) {
    const bool has_scheme = url_sections(url).origin.find(SCHEME_SEPARATOR) != url.npos;
    const std::string shown =
        has_scheme ? hide_url_passwords(url)
                   : hide_url_passwords(std::string(SCHEME_SEPARATOR).append(url)).substr(SCHEME_SEPARATOR.size());
    const auto [origin, path, query] = url_sections(shown);
    if (secrets == UrlSecrets::path_and_query && (path.size() > 1 || !query.empty()))
        return std::string(origin).append(MASKED_PATH);
    return std::string(origin).append(path).append(masked_query(query));
}

std::string hide_url_secrets(std::string_view text) {
    std::string out = hide_url_passwords(text);
    for (size_t at = out.find(SCHEME_SEPARATOR); at != out.npos; at = out.find(SCHEME_SEPARATOR, at)) {
        const size_t end = std::min(out.find_first_of(URL_DELIMITERS, at), out.size());
        const size_t query = std::string_view(out).substr(0, end).find('?', at);
        at = query == out.npos ? end : mask_query_in_text(out, query);
    }
    return out;
}

std::string hide_quoted_secrets(std::string text, std::string_view url, UrlSecrets secrets) {
    const UrlSections sections = url_sections(url);
    const std::vector<QueryParameter> parameters = query_parameters(sections.query);
    if (!parameters.empty()) {
        // An excerpt can end within a value.
        const QueryParameter& first = parameters.front();
        const std::string start = std::string("?").append(first.name).append(first.value.substr(0, 1));
        for (size_t at = text.find(start); at != text.npos; at = text.find(start, at))
            at = mask_query_in_text(text, at);
    }
    for (const QueryParameter& parameter : parameters)
        mask_occurrences(text, parameter.value);
    if (secrets == UrlSecrets::path_and_query && !sections.path.empty())
        mask_occurrences(text, sections.path.substr(1));
    return text;
}

bool is_masked_url(std::string_view url, UrlSecrets secrets) {
    const UrlSections sections = url_sections(url);
    if (secrets == UrlSecrets::path_and_query) return sections.path.starts_with(MASKED_PATH);
    const std::vector<QueryParameter> parameters = query_parameters(sections.query);
    return std::ranges::count(parameters, URL_MASK, &QueryParameter::value) > 0;
}

std::optional<std::string> restored_url(std::string_view edited, std::string_view stored, UrlSecrets secrets) {
    if (!is_masked_url(edited, secrets)) return std::string(edited);
    if (edited == masked_url(stored, secrets)) return std::string(stored);
    const UrlSections given = url_sections(edited);
    const UrlSections before = url_sections(stored);
    if (secrets == UrlSecrets::path_and_query || given.origin != before.origin) return std::nullopt;
    std::vector<QueryParameter> unused = query_parameters(before.query);
    std::string out = std::string(given.origin).append(given.path);
    for (QueryParameter parameter : query_parameters(given.query)) {
        const auto kept = std::ranges::find(unused, parameter.name, &QueryParameter::name);
        if (parameter.value == URL_MASK) {
            if (kept == unused.end()) return std::nullopt;
            parameter.value = kept->value;
        }
        if (kept != unused.end()) unused.erase(kept);  // a name can repeat
        out.append(1, parameter.separator).append(parameter.name).append(parameter.value);
    }
    return out;
}

}  // namespace belfry
