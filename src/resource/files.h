#pragma once

#include "base/json.h"
#include "base/result.h"
#include "base/yaml.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::resource {

inline constexpr size_t FILE_BYTES_MAX = 64 << 20;

/// One YAML document, ready to be applied.
struct FileResource {
    std::string path;
    std::string file;  // relative to the applied directory, so that every checkout records the same owner
    YamlNode node;
    std::string json;

    /// "path:line" of a field such as "matchers[0].op", or of its nearest parent that the file has.
    [[nodiscard]] std::string location(std::string_view field) const;
};

/// Reads resources from YAML or JSON files. It substitutes `{env: NAME}` and `{file: PATH}` for strings, so it must never
/// be given the body of a request.
struct ResourceFiles {
    JsonView schema;  // the server's JSON Schema, which decides whether an unquoted `no` or `1.10` is a string
    std::vector<FileResource> resources = {};
    std::vector<std::string> errors = {};      // each starts with the path, and the line if there is one
    std::vector<std::string> referenced = {};  // the paths in `{file: PATH}`
    std::string referenced_signature = {};     // of those files, taken before they were read
    std::vector<std::string> incomplete = {};  // as `FileResource::file`: those that are empty or end within a line
    bool has_documents = false;                // also true for `[]`, which states that there are no resources

    /// A file, or a directory with its subdirectories.
    void read_path(const std::string& path);
    void parse(std::string_view text, const std::string& path, const std::string& file);
    /// A message of the server about a field of `resources[index]`, with its file and line if the index is valid.
    [[nodiscard]] std::string describe(size_t index, std::string_view field, std::string_view message) const;
};

/// The YAML and JSON files below a directory, sorted. Omits hidden files and directories, and `*.schema.json`.
[[nodiscard]] Result<std::vector<std::string>> list_resource_files(const std::string& directory);

}  // namespace belfry::resource
