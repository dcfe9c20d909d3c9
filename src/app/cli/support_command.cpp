// `belfry support-bundle`
#include "app/backup/tar.h"
#include "app/cli/commands.h"
#include "app/support/diagnostics.h"
#include "app/support/redaction.h"
#include "base/crash_handler.h"
#include "base/time.h"
#include "codec/compress.h"
#include "datapath/agent_directory.h"

#include <fcntl.h>
#include <unistd.h>

namespace belfry::app {
namespace {

struct BundleSource {
    DiagnosticFiles files;
    std::optional<Remote> server;  // if it responds
    bool is_agent = false;         // which has no nodes, shards or agents
    std::vector<std::string> notes;
};

Result<DiagnosticFiles> download_diagnostics(const Remote& server) {
    const JsonView files = TRY(server.call("GET", std::string(DIAGNOSTICS_PATH))).get("files");
    DiagnosticFiles out;
    for (const std::string& name : files.keys())
        out[name] = files.string_or(name, "");
    return out;
}

/// Prefers the running server, and falls back to its data directory.
Result<BundleSource> find_bundle_source(const config::CommandLine& line) {
    FileSystem& files = real_file_system();
    const datapath::Layout data(line.data_dir);
    const bool is_local = line.url.empty() && files.exists(data.path());
    BundleSource out;
    out.is_agent = is_local && datapath::is_agent_directory(files, data);
    const auto ask_server = [&]() -> Status {
        // The default address may belong to another server.
        if (is_local && !files.exists(data.path_of(datapath::entry::LOCAL_ACCESS)))
            return make_error(Code::unavailable, "it is stopped or still starting");
        Remote server = TRY(Remote::find(line));
        out.files = TRY(download_diagnostics(server));
        out.server = std::move(server);
        return {};
    };
    const Status asked = ask_server();
    if (asked.ok()) return out;
    if (!is_local)
        return make_error(Code::unavailable,
                          "{}\nIf the server is down, run this command on its host with --data and without --url.",
                          asked.error().message);
    out.files = TRY(Diagnostics(files, data)
                        .read_all()
                        .context("the server did not respond ({}), and {} has no readable diagnostics",
                                 asked.error().message, data.path()));
    out.notes.push_back("The bundle has no status, because the server did not respond: " + asked.error().message);
    return out;
}

void add_startup_files(const std::string& startup_text, DiagnosticFiles& bundle, std::vector<std::string>& notes) {
    JsonWriter versions;
    versions.begin_object().key("command").raw(build_json());
    if (const Result<JsonView> startup = JsonView::parse(startup_text); startup.ok()) {
        versions.key("server").raw(startup->get("build").dump()).key("system").raw(startup->get("system").dump());
        versions.field("start_ms", startup->int_or("start_ms", 0));
        std::string& text = bundle["configuration.txt"] = "# The settings that differ from the defaults\n";
        const JsonView rows = startup->get("config");
        for (size_t i = 0; i < rows.size(); ++i) {
            const std::string key = rows.at(i).string_or("key", "");
            text += fmt::format("{} = {}  # {}\n", key, redact_config_value(key, rows.at(i).string_or("value", "")),
                                rows.at(i).string_or("source", ""));
        }
    } else {
        notes.emplace_back("The bundle has no configuration, because the server could not save it.");
    }
    bundle["versions.json"] = versions.end_object().take() + "\n";
}

DiagnosticFiles assemble_bundle(BundleSource& source, const Redactor& redactor) {
    DiagnosticFiles out;
    add_startup_files(source.files[Diagnostics::STARTUP_FILE], out, source.notes);
    for (const auto& [name, content] : source.files) {
        if (name.find('/') != std::string::npos) continue;
        if (name.ends_with(".log")) out[name] = redactor.log(content);
        if (name.ends_with(".txt") && content.starts_with(CRASH_SIGNAL_PREFIX)) out[name] = content;
    }
    for (const std::string_view name : {"status", "nodes", "shards", "agents"}) {
        if (!source.server || (source.is_agent && name != "status")) break;
        const Result<JsonView> response = source.server->call("GET", fmt::format("/api/v1/belfry/{}", name));
        if (response.ok())
            out[fmt::format("{}.json", name)] = redactor.json(*response);
        else
            source.notes.push_back(fmt::format("The bundle has no {}: {}", name, response.error().message));
    }
    for (const std::string& note : source.notes)
        out["notes.txt"] += redactor.text(note) + "\n";
    return out;
}

Result<std::string> archive_bundle(const DiagnosticFiles& bundle, const std::string& directory, int64_t now_ms) {
    std::string tar;
    for (const auto& [name, content] : bundle) {
        tar += TRY(tar_header({.name = directory + "/" + name, .size = content.size(), .time_s = now_ms / 1000}));
        tar.append(content).append(tar_padding(content.size()), '\0');
    }
    return codec::compress(codec::Coding::gzip, tar + tar_end());
}

Status write_bundle(const std::string& path, std::string_view archive, std::FILE* output) {
    if (path == "-") {
        if (std::fwrite(archive.data(), 1, archive.size(), output) == archive.size() && std::fflush(output) == 0)
            return {};
        return errno_error("write to standard output", errno);
    }
    const int fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) return errno_error("create " + path, errno);
    ::close(fd);
    const auto file = TRY(real_file_system().open(path, OpenMode::write));
    Status written = write_all(*file, archive, 0);
    if (!written.ok()) ::unlink(path.c_str());
    return written;
}

Result<Outcome> create_bundle(const config::CommandLine& line, std::FILE* output) {
    if (line.file == "-" && ::isatty(::fileno(output)) == 1)
        return make_error(Code::invalid, "the bundle is an archive: redirect standard output, or name a file");
    BundleSource source = TRY(find_bundle_source(line));
    const Redactor redactor = TRY(Redactor::for_this_program());
    const DiagnosticFiles bundle = assemble_bundle(source, redactor);
    const int64_t now_ms = system_clock().now_ms();
    const DateTime now = date_time_at(now_ms);
    const std::string name = fmt::format("belfry-support-{}{:02}{:02}-{:02}{:02}{:02}", now.year, now.month, now.day,
                                         now.hour, now.minute, now.second);
    const std::string path = line.file.empty() ? name + ".tar.gz" : line.file;
    const std::string archive = TRY(archive_bundle(bundle, name, now_ms));
    TRY(write_bundle(path, archive, output));

    Outcome out;
    for (const std::string& note : source.notes)
        out.err += "belfry: " + note + "\n";
    if (path == "-") return out;
    JsonWriter json;
    json.begin_object().field("path", path).key("files").begin_array();
    for (const auto& file : bundle)
        json.string(file.first);
    out.out = line.json
                  ? json.end_array().end_object().take() + "\n"
                  : fmt::format("Wrote {}. It contains host names and paths; review it before you share it.\n", path);
    return out;
}

}  // namespace

Outcome support_bundle_command(const config::CommandLine& line, std::FILE* output) {
    Result<Outcome> done = create_bundle(line, output);
    return done.ok() ? *std::move(done) : failed(done.error());
}

}  // namespace belfry::app
