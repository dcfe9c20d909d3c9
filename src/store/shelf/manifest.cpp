#include "store/shelf/manifest.h"

#include "base/bytes.h"
#include "base/hash.h"

// "BFYMAN02" | covered offset | next seq | next head id
// | files, count x (sized name, kind u8, seq, zigzag first day, zigzag last day, zigzag min, zigzag max, series, items, bytes,
//   resolution, u64 rules)
// | what the store adds | u32 crc32c of all before
// Version 01 is read, too: without resolution and rules of files.

namespace belfry::store {
namespace {

constexpr std::string_view MAGIC = "BFYMAN02";
constexpr std::string_view MAGIC_ANY = "BFYMAN";
constexpr std::string_view MAGIC_01 = "BFYMAN01";
constexpr int64_t RESOLUTION_MS_MAX = DAY_MS;

constexpr FileKind KINDS[] = {FileKind::seal, FileKind::part, FileKind::late, FileKind::series, FileKind::records};

}  // namespace

std::string_view to_string(FileKind kind) {
    switch (kind) {
        case FileKind::seal: return "seal";
        case FileKind::part: return "part";
        case FileKind::late: return "late";
        case FileKind::series: return "series";
        case FileKind::records: return "records";
    }
    return "unknown";
}

std::string file_name(FileKind kind, int32_t first_day, uint64_t seq) {
    if (is_in_span(kind)) return fmt::format("{}-{}-{:010}.mdb", to_string(kind), first_day, seq);
    return fmt::format("{}-{:010}.mdb", to_string(kind), seq);
}

bool is_store_file(std::string_view name) {
    if (name.ends_with(".mdb.tmp")) return true;
    if (!name.ends_with(".mdb")) return false;
    return std::any_of(std::begin(KINDS), std::end(KINDS), [&](FileKind kind) {
        const std::string_view prefix = to_string(kind);
        return name.starts_with(prefix) && name.substr(prefix.size()).starts_with('-');
    });
}

std::string Manifest::encode_with(std::string_view more) const {
    std::string out(MAGIC);
    put_varint(out, covered_offset);
    put_varint(out, next_seq);
    put_varint(out, next_head_id);
    put_varint(out, files.size());
    for (const FileEntry& f : files) {
        put_sized(out, f.name);
        out.push_back(static_cast<char>(f.kind));
        put_varint(out, f.seq);
        put_zigzag(out, f.first_day);
        put_zigzag(out, f.last_day);
        put_zigzag(out, f.min_ms);
        put_zigzag(out, f.max_ms);
        put_varint(out, f.series);
        put_varint(out, f.items);
        put_varint(out, f.bytes);
        put_varint(out, static_cast<uint64_t>(f.resolution_ms));
        put_le(out, f.rules);
    }
    out += more;
    put_le(out, crc32c(out));
    return out;
}

Result<Manifest> Manifest::decode(std::string_view bytes) {
    Manifest out;
    if (!TRY(out.decode_general(bytes)).more.empty()) return bad_manifest();
    return out;
}

Result<Manifest::Rest> Manifest::decode_general(std::string_view bytes) {
    if (bytes.starts_with(MAGIC_ANY) && !bytes.starts_with(MAGIC_01) && !bytes.starts_with(MAGIC))
        return make_error(Code::invalid, "written by a newer version of Belfry ({}): run that version",
                          bytes.substr(0, MAGIC.size()));
    const bool is_01 = bytes.starts_with(MAGIC_01);
    if (bytes.size() < MAGIC.size() + 4 || (!is_01 && !bytes.starts_with(MAGIC))) return bad_manifest();
    const std::string_view body = bytes.substr(0, bytes.size() - 4);
    if (crc32c(body) != get_le<uint32_t>(bytes.data() + body.size())) return bad_manifest();
    ByteReader in(body.substr(MAGIC.size()));
    uint64_t count = 0;
    if (!in.varint(&covered_offset) || !in.varint(&next_seq) || !in.varint(&next_head_id) || !in.varint(&count))
        return bad_manifest();
    files.clear();
    for (uint64_t i = 0; i < count; i++) {
        FileEntry f;
        std::string_view name;
        uint8_t kind = 0;
        int64_t first_day = 0;
        int64_t last_day = 0;
        if (!in.sized(&name) || !in.le(&kind) || !in.varint(&f.seq) || !in.zigzag64(&first_day) ||
            !in.zigzag64(&last_day) || !in.zigzag64(&f.min_ms) || !in.zigzag64(&f.max_ms) || !in.varint(&f.series) ||
            !in.varint(&f.items) || !in.varint(&f.bytes) || kind >= std::size(KINDS) || first_day > last_day ||
            first_day != static_cast<int32_t>(first_day) || last_day != static_cast<int32_t>(last_day)) {
            return bad_manifest();
        }
        uint64_t resolution = 0;
        if (!is_01 && (!in.varint(&resolution) || resolution > RESOLUTION_MS_MAX || !in.le(&f.rules)))
            return bad_manifest();
        f.resolution_ms = static_cast<int64_t>(resolution);
        f.name = name;
        f.kind = static_cast<FileKind>(kind);
        f.first_day = static_cast<int32_t>(first_day);
        f.last_day = static_cast<int32_t>(last_day);
        if (f.name.empty() || f.name.find('/') != std::string::npos) return bad_manifest();
        files.push_back(std::move(f));
    }
    return Rest{is_01 ? 1 : 2, {in.position(), in.left()}};
}

}  // namespace belfry::store
