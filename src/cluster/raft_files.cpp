#include "cluster/raft_files.h"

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
    std::string slots = encode_slot(1, term, vote);
    slots.resize(2 * SLOT_STEP, '\0');
    TRY(write_file_atomically(files, vote_path(directory), slots));
    return write_file_atomically(files, start_path(directory), encode_start(start));
}

Result<RaftFiles> RaftFiles::open(FileSystem& files, std::string directory) {
    RaftFiles out(files, std::move(directory));
    const std::string path = start_path(out.directory_);
    const std::string start = TRY(read_file(files, path, 64 << 10));
    if (start.size() < START_BYTES || !is_good(start, START_MAGIC))
        return make_error(Code::corrupt, "{} is corrupt: this replica of the log must be rebuilt", path);
    if (get_le<uint32_t>(&start[8]) != VERSION)
        return make_error(Code::invalid, "{} has format version {}, but this release reads {}", path,
                          get_le<uint32_t>(&start[8]), VERSION);
    const RaftMembers members = TRY(decode_members(std::string_view(start).substr(START_BYTES)).context("{}", path));
    out.start_ = {.index = get_le<uint64_t>(&start[16]),
                  .term = get_le<uint32_t>(&start[12]),
                  .members = members,
                  .members_index = get_le<uint64_t>(&start[24])};

    out.votes_ = TRY(files.open(vote_path(out.directory_), OpenMode::write));
    for (uint64_t slot = 0; slot < 2; ++slot) {
        std::string bytes(SLOT_BYTES, '\0');
        TRY(read_exactly(*out.votes_, bytes.data(), bytes.size(), slot * SLOT_STEP));
        if (!is_good(bytes, VOTE_MAGIC) || get_le<uint64_t>(&bytes[8]) <= out.sequence_) continue;
        out.sequence_ = get_le<uint64_t>(&bytes[8]);
        out.term_ = get_le<uint32_t>(&bytes[16]);
        out.vote_ = get_le<uint32_t>(&bytes[20]);
    }
    if (out.sequence_ == 0)
        return make_error(Code::corrupt, "{} is corrupt: this node may have voted, so it must rejoin as a new node",
                          vote_path(out.directory_));
    return out;
}

Status RaftFiles::save_vote(uint32_t term, NodeId vote) {
    TRY(write_all(*votes_, encode_slot(sequence_ + 1, term, vote), (sequence_ % 2) * SLOT_STEP));
    TRY(votes_->sync_data());
    ++sequence_;
    term_ = term;
    vote_ = vote;
    return {};
}

Status RaftFiles::save_start(const RaftStart& start) {
    return write_file_atomically(*files_, start_path(directory_), encode_start(start));
}

}  // namespace belfry::cluster
