#include "fleet/task.h"

namespace belfry::fleet {

Result<std::vector<NodeResponse>> read_all(ResponseStream& stream) {
    std::vector<NodeResponse> out;
    std::map<std::string, size_t> indexes;
    while (true) {
        std::vector<NodeResponse> chunks = TRY(stream.next());
        if (chunks.empty()) return out;
        for (NodeResponse& chunk : chunks) {
            const auto [entry, added] = indexes.try_emplace(chunk.id, out.size());
            if (added) out.push_back({.id = chunk.id, .name = chunk.name, .is_known_silent = chunk.is_known_silent});
            if (chunk.body.ok())
                out[entry->second].body->append(*chunk.body);
            else
                out[entry->second].body = std::move(chunk.body);
        }
    }
}

}  // namespace belfry::fleet
