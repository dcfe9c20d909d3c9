#pragma once

#include "http/message.h"
#include "query/logql/entry.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::loki {

/// Does the client ask for labels by where they come from?
[[nodiscard]] bool wants_categories(const http::Request& request);

/// A response is in memory this many times at once: as its streams, as one text, and as the HTTP body.
inline constexpr uint64_t RESPONSE_COPIES = 3;

/// A line as JSON.
struct LineJson {
    std::string labels;  // {"app":"shop"}
    std::string value;   // ["<time in ns>","<text>"]
};

/// Lines by their labels, in the order in which the labels were first met.
class LineStreams {
  public:
    /// `categorized`: labels of the stream alone tell lines apart, the others stand behind each line.
    explicit LineStreams(bool categorized) : categorized_(categorized) {}

    /// Returns how many bytes that adds to the JSON.
    size_t add(const logql::Entry& entry);
    void add(const LineJson& line);
    /// What `add` makes of an entry, into memory that is used again.
    void write(const logql::Entry& entry, LineJson& out);

    /// [{"stream":{...},"values":[...]},...]
    void append(std::string& out) const;
    [[nodiscard]] uint64_t lines() const { return lines_; }

  private:
    struct Stream {
        std::string labels;
        std::string values;
    };
    template <typename Wanted>
    void append_labels(std::string& out, const Wanted& wanted) const;
    void append_categories(std::string& out) const;

    const bool categorized_;
    std::vector<Stream> streams_;
    std::map<std::string, size_t, std::less<>> numbers_;  // by labels
    std::vector<logql::Entry::Label> labels_;
    LineJson line_;
    uint64_t lines_ = 0;
    size_t bytes_ = 0;
};

}  // namespace belfry::loki
