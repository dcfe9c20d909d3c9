#include "support/log_store_model.h"

#include "base/ascii.h"

#include <doctest/doctest.h>

#include <map>

namespace belfry::tests {
namespace {

constexpr int64_t MS_NS = 1'000'000;
constexpr const char* TENANTS[] = {"default", "other"};
constexpr const char* WORDS[] = {"error", "Error",   "took", "deadbeef", "face", "caf\u00e9", "user_id",
                                 "GET",   "/api/v1", "\n",   "-",        "=",    " "};

/// Everything that a line says, in words; equal lines have equal ones.
std::string describe(const model::LogLine& line) {
    std::string out = fmt::format("{} {} {}", line.time_ns, line.stream.to_string(), line.text);
    std::vector<std::string> labels;
    for (const model::Label& label : line.metadata)
        labels.push_back(fmt::format(" {}={}", label.name, label.value));
    std::sort(labels.begin(), labels.end());
    for (const std::string& label : labels)
        out += label;
    return out;
}

std::string_view value_of(const model::LogLine& line, std::string_view name) {
    if (const std::string_view value = line.stream.get(name); !value.empty()) return value;
    for (const model::Label& label : line.metadata)
        if (label.name == name) return label.value;
    return {};
}

bool matches(const model::LogScan& scan, const model::LogLine& line) {
    return line.time_ns >= scan.from_ns && line.time_ns < scan.to_ns &&
           std::all_of(scan.fields.begin(), scan.fields.end(),
                       [&](const auto& field) { return value_of(line, field.name) == field.value; }) &&
           std::all_of(scan.streams.begin(), scan.streams.end(),
                       [&](const model::Matcher& m) { return m.matches(line.stream.get(m.name())); }) &&
           std::all_of(scan.contained.begin(), scan.contained.end(),
                       [&](const std::string& text) { return line.text.find(text) != std::string_view::npos; }) &&
           std::all_of(scan.contained_in_any_case.begin(), scan.contained_in_any_case.end(), [&](const auto& texts) {
               return lower(line.text).find(lower(texts.at(0))) != std::string::npos;
           });
}

}  // namespace

std::string LogStoreModel::make_text() {
    std::string out;
    for (const size_t size = below(text_bytes_max); out.size() < size;) {
        if (below(4) == 0)
            out += fmt::format("{:x}", random_());
        else
            out += WORDS[below(std::size(WORDS))];
        if (below(2) == 0) out += std::to_string(below(1'000));
    }
    return out;
}

void LogStoreModel::write(int64_t now_ms) {
    auto lines = std::make_shared<model::LogLines>();
    lines->tenant = TENANTS[below(5) == 0 ? 1 : 0];
    for (size_t s = below(3) + 1; s > 0; --s) {
        model::LogLines::Stream& stream = lines->streams.emplace_back();
        const std::string app = fmt::format("app{}", below(3));
        stream.labels =
            lines->texts.emplace_back(model::Labels{{"app", app}, {"host", below(2) == 0 ? "a" : "b"}}.bytes());
        stream.line_begin = static_cast<uint32_t>(lines->lines.size());
        stream.line_count = static_cast<uint32_t>(below(lines_a_record + 1));
        for (uint32_t i = 0; i < stream.line_count; ++i) {
            model::LogLines::Line& line = lines->lines.emplace_back();
            const int64_t late = below(8) == 0 ? static_cast<int64_t>(below(static_cast<uint64_t>(late_ms))) : 0;
            line.time_ns = (now_ms - late) * MS_NS + static_cast<int64_t>(below(3) == 0 ? below(1'000'000) : 0);
            line.text = lines->texts.emplace_back(make_text());
            line.metadata_begin = static_cast<uint32_t>(lines->metadata.size());
            static constexpr const char* LEVELS[] = {"info", "error", "strange"};
            if (below(2) == 0) lines->metadata.push_back({model::LEVEL_LABEL, LEVELS[below(3)]});
            if (below(3) == 0)
                lines->metadata.push_back({"trace_id", lines->texts.emplace_back(fmt::format("{:032x}", random_()))});
            line.metadata_count = static_cast<uint32_t>(lines->metadata.size()) - line.metadata_begin;
        }
    }
    accept(std::move(lines));
}

void LogStoreModel::erase() {
    auto lines = std::make_shared<model::LogLines>();
    lines->tenant = TENANTS[below(5) == 0 ? 1 : 0];
    model::LogScan erased;
    erased.to_ns = INT64_MAX;
    erased.streams.push_back(*model::Matcher::make(model::Matcher::Op::equal, "app", fmt::format("app{}", below(3))));
    std::vector<int64_t> times;
    for (const Record& record : log_)
        for (const model::LogLines::Line& line : record.lines->lines)
            times.push_back(line.time_ns);
    if (!times.empty()) {
        erased.from_ns = times[below(times.size())];
        if (below(2) == 0) erased.to_ns = std::max(erased.from_ns, times[below(times.size())]) + 1;
    }
    log_.push_back({std::move(lines), std::move(erased)});
}

void LogStoreModel::replay(store::LogStore& store) const {
    for (uint64_t offset = store.applied_offset(); offset < log_.size(); ++offset) {
        const Record& record = log_[offset];
        REQUIRE((record.erased ? store.erase(record.lines->tenant, *record.erased, offset)
                               : store.apply(record.lines, offset))
                    .ok());
    }
}

void LogStoreModel::for_each_line(const std::string& tenant,
                                  const std::function<void(const model::LogLine&)>& visit) const {
    for (size_t i = 0; i < log_.size(); ++i) {
        const model::LogLines& lines = *log_[i].lines;
        if (lines.tenant != tenant) continue;
        for (const model::LogLines::Stream& stream : lines.streams)
            for (const model::LogLines::Line& of : lines.lines_of(stream)) {
                const model::LogLine line{model::LabelsView(stream.labels), of.time_ns, of.text, lines.metadata_of(of)};
                const bool is_erased =
                    std::any_of(log_.begin() + static_cast<ptrdiff_t>(i), log_.end(), [&](const Record& later) {
                        return later.erased && later.lines->tenant == tenant && matches(*later.erased, line);
                    });
                if (!is_erased) visit(line);
            }
    }
}

void LogStoreModel::check(const store::LogStore& store, const std::string& tenant, const model::LogScan& scan) const {
    std::vector<std::string> wanted;
    for_each_line(tenant, [&](const model::LogLine& line) {
        if (matches(scan, line)) wanted.push_back(describe(line));
    });
    std::sort(wanted.begin(), wanted.end());
    for (const auto order : {model::LogOrder::any, model::LogOrder::newest_first, model::LogOrder::oldest_first}) {
        std::vector<std::string> found;
        std::vector<int64_t> times;
        const Status done = store.scan(tenant, scan, order, nullptr, [&](const model::LogLine& line) {
            if (matches(scan, line)) found.push_back(describe(line));
            times.push_back(line.time_ns);
            return true;
        });
        REQUIRE_MESSAGE(done.ok(), (done.ok() ? "" : done.error().message));
        if (order == model::LogOrder::newest_first) std::reverse(times.begin(), times.end());
        REQUIRE((order == model::LogOrder::any || std::is_sorted(times.begin(), times.end())));
        std::sort(found.begin(), found.end());
        REQUIRE(found == wanted);
    }
}

void LogStoreModel::check_counts(const store::LogStore& store, const std::string& tenant, model::LogScan scan) const {
    scan.with_text_bytes = false;
    for (const bool with_levels : {false, true}) {
        scan.with_levels = with_levels;
        const auto key = [&](model::LabelsView stream, std::string_view level, int64_t time_ns) {
            const bool is_level = with_levels && (level == "info" || level == "error");
            return fmt::format("{} {} {}", stream.to_string(), is_level ? level : "", time_ns);
        };
        std::map<std::string, uint64_t> wanted;
        for_each_line(tenant, [&](const model::LogLine& line) {
            if (matches(scan, line)) ++wanted[key(line.stream, value_of(line, model::LEVEL_LABEL), line.time_ns)];
        });
        std::map<std::string, uint64_t> found;
        const Status done =
            store.measure(tenant, scan, nullptr, [&](const model::LogExtent& extent, const auto& read) -> Status {
                model::LogColumns columns;
                columns.groups.assign(extent.lines + 1, 0);  // callers reuse the columns of the previous extent
                TRY(read(columns));
                REQUIRE(columns.times_ns.size() == extent.lines);
                REQUIRE((columns.groups.empty() || columns.groups.size() == extent.lines));
                for (size_t i = 0; i < columns.times_ns.size(); ++i) {
                    REQUIRE((columns.times_ns[i] >= extent.begin_ns && columns.times_ns[i] <= extent.end_ns));
                    ++found[key(extent.stream, with_levels ? columns.levels[i] : "", columns.times_ns[i])];
                }
                return Status();
            });
        REQUIRE_MESSAGE(done.ok(), (done.ok() ? "" : done.error().message));
        REQUIRE(found == wanted);
    }
}

void LogStoreModel::check(const store::LogStore& store) {
    for (const std::string tenant : TENANTS) {
        check(store, tenant, {.from_ns = INT64_MIN, .to_ns = INT64_MAX, .streams = {}, .contained = {}});
        for (int i = 0; i < 4 && !log_.empty(); ++i) {
            const auto& record = log_[below(log_.size())].lines;
            if (record->lines.empty()) continue;
            const model::LogLines::Line& line = record->lines[below(record->lines.size())];
            model::LogScan scan{
                .from_ns = line.time_ns - 3'600'000 * MS_NS, .to_ns = INT64_MAX, .streams = {}, .contained = {}};
            if (below(2) == 0)
                scan.streams.push_back(*model::Matcher::make(model::Matcher::Op::regex, "app", "app[01]"));
            if (line.text.size() > 4) {
                const size_t begin = below(line.text.size() - 3);
                std::string part(line.text.substr(begin, below(30) + 1));
                if (below(2) == 0)
                    scan.contained.push_back(std::move(part));
                else
                    scan.contained_in_any_case.push_back({lower(part)});
            }
            check(store, tenant, scan);
            if (scan.contained_in_any_case.empty()) check_counts(store, tenant, scan);
            for (const model::Label& label : record->metadata_of(line))
                if (label.name == "trace_id") scan.fields.push_back({"trace_id", std::string(label.value)});
            if (below(2) == 0) scan.fields.push_back({"host", "a"});
            check(store, tenant, scan);
        }
    }
}

}  // namespace belfry::tests
