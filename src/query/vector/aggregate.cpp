#include "query/vector/aggregate.h"

namespace belfry::query {

Result<Grouping> group_rows(Workspace& space, const GroupBy& by, std::span<const Rows::Head> heads) {
    const LabelFilter filter = by.without ? LabelFilter::all_but(by.labels, true) : LabelFilter::only(by.labels);
    Grouping out;
    out.group_of.reserve(heads.size());
    LabelIndex groups(space.arena());
    std::string bytes;
    uint64_t label_bytes = 0;
    for (const Rows::Head& head : heads) {
        filter.apply(head.labels, bytes);
        const uint32_t group = groups.find_or_add(bytes);
        if (group == out.heads.size()) {
            out.heads.push_back({groups.labels(group), head.drop_name});
            label_bytes += bytes.size();
        } else if (head.drop_name) {  // one that has lost its name takes it from the group
            out.heads[group].drop_name = true;
        }
        out.group_of.push_back(group);
    }
    TRY(space.budget().charge_memory(label_bytes));
    return out;
}

void note_histogram_ignored(Annotations& annotations, const Aggregation& what) {
    annotations.info(fmt::format("ignored histogram in {} aggregation", to_string(what.op)), what.at);
}

}  // namespace belfry::query
