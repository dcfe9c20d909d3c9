#include "app/components/configuration.h"

#include "base/file_signature.h"
#include "base/hash.h"
#include "base/log.h"

#include <algorithm>
#include <utility>

namespace belfry::app {
namespace {

constexpr int64_t FILE_WATCH_S = 3;
constexpr int64_t REJECTED_RETRY_S = 30;  // a rejected file may depend on files that are not watched yet

}  // namespace

void ConfigurationComponent::load(Watched& watched) const {
    using enum ReferencedFile::Applied;
    const ReferencedFile& file = watched.file;
    FileReport report = file.load(shared_.config);
    watched.is_rejected = std::ranges::count(report.findings, FileFinding::Kind::rejected, &FileFinding::kind) > 0;
    const bool is_replicated =
        shared_.cluster != nullptr && file.applied == at_election && !shared_.files.exists(file.path);
    std::erase_if(report.findings, [&](const FileFinding& finding) {
        return is_replicated || finding.kind == FileFinding::Kind::offline ||
               (finding.kind == FileFinding::Kind::rejected && file.applied == on_reload);
    });
    for (const FileFinding& finding : report.findings)
        if (finding.is_error() && std::ranges::count(watched.report.findings, finding.cause, &FileFinding::cause) == 0)
            log_warn("app", "a file is not in effect", {{"key", file.key}, {"error", finding.message()}});
    const uint64_t settings = hash64(std::exchange(report.startup_settings, {}));
    if (!watched.is_rejected && !watched.settings_in_effect) watched.settings_in_effect = settings;
    watched.awaits_restart = !watched.is_rejected && settings != watched.settings_in_effect;
    if (!watched.awaits_restart) watched.was_reload_requested = false;
    watched.report = std::move(report);
}

void ConfigurationComponent::update(const std::function<void(Watched&)>& visit) {
    const std::lock_guard loading(load_mutex_);
    std::vector<FileFinding> findings;
    for (Watched& watched : files_) {
        visit(watched);
        const auto breaks_file = [&](const FileFinding& finding) {
            return finding.is_error() && finding.path == watched.file.path;
        };
        // An edit normally precedes a restart. After a reload, the operator expects it to be in effect.
        if (watched.awaits_restart && std::ranges::none_of(watched.report.findings, breaks_file))
            findings.insert(findings.begin(),
                            {watched.was_reload_requested ? FileFinding::Kind::unusable : FileFinding::Kind::ignored,
                             watched.file.path, fmt::format("changes to {} require a restart", watched.file.key),
                             "The version read at startup stays in effect."});
        findings.insert(findings.end(), watched.report.findings.begin(), watched.report.findings.end());
    }
    const std::lock_guard lock(mutex_);
    findings_ = std::move(findings);
}

Status ConfigurationComponent::open() {
    for (ReferencedFile& file : referenced_files(shared_.config, shared_.config_file))
        if (file.applied != ReferencedFile::Applied::on_change && !is_stream(file.path))
            files_.push_back({std::move(file)});
    update([this](Watched& watched) { load(watched); });
    return {};
}

void ConfigurationComponent::lead() {
    if (shared_.leadership.alone()) return;
    update([this](Watched& watched) {
        if (watched.file.applied != ReferencedFile::Applied::at_election) return;
        const std::optional<uint64_t> before = std::exchange(watched.settings_in_effect, std::nullopt);
        load(watched);
        if (watched.is_rejected) watched.settings_in_effect = before;
    });
}

void ConfigurationComponent::every_second() {
    if (++seconds_ % FILE_WATCH_S != 0) return;
    update([this](Watched& watched) {
        if ((watched.is_rejected && seconds_ % REJECTED_RETRY_S == 0) ||
            signature_of_files(watched.report.watched) != watched.report.signature)
            load(watched);
    });
}

Status ConfigurationComponent::reload() {
    std::string errors;
    update([&](Watched& watched) {
        load(watched);
        watched.was_reload_requested = watched.awaits_restart;
        if (watched.awaits_restart)
            log_warn("app", "a changed file takes effect only after a restart",
                     {{"key", watched.file.key}, {"file", watched.file.path}});
        for (const FileFinding& finding : watched.report.findings)
            if (finding.is_error()) errors += (errors.empty() ? "" : "; ") + finding.message();
    });
    return errors.empty() ? Status() : Status(make_error(Code::invalid, "{}", errors));
}

void ConfigurationComponent::add_status(api::StatusFacts& out) const {
    const std::lock_guard lock(mutex_);
    for (const FileFinding& finding : findings_)
        add_file_problem(finding, out.problems);
}

}  // namespace belfry::app
