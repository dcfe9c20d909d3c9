#include "ingest/machine/sysfs.h"

#include "base/file.h"
#include "base/number.h"
#include "ingest/host/proc_file.h"

#include <unistd.h>

#include <algorithm>

namespace belfry::ingest::machine {

bool may_exist(const std::string& path) {
    return ::access(path.c_str(), F_OK) == 0 || errno == EACCES;
}

Result<std::vector<std::string>> list_directory(const std::string& path, std::string_view prefix) {
    std::vector<std::string> names = TRY(real_file_system().list(path));
    std::erase_if(names, [prefix](const std::string& name) { return !name.starts_with(prefix); });
    std::ranges::sort(names);
    return names;
}

std::optional<double> read_attribute(const std::string& path) {
    return parse_double(host::read_small_file(path));
}

std::vector<std::string_view> split_fields(std::string_view text, std::string_view separators) {
    std::vector<std::string_view> out;
    for (size_t at = text.find_first_not_of(separators); at != std::string_view::npos;) {
        const size_t end = text.find_first_of(separators, at);
        out.push_back(text.substr(at, end - at));
        at = text.find_first_not_of(separators, end);
    }
    return out;
}

std::optional<double> keyed_value(std::string_view text, std::string_view key) {
    const std::vector<std::string_view> fields = split_fields(text, " =\n");
    std::optional<double> sum;
    for (size_t i = 0; i + 1 < fields.size(); ++i)
        if (fields[i] == key) sum = sum.value_or(0) + parse_double(fields[i + 1]).value_or(0);
    return sum;
}

}  // namespace belfry::ingest::machine
