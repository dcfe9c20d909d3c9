#include "query/logql/distinct_label.h"

#include "base/hash.h"

#include <map>
#include <set>

namespace belfry::logql {
namespace {

constexpr size_t SAMPLED_LINES = 256;
constexpr size_t SAMPLED_LINES_MIN = 32;
constexpr size_t ID_BYTES = 32;  // a longer value is no likelier to stay distinct

}  // namespace

Result<std::string> find_distinct_label(const query::LogSource& source,
                                        const query::LogScan& scan,
                                        const Pipeline& pipeline,
                                        std::string_view except,
                                        query::Context& context) {
    struct Values {
        std::set<uint64_t> hashes;
        size_t bytes = 0;
    };
    std::map<std::string, Values> by_name;
    size_t seen = 0;
    size_t passed = 0;
    Entry entry;
    std::vector<Entry::Label> labels;
    // Without line filters, which could make this read the whole range on one thread.
    const query::LogScan unfiltered{.from_ns = scan.from_ns, .to_ns = scan.to_ns, .streams = scan.streams};
    TRY(source.scan(context, unfiltered, query::LogOrder::any, [&](const query::LogLine& line) {
        entry.begin(line);
        if (!pipeline.run(entry)) return ++seen < SAMPLED_LINES;
        entry.labels(labels);
        for (const Entry::Label& label : labels) {
            if (label.from != Entry::From::parsed || label.name == except) continue;
            if (passed > 0 && !by_name.contains(std::string(label.name))) continue;
            Values& values = by_name[std::string(label.name)];
            values.hashes.insert(hash64(label.value));
            values.bytes += std::min(label.value.size(), ID_BYTES);
        }
        ++passed;
        return ++seen < SAMPLED_LINES;
    }));
    std::string best;
    size_t best_bytes = 0;
    for (const auto& [name, values] : by_name)
        if (passed >= SAMPLED_LINES_MIN && values.hashes.size() == passed && values.bytes > best_bytes) {
            best = name;
            best_bytes = values.bytes;
        }
    return best;
}

}  // namespace belfry::logql
