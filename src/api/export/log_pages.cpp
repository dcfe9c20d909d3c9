// Logs are exported by day, then by stream. In global time order, every page would decode a block of every stream.
#include "api/export/pages.h"
#include "base/json.h"

#include <set>

namespace belfry::api {
namespace {

constexpr int64_t LOG_WINDOW_NS = 86'400'000'000'000;
constexpr size_t LOG_PAGE_BYTES = 4 << 20;
constexpr size_t LOG_PAGE_STREAMS = 200;  // bounds the time of a page

class PushLineWriter {
  public:
    explicit PushLineWriter(std::string& out) : out_(out) {}

    void add(const model::LogLine& line) {
        if (json_.text().empty()) json_.begin_object().key("streams").begin_array();
        if (!std::exchange(is_in_stream_, true)) {
            json_.begin_object().key("stream");
            write_labels(line.stream);
            json_.key("values").begin_array();
        }
        json_.begin_array().string(std::to_string(line.time_ns)).string(line.text);
        if (!line.metadata.empty()) write_labels(line.metadata);
        json_.end_array();
        if (json_.text().size() >= EXPORT_LINE_BYTES) end_line();
    }
    void end_stream() {
        if (std::exchange(is_in_stream_, false)) json_.end_array().end_object();
    }
    void end_line() {
        if (json_.text().empty()) return;
        end_stream();
        out_.append(json_.end_array().end_object().text()).push_back('\n');
        json_ = {};
    }
    [[nodiscard]] bool is_full() const { return out_.size() >= LOG_PAGE_BYTES; }

  private:
    void write_labels(const auto& labels) {
        json_.begin_object();
        for (const model::Label& label : labels)
            json_.field(label.name, label.value);
        json_.end_object();
    }

    std::string& out_;  // outlives this
    JsonWriter json_;
    bool is_in_stream_ = false;
};

class LogPages {
  public:
    LogPages(const query::LogSource& source, std::vector<model::Matchers> selectors, ExportRange range)
        : source_(source), selectors_(std::move(selectors)), remaining_(range) {}

    Result<bool> operator()(query::Context& context, std::string& page) {
        if (streams_.empty()) TRY(open_window(context));
        PushLineWriter writer(page);
        for (size_t i = 0; i < LOG_PAGE_STREAMS && !streams_.empty() && !writer.is_full(); ++i)
            TRY(read_stream(context, writer));
        writer.end_line();
        return !streams_.empty() || !remaining_.empty();
    }

  private:
    /// The first line of the current stream that is not yet exported.
    struct Cursor {
        int64_t time_ns = 0;
        uint64_t exported = 0;  // lines with exactly that timestamp
    };

    /// Skips empty time with a window that doubles, but lists the streams of at most a day.
    Status open_window(query::Context& context) {
        window_ = remaining_.first(window_ns_);
        for (const model::Matchers& selector : selectors_) {
            const model::LogScan scan{.from_ns = window_.from_ns, .to_ns = window_.to_ns, .streams = selector};
            for (const model::Labels& stream : TRY(source_.streams(context, scan)))
                streams_.insert(stream.bytes());
        }
        if (streams_.empty()) {
            window_ns_ = std::min(window_ns_, INT64_MAX / 2) * 2;
        } else if (std::exchange(window_ns_, LOG_WINDOW_NS) > LOG_WINDOW_NS) {
            streams_.clear();
            return {};
        }
        remaining_.from_ns = window_.to_ns;
        cursor_ = {window_.from_ns};
        label_names_.clear();
        for (const std::string& stream : streams_)
            for (const model::Label& label : model::LabelsView(stream))
                label_names_.emplace(label.name);
        return {};
    }

    Status read_stream(query::Context& context, PushLineWriter& writer) {
        const model::LabelsView stream(*streams_.begin());
        model::LogScan scan{.from_ns = cursor_.time_ns, .to_ns = window_.to_ns};
        for (const std::string& name : label_names_)  // empty values exclude streams with more labels
            scan.streams.push_back(
                TRY(model::Matcher::make(model::Matcher::Op::equal, name, std::string(stream.get(name)))));
        std::stable_partition(scan.streams.begin(), scan.streams.end(),
                              [](const model::Matcher& one) { return !one.matches_empty(); });
        uint64_t seen = 0;  // lines at the cursor's timestamp
        TRY(source_.scan(context, scan, model::LogOrder::oldest_first, [&](const model::LogLine& line) {
            if (line.stream != stream) return true;
            if (line.time_ns != cursor_.time_ns) {
                cursor_ = {line.time_ns};
                seen = 0;
            }
            if (++seen <= cursor_.exported) return true;
            cursor_.exported = seen;
            writer.add(line);
            return !writer.is_full();
        }));
        writer.end_stream();
        if (writer.is_full()) return {};
        streams_.erase(streams_.begin());
        cursor_ = {window_.from_ns};
        return {};
    }

    const query::LogSource& source_;  // outlives this
    std::vector<model::Matchers> selectors_;
    ExportRange remaining_;  // after the window
    ExportRange window_;
    int64_t window_ns_ = LOG_WINDOW_NS;
    std::set<std::string> streams_;  // of the window, not yet exported
    std::set<std::string> label_names_;
    Cursor cursor_;
};

}  // namespace

ExportPages log_pages(const query::LogSource& source, std::vector<model::Matchers> selectors, ExportRange range) {
    if (selectors.empty()) selectors.emplace_back();
    return LogPages(source, std::move(selectors), range);
}

}  // namespace belfry::api
