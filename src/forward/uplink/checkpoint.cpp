#include "forward/uplink/checkpoint.h"

#include "base/bytes.h"

namespace belfry::forward {
namespace {

constexpr uint64_t CHECKPOINT_VERSION = 1;

void visit_range(auto& r, const auto& visit) {
    visit(r.from, r.to, r.batch_end, r.message, r.piece, r.in_doubt);
}

void visit_correction(auto& c, const auto& visit) {
    visit(c.from[0], c.from[1], c.from[2], c.to[0], c.to[1], c.to[2], c.from_ms, c.to_ms, c.shift_ms);
}

}  // namespace

std::string Checkpoint::encode() const {
    std::string out;
    const auto put = [&](auto... numbers) { (put_varint(out, static_cast<uint64_t>(numbers)), ...); };
    put(CHECKPOINT_VERSION, id, streams.size());
    for (const auto& [name, ranges] : streams) {
        put_sized(out, name);
        put(ranges.size());
        for (const UnsentRange& range : ranges)
            visit_range(range, put);
    }
    put(corrections.size());
    for (const ClockCorrection& correction : corrections)
        visit_correction(correction, put);
    for (const auto& [name, records] : unreported_losses) {
        put_sized(out, name);
        put(records);
    }
    return out;
}

Result<Checkpoint> Checkpoint::decode(std::string_view bytes) {
    ByteReader in(bytes);
    bool ok = true;
    const auto next = [&] {
        uint64_t number = 0;
        ok = ok && in.varint(&number);
        return number;
    };
    const auto get = [&]<typename... Numbers>(Numbers&... numbers) { ((numbers = static_cast<Numbers>(next())), ...); };
    if (next() != CHECKPOINT_VERSION)
        return make_error(Code::corrupt, "a newer version of Belfry has written the agent's backlog");
    Checkpoint out;
    out.id = next();
    for (uint64_t left = next(); ok && left > 0; --left) {
        std::string_view name;
        ok = in.sized(&name);
        std::vector<UnsentRange>& ranges = out.streams[std::string(name)];
        for (uint64_t count = next(); ok && count > 0; --count)
            visit_range(ranges.emplace_back(), get);
        ok = ok && !ranges.empty() && ranges.back().to == OPEN_END;
    }
    for (uint64_t left = next(); ok && left > 0; --left)
        visit_correction(out.corrections.emplace_back(), get);
    while (ok && !in.done()) {
        std::string_view name;
        ok = in.sized(&name);
        out.unreported_losses[std::string(name)] = next();
    }
    if (!ok) return make_error(Code::corrupt, "the agent's checkpoint is malformed");
    return out;
}

}  // namespace belfry::forward
