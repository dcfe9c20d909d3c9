#include "api/auth/key_files.h"

#include "base/text.h"

namespace belfry::api {
namespace {

constexpr uint64_t KEY_FILE_BYTES_MAX = 64 << 10;
constexpr std::string_view KEY_SEPARATORS = " \t\r\n";

}  // namespace

Status KeyFiles::reload_file(const std::string& path, std::vector<catalog::Digest>& keys) {
    if (path.empty()) return {};
    const std::string text = TRY(read_text(path, KEY_FILE_BYTES_MAX));
    std::vector<catalog::Digest> found;
    for (size_t begin = text.find_first_not_of(KEY_SEPARATORS); begin != std::string::npos;) {
        const size_t end = std::min(text.find_first_of(KEY_SEPARATORS, begin), text.size());
        if (end - begin < KEY_BYTES_MIN)
            return make_error(Code::invalid, "a key in {} is shorter than {} characters", path, KEY_BYTES_MIN);
        found.push_back(catalog::digest(std::string_view(text).substr(begin, end - begin)));
        begin = text.find_first_not_of(KEY_SEPARATORS, end);
    }
    const std::lock_guard lock(mutex_);
    keys = std::move(found);
    return {};
}

Status KeyFiles::reload(const AuthConfig& config) {
    const Status admin = reload_file(config.admin_key_file, admin_keys_).context("auth.admin_key_file");
    const Status ingest = reload_file(config.ingest_key_file, ingest_keys_).context("auth.ingest_key_file");
    return admin.ok() ? ingest : admin;
}

std::optional<catalog::Scope> KeyFiles::scope_of(std::string_view key) const {
    const std::lock_guard lock(mutex_);
    if (admin_keys_.empty() && ingest_keys_.empty()) return std::nullopt;
    const auto matches = [presented = catalog::digest(key)](const catalog::Digest& known) {
        return catalog::digests_equal(known, presented);
    };
    // A key in both files gets the narrower scope.
    if (std::ranges::any_of(ingest_keys_, matches)) return catalog::Scope::ingest;
    if (std::ranges::any_of(admin_keys_, matches)) return catalog::Scope::admin;
    return std::nullopt;
}

}  // namespace belfry::api
