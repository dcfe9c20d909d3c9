#pragma once

#include "events/observation.h"
#include "model/log_lines.h"

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::events {

/// Finds exceptions and versions in decoded spans and log lines. It is on the ingestion path, so it reads only a few fields
/// of an ordinary span or line, and caches what it parses. One thread at a time.
class Extractor {
  public:
    /// `now_ms` limits the timestamps of a sender whose clock is ahead.
    [[nodiscard]] std::vector<Report> add(std::string_view tenant, const model::SpanBatch& batch, int64_t now_ms);
    [[nodiscard]] std::vector<Report> add(const model::LogLines& lines, int64_t now_ms);
    /// Since the previous call.
    [[nodiscard]] std::vector<Activity> take_activity();
    /// After a deletion, whose text later reports must not get as their example.
    void forget_examples();

  private:
    struct Sender {
        std::shared_ptr<const Origin> origin;
        size_t activity = 0;  // the index of its latest one, if that has its origin
    };
    struct ExceptionText {
        std::string_view type;
        std::string_view message;
        std::string_view stack;
    };
    struct Parsed {
        std::shared_ptr<const Exception> exception;
        uint64_t identity = 0;
    };

    [[nodiscard]] Sender& sender_of(std::string_view tenant, std::span<const model::Attribute> resource);
    [[nodiscard]] Sender& sender_of(std::string_view tenant, std::string_view stream, std::string_view version);
    void add_activity(Sender& sender, Activity period);
    void add_span_events(const model::SpanBatch& batch,
                         const model::Span& span,
                         const Sender& sender,
                         std::vector<Report>& out);
    void add_line(const model::LogLines& lines,
                  std::string_view stream,
                  const model::LogLines::Line& line,
                  std::vector<Report>& out);
    /// Completes a report that has its origin. False if the text is no exception.
    [[nodiscard]] bool describe(const ExceptionText& text, Report& report);
    [[nodiscard]] Parsed parse(const ExceptionText& text, uint64_t service);

    std::unordered_map<uint64_t, Sender> senders_;
    std::unordered_map<uint64_t, Parsed> parsed_;                              // by service and text
    std::unordered_map<uint64_t, std::shared_ptr<const Exception>> examples_;  // by service and fingerprint
    std::vector<Activity> activity_;
};

}  // namespace belfry::events
