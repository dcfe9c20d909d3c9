#include "store/shelf/manifest.h"

#include "base/bytes.h"
#include "base/checksummed_file.h"
#include "base/hash.h"

// "BFYMAN02" | covered offset | next seq | next head id
// | files, count x (sized name, kind u8, seq, zigzag first day, zigzag last day, zigzag min, zigzag max, series, items, bytes,
//   resolution, u64 rules)
// | only in version 03: losses, count x (sized file name, zigzag min, zigzag max)
// | what the store adds | u32 crc32c of all before
// Version 03 is written only while there are losses, so that older binaries open every store without any.
// Version 01 is read, too: without resolution and rules of files.

namespace belfry::store {
namespace {

constexpr std::string_view MAGIC = "BFYMAN02";
constexpr std::string_view MAGIC_ANY = "BFYMAN";
constexpr std::string_view MAGIC_01 = "BFYMAN01";
constexpr std::string_view MAGIC_03 = "BFYMAN03";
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

bool is_flushed(std::string_view name) {
    return name.starts_with(to_string(FileKind::seal));
}

bool has_seq(std::string_view name, uint64_t seq) {
    return name.ends_with(fmt::format("-{:010}.mdb", seq));
}

bool has_lower_seq(std::string_view name, std::string_view other) {
    return name.substr(name.rfind('-') + 1) < other.substr(other.rfind('-') + 1);
}

const FileEntry* Manifest::find(std::string_view name) const {
    const auto found = std::find_if(files.begin(), files.end(), [&](const FileEntry& f) { return f.name == name; });
    return found == files.end() ? nullptr : &*found;
}

void Manifest::leave_out(const std::set<std::string>& gone) {
    std::erase_if(files, [&](const FileEntry& file) { return gone.contains(file.name); });
}

void Manifest::add_loss(std::string_view name, int64_t now_ms) {
    const FileEntry* const lost = find(name);
    INVARIANT(lost != nullptr, "a loss is recorded before its file is left out");
    Loss loss{lost->name, lost->items > 0 ? lost->min_ms : now_ms, lost->items > 0 ? lost->max_ms : now_ms};
    if (!is_in_span(lost->kind)) {
        // Flushed metrics refer to series that earlier files define, and so do the records that are still in the WAL.
        loss.max_ms = std::max(loss.max_ms, now_ms);
        for (const FileEntry& file : files) {
            if (file.kind != FileKind::seal || file.items == 0 ||
                (file.seq < lost->seq && lost->kind == FileKind::seal))
                continue;
            loss.min_ms = std::min(loss.min_ms, file.min_ms);
            loss.max_ms = std::max(loss.max_ms, file.max_ms);
        }
    }
    losses.push_back(std::move(loss));
}

std::string Manifest::encode_with(std::string_view more) const {
    std::string out(losses.empty() ? MAGIC : MAGIC_03);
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
    if (!losses.empty()) put_varint(out, losses.size());
    for (const Loss& loss : losses) {
        put_sized(out, loss.file);
        put_zigzag(out, loss.min_ms);
        put_zigzag(out, loss.max_ms);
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

Result<Manifest> Manifest::decode_shared(std::string_view bytes) {
    Manifest out;
    (void)TRY(out.decode_general(bytes));
    return out;
}

Result<Manifest::Rest> Manifest::decode_general(std::string_view bytes) {
    const bool is_01 = bytes.starts_with(MAGIC_01);
    const bool is_03 = bytes.starts_with(MAGIC_03);
    const bool is_known = is_01 || is_03 || bytes.starts_with(MAGIC);
    // The checksum covers the version, so a corrupt one does not pass for a newer release's.
    const auto was_written_as = [&](std::string_view magic) {
        return bytes.size() > magic.size() &&
               check_trailing_crc(std::string(magic).append(bytes.substr(magic.size()))).ok();
    };
    if (bytes.starts_with(MAGIC_ANY) && !is_known && !was_written_as(MAGIC) && !was_written_as(MAGIC_01) &&
        !was_written_as(MAGIC_03))
        return make_error(Code::invalid, "written by a newer version of Belfry ({}): run that version",
                          bytes.substr(0, MAGIC.size()));
    if (bytes.size() < MAGIC.size() + 4 || !is_known) return bad_manifest();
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
    losses.clear();
    uint64_t loss_count = 0;
    if (is_03 && !in.varint(&loss_count)) return bad_manifest();
    for (; loss_count > 0; --loss_count) {
        Loss& loss = losses.emplace_back();
        std::string_view name;
        if (!in.sized(&name) || !in.zigzag64(&loss.min_ms) || !in.zigzag64(&loss.max_ms)) return bad_manifest();
        loss.file = name;
    }
    return Rest{is_01 ? 1 : 2, {in.position(), in.left()}};
}

}  // namespace belfry::store
