#include "app/configuration/file_report.h"

#include "base/file_signature.h"
#include "base/hide_passwords.h"

#include <sys/stat.h>

#include <algorithm>

namespace belfry::app {

std::string FileFinding::message() const {
    return hide_url_passwords(cause.find(path) == std::string::npos ? fmt::format("{}: {}", path, cause) : cause);
}

void FileReport::watch(const std::string& pattern) {
    if (pattern.empty() || std::ranges::count(watched, pattern) > 0) return;
    watched.push_back(pattern);
    signature += signature_of_files({pattern});
}

void FileReport::warn(const std::string& path, const std::vector<std::string>& warnings) {
    for (const std::string& warning : warnings)
        findings.push_back({FileFinding::Kind::ignored, path, warning});
}

void FileReport::require(const std::string& path, const Status& loaded, std::string_view consequence) {
    if (!loaded.ok())
        findings.push_back({FileFinding::Kind::unusable, path, loaded.error().message, std::string(consequence)});
}

void add_file_problem(const FileFinding& finding, std::vector<api::ProblemFacts>& out) {
    constexpr size_t MERGED_BYTES_MAX = 600;
    constexpr std::string_view MORE = " `belfry check-config` lists more.";
    const auto known = std::ranges::find_if(out, [&](const api::ProblemFacts& problem) {
        return problem.check == model::HealthCheck::configuration && problem.subject == finding.path &&
               problem.is_error == finding.is_error();
    });
    std::string cause = hide_url_passwords(finding.cause);
    const std::string prefix = finding.path + ": ";
    if (const size_t at = cause.find(": " + prefix); at != std::string::npos) cause.erase(0, at + 2);
    if (cause.starts_with(prefix)) cause.erase(0, prefix.size());
    if (!cause.ends_with('?') && !cause.ends_with('.')) cause += '.';
    const std::string consequence = finding.consequence.empty() ? "" : " " + finding.consequence;
    if (known == out.end()) {
        out.push_back({.is_error = finding.is_error(),
                       .sentence = fmt::format("{}{}: {}{}", finding.path,
                                               finding.is_error() ? " is not in effect" : "", cause, consequence),
                       .check = model::HealthCheck::configuration,
                       .subject = finding.path});
        return;
    }
    std::string& sentence = known->sentence;
    if (sentence.ends_with(MORE)) return;
    if (sentence.find(cause) == std::string::npos || sentence.size() > MERGED_BYTES_MAX)
        sentence += MORE;
    else if (sentence.find(consequence) == std::string::npos)
        sentence += consequence;
}

bool is_stream(const std::string& path) {
    struct stat file {};
    return ::stat(path.c_str(), &file) == 0 && !S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode);
}

}  // namespace belfry::app
