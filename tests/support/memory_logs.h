#pragma once

#include "query/log_source.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace belfry::test {

struct NewLine {
    model::Labels stream;
    int64_t time_ns = 0;
    std::string text;
    std::vector<std::pair<std::string, std::string>> metadata = {};
};

/// Logs in memory, for engines and APIs under test: of the tenant `default`. Filled by one thread, then read by any.
class MemoryLogs : public query::LogSource {
  public:
    /// Leaves out lines without the texts that a scan names, as a store does with blocks.
    bool uses_texts = true;

    void add(NewLine line) { lines_.push_back(std::move(line)); }
    void clear() { lines_.clear(); }
    [[nodiscard]] const std::vector<NewLine>& all_lines() const { return lines_; }

    [[nodiscard]] Status scan(query::Context& context,
                              const query::LogScan& scan,
                              query::LogOrder order,
                              const Visit& visit) const override;
    [[nodiscard]] Status measure(query::Context& context,
                                 const query::LogScan& scan,
                                 const VisitExtent& visit) const override;
    [[nodiscard]] Result<std::vector<model::Labels>> streams(query::Context& context,
                                                             const query::LogScan& scan) const override;
    [[nodiscard]] Result<std::vector<query::LogVolume>> volumes(query::Context& context,
                                                                const query::LogScan& scan) const override;

  private:
    [[nodiscard]] std::vector<const NewLine*> select(std::string_view tenant,
                                                     const query::LogScan& scan,
                                                     bool is_exact = false) const;
    std::vector<NewLine> lines_;
};

}  // namespace belfry::test
