#include "capture/process/package_name.h"

#include "base/ascii.h"
#include "base/json.h"
#include "capture/probe/procfs.h"
#include "capture/profile/foreign_file.h"
#include "model/entity.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr size_t PACKAGE_MANIFEST_BYTES_MAX = 64 << 10;
constexpr int PACKAGE_DEPTH_MAX = 3;  // of a script below its manifest, as in dist/src/main.js

/// Lists are separated by spaces.
struct PackageEcosystem {
    std::string_view scripts;    // in the package's directory or below
    std::string_view launchers;  // installed elsewhere, and started in the package's directory
    std::string_view manifest;
    std::string (*read_name)(std::string_view manifest);
};

constexpr PackageEcosystem PACKAGE_ECOSYSTEMS[] = {
    {"index.js index.mjs index.cjs index.ts main.js main.mjs main.cjs main.ts app.js app.mjs app.cjs app.ts "
     "server.js server.mjs server.cjs server.ts www . dist",
     "next next-server", "package.json", node_package_name},
    {"main.py __main__.py app.py server.py run.py manage.py wsgi.py",
     "gunicorn uvicorn hypercorn daphne granian uwsgi flask fastapi celery", "pyproject.toml", python_package_name},
};

std::string valid_package_name(std::string_view name) {
    constexpr std::string_view CHARACTERS = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
    return std::string(name.find_first_not_of(CHARACTERS) == name.npos ? name : "");
}

/// Maven and Gradle name a JAR file ARTIFACT-VERSION.jar.
std::string jar_without_version(std::string_view file) {
    const std::string_view stem = file.substr(0, file.rfind('.'));
    for (size_t dash = stem.find('-', 1); dash != stem.npos; dash = stem.find('-', dash + 1)) {
        const size_t end = stem.find_first_not_of("0123456789", dash + 1);
        if (end != stem.npos && end > dash + 1 && stem[end] == '.') return std::string(stem.substr(0, dash)) + ".jar";
    }
    return std::string(file);
}

/// Of the nearest manifest that has one.
std::string find_package_name(const PackageEcosystem& ecosystem, std::string directory, int depth) {
    for (; depth >= 0; --depth, directory += "/..") {
        const auto file = ForeignFile::open(fmt::format("{}/{}", directory, ecosystem.manifest));
        std::string name = file ? ecosystem.read_name(file->reader()(0, PACKAGE_MANIFEST_BYTES_MAX)) : "";
        if (!name.empty()) return name;
    }
    return "";
}

}  // namespace

std::string node_package_name(std::string_view manifest) {
    const Result<JsonView> json = JsonView::parse(manifest);
    const std::string name = json.ok() ? json->string_or("name", "") : "";
    return valid_package_name(std::string_view(name).substr(name.rfind('/') + 1));
}

std::string python_package_name(std::string_view manifest) {
    bool is_in_project = false;
    for (std::string_view line : split_nonempty(manifest, '\n')) {
        line = trim_blanks(line);
        if (line.starts_with('[')) is_in_project = line.starts_with("[project]") || line.starts_with("[tool.poetry]");
        if (!is_in_project || trim_blanks(line.substr(0, line.find('='))) != "name") continue;
        const std::string_view value = line.substr(line.find_first_of("\"'") + 1);
        const size_t end = value.find_first_of("\"'");
        return end == value.npos ? "" : valid_package_name(value.substr(0, end));
    }
    return "";
}

std::string application_name(const HostPaths& paths,
                             uint32_t pid,
                             std::span<const std::string_view> arguments,
                             std::string_view program) {
    if (program.ends_with(".jar")) return jar_without_version(program);
    const auto lists_program = [&](std::string_view list) {
        return std::ranges::count(split_nonempty(list, ' '), program) > 0;
    };
    for (const PackageEcosystem& ecosystem : PACKAGE_ECOSYSTEMS) {
        std::string name;
        if (lists_program(ecosystem.launchers)) {
            name = find_package_name(ecosystem, paths.process_file(pid, "cwd"), 0);
        } else if (lists_program(ecosystem.scripts) && !arguments.empty()) {
            const auto script = std::find_if(arguments.begin() + 1, arguments.end(), [&](std::string_view argument) {
                return argument.substr(argument.rfind('/') + 1) == program;
            });
            if (script == arguments.end()) continue;
            const std::string base = paths.process_file(pid, script->starts_with('/') ? "root" : "cwd");
            const std::string_view directory = script->substr(0, script->size() - program.size());
            name = find_package_name(ecosystem, fmt::format("{}/{}", base, directory), PACKAGE_DEPTH_MAX);
        }
        if (!name.empty() && !model::is_known_dependency(name)) return name;
    }
    return std::string(program);
}

}  // namespace belfry::capture
