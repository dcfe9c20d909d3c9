#include "cluster/copy/store_repair.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/log.h"
#include "cluster/copy/damage.h"
#include "cluster/copy/store_copy.h"
#include "cluster/copy/swap_stores.h"
#include "cluster/forwarding/fresh_reads.h"
#include "cluster/startup.h"
#include "datapath/snapshot_files.h"

namespace belfry::cluster {

std::string encode_repair_request(const RepairRequest& request) {
    std::string out;
    put_sized(out, request.store);
    put_sized(out, encode_ends(request.ends));
    return out;
}

Result<RepairRequest> decode_repair_request(std::string_view bytes) {
    ByteReader reader(bytes);
    std::string_view store;
    std::string_view ends;
    if (!reader.sized(&store) || !reader.sized(&ends))
        return make_error(Code::corrupt, "cannot decode a repair request");
    std::vector<uint64_t> offsets = TRY(decode_ends(ends));
    return RepairRequest{std::string(store), std::move(offsets)};
}

void StoreRepair::tick(const ClusterFacts& cluster) {
    if (downloaded_ms_) {
        if (has_quorum_without_self(cluster) || parts_.clock.monotonic_ms() - *downloaded_ms_ > RESTART_WAIT_MS)
            parts_.restart();
        return;
    }
    const auto own = cluster.facts.find(cluster.self);
    if (own == cluster.facts.end() || !own->second.health || !retries_.due(parts_.clock.monotonic_ms())) return;
    for (const std::string& part : own->second.health->damaged) {
        if (!is_replaceable_store(part)) {
            if (may_resync(cluster)) return parts_.resync();
            continue;
        }
        const std::vector<NodeId> sources = repair_sources(cluster, part);
        if (sources.empty()) continue;
        // At random, so that a source that keeps failing does not block the repair.
        const NodeId source = sources[hash64(std::to_string(parts_.clock.now_ns())) % sources.size()];
        const Status done = download(source, part);
        if (done.ok()) {
            log_info("cluster", "downloaded an intact copy of the store; restarting to install it", {{"store", part}});
            downloaded_ms_ = parts_.clock.monotonic_ms();
            return;
        }
        if (parts_.stopping) return;
        log_warn("cluster", "cannot repair the store yet",
                 {{"store", part}, {"from", source}, {"error", done.error().message}});
        retries_.failed(parts_.clock.monotonic_ms(), done.error().message);
        if (done.error().code != Code::exhausted) continue;  // another store may be repairable
        (void)datapath::remove_tree(parts_.files,
                                    parts_.data.repair_copy().path());  // otherwise the next start removes it
        if (may_resync(cluster)) parts_.resync();
        return;
    }
}

Status StoreRepair::download(NodeId source, const std::string& store) {
    log_warn("cluster", "repairing a corrupt store from another node", {{"store", store}, {"from", source}});
    // The copy is brought up to date from this node's WAL.
    const auto hold = parts_.raft.keep_from(0);
    const auto call = [&](Call what, const std::string& body, int64_t timeout_ms) {
        return parts_.links.call(source, what, body, timeout_ms, &parts_.stopping);
    };
    const std::string request = encode_repair_request({store, parts_.ends()});
    const CopyOffer offer = TRY(decode_offer(TRY(call(Call::repair_begin, request, ClusterStart::SNAPSHOT_MS))));
    const auto read = [&](const CopyRange& range) -> Result<std::string> {
        if (parts_.raft.size().used_bytes > parts_.log_bytes_max)
            return make_error(Code::try_again, "the WAL has grown too large during the download");
        return call(Call::copy_read, encode_range(range), ClusterStart::CALL_MS);
    };
    const auto check_space = [&](uint64_t bytes) -> Status {
        const uint64_t free_bytes = TRY(parts_.files.space(parts_.data.path())).free_bytes;
        if (free_bytes >= bytes + parts_.reserve_bytes) return {};
        return make_error(Code::exhausted, "the copy needs {} bytes, and the disk has {} free",
                          bytes + parts_.reserve_bytes, free_bytes);
    };
    const auto includes = [&](std::string_view file) { return file.starts_with(store + "/"); };
    Status fetched = check_copy_loses_nothing(parts_.files, parts_.data.path(), store, offer.name, read);
    if (fetched.ok())
        fetched = CopyTarget(parts_.files, parts_.data.repair_copy().path())
                      .fetch(offer.name, read, {.includes = includes, .make_space = check_space});
    (void)call(Call::copy_end, "", ClusterStart::CALL_MS);  // otherwise it expires
    TRY(Status(fetched));
    parts_.raft.keep_all();
    return finish_repair(parts_.files, parts_.data, store);
}

}  // namespace belfry::cluster
