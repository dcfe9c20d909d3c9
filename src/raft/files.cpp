#include "raft/files.h"

#include "base/bytes.h"
#include "base/hash.h"

namespace belfry::cluster {

namespace {

constexpr uint32_t VOTE_MAGIC = 0x56524642;   // "BFRV"
constexpr uint32_t START_MAGIC = 0x53524642;  // "BFRS"
constexpr uint32_t VERSION = 1;
constexpr uint64_t SLOT_STEP = 4096;
constexpr size_t SLOT_BYTES = 24;
constexpr size_t START_BYTES = 32;

std::string vote_path(const std::string& directory) {
    return directory + "/raft-vote";
}
std::string start_path(const std::string& directory) {
    return directory + "/raft-start";
}

void set_crc(std::string& bytes) {
    set_le<uint32_t>(&bytes[4], crc32c(std::string_view(bytes).substr(8)));
}
bool is_good(std::string_view bytes, uint32_t magic) {
    return get_le<uint32_t>(bytes.data()) == magic && get_le<uint32_t>(bytes.data() + 4) == crc32c(bytes.substr(8));
}

std::string encode_slot(uint64_t sequence, uint32_t term, NodeId vote) {
    std::string out;
    put_le<uint32_t>(out, VOTE_MAGIC);
    put_le<uint32_t>(out, 0);
    put_le<uint64_t>(out, sequence);
    put_le<uint32_t>(out, term);
    put_le<uint32_t>(out, vote);
    set_crc(out);
    return out;
}

std::string encode_start(const RaftStart& start) {
    std::string out;
    put_le<uint32_t>(out, START_MAGIC);
    put_le<uint32_t>(out, 0);
    put_le<uint32_t>(out, VERSION);
    put_le<uint32_t>(out, start.term);
    put_le<uint64_t>(out, start.index);
    put_le<uint64_t>(out, start.members_index);
    out += encode_members(start.members);
    set_crc(out);
    return out;
}

}  // namespace

bool RaftFiles::exist(FileSystem& files, const std::string& directory) {
    return files.exists(start_path(directory));
}

Status RaftFiles::remove(FileSystem& files, const std::string& directory) {
    for (const std::string& path : {start_path(directory), vote_path(directory)})
        if (files.exists(path)) TRY(files.remove(path));
    return files.sync_dir(directory);
}

Status RaftFiles::create(
    FileSystem& files, const std::string& directory, uint32_t term, NodeId vote, const RaftStart& start) {
    TRY(files.make_dirs(directory));
    std::string slot = encode_slot(1, term, vote);
    slot.resize(SLOT_STEP, '\0');
    TRY(write_file_atomically(files, vote_path(directory), slot + slot));
    return write_file_atomically(files, start_path(directory), encode_start(start));
}

Result<RaftFiles> RaftFiles::open(FileSystem& files, std::string directory) {
    RaftFiles out(files, std::move(directory));
    const std::string path = start_path(out.directory_);
    const std::string start = TRY(read_file(files, path, 64 << 10));
    if (!verify_start(start).ok())
        return make_error(Code::corrupt, "{} is corrupt: this replica of the log must be rebuilt", path);
    if (get_le<uint32_t>(&start[8]) != VERSION)
        return make_error(Code::invalid, "{} has format version {}, but this release reads {}", path,
                          get_le<uint32_t>(&start[8]), VERSION);
    const RaftMembers members = TRY(decode_members(std::string_view(start).substr(START_BYTES)).context("{}", path));
    out.start_ = {.index = get_le<uint64_t>(&start[16]),
                  .term = get_le<uint32_t>(&start[12]),
                  .members = members,
                  .members_index = get_le<uint64_t>(&start[24])};

    out.vote_ = TRY(read_vote(files, out.directory_));
    out.votes_ = TRY(files.open(vote_path(out.directory_), OpenMode::write));
    return out;
}

Result<RaftFiles::Vote> RaftFiles::read_vote(FileSystem& files, const std::string& directory) {
    const std::string path = vote_path(directory);
    std::string slots;
    if (files.exists(path)) slots = TRY(read_file(files, path, 64 << 10));
    Vote out;
    for (uint64_t slot = 0; slot < 2 && slot * SLOT_STEP + SLOT_BYTES <= slots.size(); ++slot) {
        const std::string_view bytes = std::string_view(slots).substr(slot * SLOT_STEP, SLOT_BYTES);
        if (!is_good(bytes, VOTE_MAGIC) || get_le<uint64_t>(&bytes[8]) <= out.sequence) continue;
        out = {.sequence = get_le<uint64_t>(&bytes[8]),
               .term = get_le<uint32_t>(&bytes[16]),
               .node = get_le<uint32_t>(&bytes[20]),
               .slot = slot};
    }
    if (out.sequence == 0)
        return make_error(Code::corrupt,
                          "{} is missing or corrupt: this node may have voted, so it must rejoin as a new node", path);
    return out;
}

Status RaftFiles::verify_start(std::string_view bytes) {
    if (bytes.size() < START_BYTES || !is_good(bytes, START_MAGIC))
        return make_error(Code::damaged, "checksum mismatch");
    return {};
}

Status RaftFiles::verify_vote(std::string_view bytes) {
    // Earlier releases leave the second slot blank until the first change.
    if (bytes.size() == 2 * SLOT_STEP && is_good(bytes.substr(0, SLOT_BYTES), VOTE_MAGIC) &&
        get_le<uint64_t>(&bytes[8]) == 1 && bytes.find_first_not_of('\0', SLOT_STEP) == std::string_view::npos)
        return {};
    for (const uint64_t at : {uint64_t{0}, SLOT_STEP})
        if (bytes.size() < at + SLOT_BYTES || !is_good(bytes.substr(at, SLOT_BYTES), VOTE_MAGIC))
            return make_error(Code::damaged, "checksum mismatch in the copy of the vote at byte {}", at);
    return {};
}

Status RaftFiles::save_vote(uint32_t term, NodeId vote) {
    const Vote next{.sequence = vote_.sequence + 1, .term = term, .node = vote, .slot = vote_.slot};
    // The slot that is known to be valid is overwritten last.
    for (const uint64_t slot : {1 - vote_.slot, vote_.slot}) {
        TRY(write_all(*votes_, encode_slot(next.sequence, term, vote), slot * SLOT_STEP));
        TRY(votes_->sync_data());
    }
    vote_ = next;
    return {};
}

Status RaftFiles::save_start(const RaftStart& start) {
    return write_file_atomically(*files_, start_path(directory_), encode_start(start));
}

}  // namespace belfry::cluster
