#include "store/metric/manifest.h"

#include "base/bytes.h"

// Behind the files (store/shelf/manifest.cpp):
//   tombstones, count x (below seq, sized tenant, matchers, count x (op u8, sized name, sized value), zigzag from, zigzag to)
// Version 01 has no ranges.

namespace belfry::store {

const model::MetricDeletion& cleanup_request() {
    static const model::MetricDeletion REQUEST{
        .tenant = std::string(model::DEFAULT_TENANT),
        .matchers = {model::Matcher::make(model::Matcher::Op::equal, "__belfry_clean_tombstones__", "1").value()},
        .range = {-2, -1}};
    return REQUEST;
}

std::string MetricManifest::encode() const {
    std::string out;
    put_varint(out, tombstones.size());
    for (const Tombstone& t : tombstones) {
        put_varint(out, t.below_seq);
        put_sized(out, t.what.tenant);
        put_varint(out, t.what.matchers.size());
        for (const model::Matcher& m : t.what.matchers) {
            out.push_back(static_cast<char>(m.op()));
            put_sized(out, m.name());
            put_sized(out, m.value());
        }
        put_zigzag(out, t.what.range.from_ms);
        put_zigzag(out, t.what.range.to_ms);
    }
    return encode_with(out);
}

void MetricManifest::add_tombstone(const model::MetricDeletion& what) {
    std::erase_if(tombstones, [&](const Tombstone& t) { return t.what == what; });
    tombstones.push_back({next_seq, what});
}

void MetricManifest::drop_spent_tombstones() {
    std::erase_if(tombstones, [&](const Tombstone& t) {
        return t.what != cleanup_request() && std::none_of(files.begin(), files.end(), [&](const FileEntry& f) {
                   return f.kind != FileKind::series && t.applies_to(f);
               });
    });
    if (!tombstones.empty() && tombstones.front().what == cleanup_request()) tombstones.erase(tombstones.begin());
}

bool MetricManifest::has_cleanup_request() const {
    return std::ranges::any_of(tombstones, [](const Tombstone& t) { return t.what == cleanup_request(); });
}

Result<MetricManifest> MetricManifest::decode(std::string_view bytes) {
    MetricManifest m;
    const Rest rest = TRY(m.decode_general(bytes));
    ByteReader in(rest.more);
    uint64_t count = 0;
    if (!in.varint(&count)) return bad_manifest();
    for (uint64_t i = 0; i < count; i++) {
        Tombstone t;
        std::string_view tenant;
        uint64_t matchers = 0;
        if (!in.varint(&t.below_seq) || !in.sized(&tenant) || !in.varint(&matchers) || matchers == 0)
            return bad_manifest();
        t.what.tenant = tenant;
        for (uint64_t k = 0; k < matchers; k++) {
            uint8_t op = 0;
            std::string_view name;
            std::string_view value;
            if (!in.le(&op) || op > static_cast<uint8_t>(model::Matcher::Op::not_regex) || !in.sized(&name) ||
                !in.sized(&value))
                return bad_manifest();
            t.what.matchers.push_back(
                TRY(model::Matcher::make(static_cast<model::Matcher::Op>(op), std::string(name), std::string(value))));
        }
        if (rest.version > 1 && (!in.zigzag64(&t.what.range.from_ms) || !in.zigzag64(&t.what.range.to_ms) ||
                                 t.what.range.from_ms >= t.what.range.to_ms)) {
            return bad_manifest();
        }
        m.tombstones.push_back(std::move(t));
    }
    if (!in.done()) return bad_manifest();
    return m;
}

}  // namespace belfry::store
