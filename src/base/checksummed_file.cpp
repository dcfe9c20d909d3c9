#include "base/checksummed_file.h"

#include "base/bytes.h"
#include "base/corruption.h"
#include "base/hash.h"

namespace belfry {
namespace {

constexpr std::string_view TEXT_MARKER = "\ncrc32c=";
constexpr std::string_view JSON_MARKER = R"(,"crc32c":)";
constexpr size_t TRAILER_BYTES_MAX = JSON_MARKER.size() + 10 + 2;  // ten digits, the brace and a newline

/// Where the trailer begins, tolerating one wrong byte in its marker; npos if there is none.
size_t find_trailer(std::string_view bytes, std::string_view marker) {
    for (size_t at = bytes.size() - std::min(bytes.size(), TRAILER_BYTES_MAX); at + marker.size() <= bytes.size();
         ++at) {
        size_t wrong = 0;
        for (size_t i = 0; i < marker.size(); ++i)
            wrong += bytes[at + i] != marker[i] ? 1U : 0U;
        if (wrong <= 1) return at;
    }
    return std::string_view::npos;
}

}  // namespace

std::string add_checksum(std::string_view content, TextFormat format) {
    if (format == TextFormat::text) return fmt::format("{}{}{:08x}\n", content, TEXT_MARKER, crc32c(content));
    INVARIANT(content.ends_with('}'), "the content is a JSON object");
    content.remove_suffix(1);
    return fmt::format("{}{}{}}}", content, JSON_MARKER, crc32c(content));
}

Result<std::string> strip_checksum(std::string_view bytes, TextFormat format) {
    const bool is_json = format == TextFormat::json;
    if (bytes.find('\0') != std::string_view::npos)  // a zeroed file would pass as one without a checksum
        return make_error(Code::damaged, "checksum mismatch");
    const size_t at = find_trailer(bytes, is_json ? JSON_MARKER : TEXT_MARKER);
    if (at == std::string_view::npos) return std::string(bytes);
    std::string content(bytes.substr(0, at));
    if (is_json) content += '}';
    if (is_json && bytes.ends_with('\n')) bytes.remove_suffix(1);
    if (add_checksum(content, format) != bytes) return make_error(Code::damaged, "checksum mismatch");
    return content;
}

Result<std::string> read_checksummed_file(FileSystem& files,
                                          const std::string& path,
                                          uint64_t limit_bytes,
                                          TextFormat format) {
    Result<std::string> content = strip_checksum(TRY(read_file(files, path, limit_bytes)), format);
    if (!content.ok()) report_corruption(path, content.error().message);
    return std::move(content).context("{}", path);
}

Status write_checksummed_file(FileSystem& files, const std::string& path, std::string_view content, TextFormat format) {
    return write_file_atomically(files, path, add_checksum(content, format));
}

Status check_trailing_crc(std::string_view bytes) {
    const size_t crc_at = bytes.size() - sizeof(uint32_t);
    if (bytes.size() < sizeof(uint32_t) || get_le<uint32_t>(&bytes[crc_at]) != crc32c(bytes.substr(0, crc_at)))
        return make_error(Code::damaged, "checksum mismatch");
    return {};
}

}  // namespace belfry
