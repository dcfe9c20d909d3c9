#include "base/build_info.h"

#include "base/embedded.h"
#include "base/version.h"

#include <fmt/core.h>

#include <link.h>

#include <bit>
#include <cstring>

namespace belfry {
namespace {

constexpr std::string_view UNKNOWN_COMMIT = "unknown";
constexpr size_t SHORT_COMMIT_DIGITS = 12;

std::string find_build_id(std::string_view notes, size_t alignment) {
    const auto aligned = [alignment](size_t offset) { return (offset + alignment - 1) / alignment * alignment; };
    std::string out;
    while (notes.size() >= sizeof(Elf64_Nhdr)) {
        Elf64_Nhdr note{};
        std::memcpy(&note, notes.data(), sizeof note);
        const size_t content = aligned(sizeof note + note.n_namesz);
        if (content + note.n_descsz > notes.size()) break;
        if (note.n_type == NT_GNU_BUILD_ID && notes.substr(sizeof note).starts_with("GNU"))
            for (const char byte : notes.substr(content, note.n_descsz))
                out += fmt::format("{:02x}", static_cast<unsigned char>(byte));
        notes.remove_prefix(std::min(notes.size(), aligned(content + note.n_descsz)));
    }
    return out;
}

}  // namespace

std::string_view build_commit() {
    static const std::string_view commit = [] {
        const std::string_view text = embedded_file("commit.txt").value_or("");
        const std::string_view line = text.substr(0, text.find('\n'));
        return line.empty() ? UNKNOWN_COMMIT : line;
    }();
    return commit;
}

std::string build_id() {
    const auto read_notes = [](dl_phdr_info* object, size_t, void* result) {
        std::string& id = *static_cast<std::string*>(result);
        for (size_t i = 0; i < object->dlpi_phnum && id.empty(); ++i) {
            const Elf64_Phdr& segment = object->dlpi_phdr[i];
            if (segment.p_type != PT_NOTE) continue;
            id = find_build_id({std::bit_cast<const char*>(object->dlpi_addr + segment.p_vaddr), segment.p_filesz},
                               std::max<size_t>(segment.p_align, 4));
        }
        return 1;  // the first object is the program
    };
    std::string out;
    ::dl_iterate_phdr(read_notes, &out);
    return out;
}

std::string_view build_architecture() {
#if defined(__aarch64__)
    return "arm64";
#else
    return "amd64";
#endif
}

std::string describe_version(std::string_view version, std::string_view commit) {
    if (commit.empty() || commit == UNKNOWN_COMMIT) return std::string(version);
    return fmt::format("{} ({})", version, commit.substr(0, SHORT_COMMIT_DIGITS));
}

std::string emulated_revision() {
    return "belfry " + describe_version(VERSION, build_commit());
}

}  // namespace belfry
