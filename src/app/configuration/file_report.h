#pragma once

#include "api/belfry/status_sources.h"
#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::app {

struct FileFinding {
    enum class Kind : uint8_t {
        rejected,  // the file that the key names
        unusable,  // a part of it, or a file that it refers to
        ignored,   // one setting; a warning
        offline,   // a warning that a running server resolves or reports elsewhere
    };
    Kind kind = Kind::rejected;
    std::string path;
    std::string cause;
    std::string consequence = {};  // a sentence

    [[nodiscard]] bool is_error() const { return kind == Kind::rejected || kind == Kind::unusable; }
    /// The cause, with the path and without passwords.
    [[nodiscard]] std::string message() const;
};

/// The result of loading the files of one configuration key.
struct FileReport {
    std::vector<FileFinding> findings;
    std::vector<std::string> watched;  // paths and patterns
    std::string signature;             // of `watched`, taken before they were read
    std::string startup_settings;      // changes with the settings that only a restart applies

    void watch(const std::string& pattern);
    void warn(const std::string& path, const std::vector<std::string>& warnings);
    /// Does nothing if `loaded` is no error.
    void require(const std::string& path, const Status& loaded, std::string_view consequence);
};

/// Adds the `configuration` health finding. Errors of one file are merged.
void add_file_problem(const FileFinding& finding, std::vector<api::ProblemFacts>& out);

/// A pipe or a device, which cannot be read twice.
[[nodiscard]] bool is_stream(const std::string& path);

}  // namespace belfry::app
