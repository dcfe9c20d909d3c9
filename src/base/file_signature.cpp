#include "base/file_signature.h"

#include <fmt/core.h>
#include <glob.h>
#include <sys/stat.h>

namespace belfry {

std::string signature_of_files(const std::vector<std::string>& patterns) {
    std::string out;
    for (const std::string& pattern : patterns) {
        if (pattern.empty()) continue;
        glob_t found{};
        const size_t count = ::glob(pattern.c_str(), GLOB_NOCHECK, nullptr, &found) == 0 ? found.gl_pathc : 0;
        for (size_t i = 0; i < count; ++i) {
            struct stat file {};
            if (::stat(found.gl_pathv[i], &file) != 0) file = {};
            out += fmt::format("{} {} {} {}.{}\n", found.gl_pathv[i], file.st_ino, file.st_size, file.st_ctim.tv_sec,
                               file.st_ctim.tv_nsec);
        }
        ::globfree(&found);
    }
    return out;
}

}  // namespace belfry
