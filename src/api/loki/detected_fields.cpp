#include "api/loki/handlers.h"
#include "api/loki/log_params.h"
#include "api/query_context.h"
#include "base/json.h"
#include "base/number.h"
#include "query/logql/json_keys.h"
#include "query/logql/names.h"
#include "query/logql/parser.h"
#include "query/logql/pipeline.h"
#include "query/logql/search.h"
#include "query/logql/units.h"

#include <map>
#include <set>

namespace belfry::loki {
namespace {

constexpr uint64_t LINES_DEFAULT = 1'000;
constexpr uint64_t FIELDS_DEFAULT = 1'000;

/// A field that the newest lines have.
struct Field {
    std::set<std::string> values;
    std::set<std::string_view> parsers;  // none: it is metadata
    std::vector<std::string> json_path;  // keys that lead to it
    std::string_view type;               // of the first value
    uint64_t lines = 0;
};
using Fields = std::map<std::string, Field>;

std::string_view type_of(std::string_view value) {
    if (parse_int(value)) return "int";
    if (parse_double(value)) return "float";
    if (value == "true" || value == "false") return "boolean";
    const bool begins_as_number = !value.empty() && value[0] >= '0' && value[0] <= '9';
    if (begins_as_number && logql::parse_logged_duration(value)) return "duration";
    return begins_as_number && logql::parse_logged_bytes(value) ? "bytes" : "string";
}

/// Reads lines as JSON, else as logfmt, whatever their query does with them.
class FieldFinder {
  public:
    [[nodiscard]] static Result<FieldFinder> make() {
        static const logql::Query JSON = *logql::parse("{} | json");
        static const logql::Query LOGFMT = *logql::parse("{} | logfmt --strict");
        FieldFinder out;
        out.json_ = TRY(logql::Pipeline::make(JSON.lines()->stages));
        out.logfmt_ = TRY(logql::Pipeline::make(LOGFMT.lines()->stages));
        return out;
    }

    /// Returns about how many bytes it keeps of the line.
    uint64_t add(const logql::Entry& entry) {
        std::vector<logql::Entry::Label> own, labels;
        entry.labels(own);
        std::vector<model::Label> metadata;
        for (const logql::Entry::Label& label : own)
            if (label.from == logql::Entry::From::metadata) metadata.push_back({label.name, label.value});
        const query::LogLine line{entry.stream(), entry.time_ns(), entry.text(), metadata};
        const bool is_json = entry.text().starts_with('{');
        logql::Entry read;
        read.begin(line);
        const std::string_view parser = is_json ? "json" : "logfmt";
        if (!(is_json ? json_ : logfmt_).run(read) || !read.error().empty()) read.begin(line);
        read.labels(labels);
        for (const logql::Entry::Label& label : labels) {
            if (label.from == logql::Entry::From::stream) continue;
            Field& field = count(label);
            if (label.from == logql::Entry::From::parsed) field.parsers.insert(parser);
        }
        // What only the query's own stages read, such as a pattern; not what they say of errors.
        for (const logql::Entry::Label& label : own)
            if (label.from == logql::Entry::From::parsed && !label.name.starts_with("__") && !read.find(label.name))
                count(label);
        if (is_json) add_paths(entry.text());
        return std::exchange(new_bytes_, 0);
    }
    [[nodiscard]] const Fields& fields() const { return fields_; }

  private:
    void add_paths(std::string_view json) {
        logql::each_json_label(json, [&](const std::string& label, std::span<const std::string> keys) {
            auto field = fields_.find(label);
            if (field == fields_.end() || field->second.parsers.count("json") == 0)
                field = fields_.find(std::string(label).append(logql::EXTRACTED));
            if (field != fields_.end() && field->second.json_path.empty())
                field->second.json_path.assign(keys.begin(), keys.end());
        });
    }
    Field& count(const logql::Entry::Label& label) {
        Field& field = fields_[std::string(label.name)];
        if (field.type.empty()) field.type = type_of(label.value);
        constexpr uint64_t NODE_BYTES = 80;
        if (field.lines == 0) new_bytes_ += label.name.size() + sizeof(Field) + NODE_BYTES;
        if (field.values.emplace(label.value).second) new_bytes_ += label.value.size() + NODE_BYTES;
        ++field.lines;
        return field;
    }

    logql::Pipeline json_;
    logql::Pipeline logfmt_;
    Fields fields_;
    uint64_t new_bytes_ = 0;
};

Result<FieldFinder> find_fields(const LokiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_of(request, parts.clock));
    const logql::Query query = TRY(logql::parse(request.param("query").value_or("{}")));
    if (!query.lines()) return make_error(Code::invalid, "only log selector is supported");
    const std::string text = request.param("line_limit").value_or("");
    const auto lines = text.empty() ? std::optional(LINES_DEFAULT) : parse_uint(text);
    if (!lines || *lines == 0 || *lines > LINES_MAX)
        return make_error(Code::invalid, "line_limit must be a number from 1 to {}", LINES_MAX);
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    FieldFinder finder = TRY(FieldFinder::make());
    const logql::LineRequest wanted{range.from_ns, range.to_ns, *lines};
    TRY(logql::keep_lines(parts.source, *query.lines(), wanted, context,
                          [&](const logql::Entry& entry) { return finder.add(entry); }));
    return finder;
}

}  // namespace

Answer detected_fields(const LokiParts& parts, const http::Request& request) {
    const uint64_t limit = TRY(limit_of(request, FIELDS_DEFAULT, LINES_MAX));
    const FieldFinder finder = TRY(find_fields(parts, request));
    JsonWriter json;
    const auto texts = [&json](const auto& all) {
        json.begin_array();
        for (const auto& text : all)
            json.string(text);
        json.end_array();
    };
    json.begin_object().key("fields").begin_array();
    uint64_t count = 0;
    for (const auto& [name, field] : finder.fields()) {
        if (count++ == limit) break;
        json.begin_object()
            .field("label", name)
            .field("type", field.type)
            .field("cardinality", field.values.size())
            .field("lines", field.lines)  // Belfry's page shows the usual ones first
            .key("parsers");
        if (field.parsers.empty())
            json.null();
        else
            texts(field.parsers);
        if (!field.json_path.empty()) {
            json.key("jsonPath");
            texts(field.json_path);
        }
        json.end_object();
    }
    json.end_array().field("limit", limit).end_object();
    return http::json_response(json.take());
}

Answer detected_values(const LokiParts& parts, const http::Request& request) {
    const uint64_t limit = TRY(limit_of(request, FIELDS_DEFAULT, LINES_MAX));
    const FieldFinder finder = TRY(find_fields(parts, request));
    const auto field = finder.fields().find(request.path_params.at("name"));
    JsonWriter json;
    json.begin_object().key("values").begin_array();
    uint64_t count = 0;
    if (field != finder.fields().end())
        for (const std::string& value : field->second.values)
            if (count++ < limit) json.string(value);
    json.end_array().field("limit", limit).end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::loki
