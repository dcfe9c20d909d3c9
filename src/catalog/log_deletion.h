#pragma once

#include "base/json.h"
#include "catalog/document.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>

namespace belfry::catalog {

/// The record of a deletion of log lines. It is listed for users, and tells error tracking which examples to clear.
struct LogDeletionRecord {
    static constexpr const char* KIND = "log_deletion";

    std::string query;  // without the text of its line filters
    int64_t from_ns = 0;
    int64_t to_ns = 0;                              // inclusive
    std::optional<std::set<std::string>> services;  // of the selected streams; none: any

    [[nodiscard]] std::string to_json() const {
        JsonWriter json;
        json.begin_object().field("query", query).field("from_ns", from_ns).field("to_ns", to_ns);
        if (services) {
            json.key("services").begin_array();
            for (const std::string& name : *services)
                json.string(name);
            json.end_array();
        }
        return json.end_object().take();
    }

    [[nodiscard]] static Result<LogDeletionRecord> from_document(const Document& document) {
        const JsonView json = TRY(JsonView::parse(document.json));
        LogDeletionRecord out{json.string_or("query", ""), json.int_or("from_ns", 0), json.int_or("to_ns", 0)};
        if (json.has("services")) out.services.emplace();
        const JsonView names = json.get("services");
        for (size_t i = 0; i < names.size(); ++i)
            out.services->insert(names.at(i).as_string().value_or(""));
        return out;
    }
};

}  // namespace belfry::catalog
