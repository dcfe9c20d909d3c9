// The changes of all shards, which tell a node's result cache what is outdated.

#include "shard/reads.h"
#include "shard/series_part.h"

namespace belfry::shard {

void fields(auto& wire, model::StoreRevision& v) {
    wire(v.store_id, v.number);
}

void fields(auto& wire, model::DataChanges& v) {
    wire(v.revision, v.ranges);
}

Status serve_changes(const ReadCall& call) {
    model::Revision known;
    TRY(call.arguments.read(known));
    if (call.kind == ReadKind::metric_changes) return call.out.add(call.path.metrics().store().changes_since(known));
    if (call.kind == ReadKind::log_changes)
        return call.out.add(TRY(call.path.logs().own_source().changes_since(call.context, known)));
    return call.out.add(TRY(call.path.traces().own_source().changes_since(call.context, known)));
}

Result<model::DataChanges> ShardReader::changes_since(query::Context& context,
                                                      ReadKind kind,
                                                      const model::Revision& known) const {
    auto shards = collect<model::DataChanges>(context, kind, to_wire(known));
    model::DataChanges out;
    if (!shards && shards.error().code == Code::invalid) return out;  // a node of an earlier release
    for (const model::DataChanges& one : TRY(std::move(shards))) {
        if (one.revision.empty()) return model::DataChanges();
        out.revision.push_back(one.revision.front());
        out.ranges.insert(out.ranges.end(), one.ranges.begin(), one.ranges.end());
    }
    return out;
}

}  // namespace belfry::shard
