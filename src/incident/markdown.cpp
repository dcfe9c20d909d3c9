#include "incident/markdown.h"

#include "base/ascii.h"
#include "base/plural.h"
#include "notify/message.h"
#include "templates/humanize.h"

namespace belfry::incident {
namespace {

/// For use within a line, also in a table.
std::string markdown_text(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::string_view("\\`*_[]<>|~&#@$").find(c) != std::string_view::npos) out += '\\';
        out += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    }
    return out;
}

class MarkdownExport {
  public:
    MarkdownExport(const IncidentDetail& detail, std::string_view public_url)
        : detail_(detail), incident_(detail.incident), public_url_(public_url) {}

    std::string write() {
        write_header();
        write_causes();
        write_alarms();
        out_ += "\n## Timeline\n\n| Time | Type | Description |\n|---|---|---|\n";
        for (const TimelineEntry& entry : detail_.timeline)
            out_ += fmt::format("| {} | {} | {} |\n", notify::readable_time(entry.at_ms), entry.kind,
                                link(entry.text, entry.path));
        return std::move(out_);
    }

  private:
    void write_header() {
        out_ +=
            fmt::format("# {}\n\n- Incident: {}\n- Severity: {}\n- Started: {}\n", markdown_text(incident_.title()),
                        link(incident_.id(), "/incidents/" + incident_.id()),
                        lower(model::to_string(incident_.severity())), notify::readable_time(incident_.started_ms()));
        const int64_t seconds = (incident_.resolved_ms() - incident_.started_ms()) / 1000;
        out_ += incident_.is_open()
                    ? "- Status: open\n"
                    : fmt::format("- Resolved: {}, after {}\n", notify::readable_time(incident_.resolved_ms()),
                                  templates::humanize_duration(static_cast<double>(seconds)));
    }

    void write_causes() {
        out_ += "\n## Likely cause\n\n";
        if (!detail_.report) {
            out_ += "The incident has not been analyzed.\n";
            return;
        }
        out_ += detail_.cause ? cause_item(*detail_.cause) : "No likely cause found.\n";
        std::string others;
        std::string unconnected;
        size_t weak_count = 0;
        for (const insight::Cause& cause : detail_.report->causes) {
            if (detail_.cause && cause.entity == detail_.cause->entity) continue;
            if (cause.confidence < insight::NOTABLE_CAUSE)
                ++weak_count;
            else if (cause.is_unconnected)
                unconnected += fmt::format("- {}\n", link(cause.summary, cause.entity.page_path()));
            else
                others += cause_item(cause);
        }
        if (!others.empty()) out_ += "\nOther findings:\n\n" + others;
        if (!unconnected.empty())
            out_ += "\nAt the same time, with no known connection to the incident:\n\n" + unconnected;
        if (weak_count > 0)
            out_ += fmt::format("\nThe incident's page also lists {}.\n", plural(weak_count, "weak candidate"));
        if (!detail_.report->not_examined.empty()) out_ += "\nNot examined:\n\n";
        for (const insight::Omission& omission : detail_.report->not_examined)
            out_ += fmt::format("- {}: {}\n", omission.signal, markdown_text(omission.reason));
    }

    void write_alarms() {
        out_ +=
            "\n## Alarms\n\n| Alarm | Entity | Summary | Fired | Resolved | Relation |\n|---|---|---|---|---|---|\n";
        for (const FiringPtr& firing : incident_.firings()) {
            const auto subject = firing->subject();
            out_ += fmt::format("| {} | {} | {} | {} | {} | {} |\n", link(firing->name, "/alarms/" + firing->alarm_id),
                                subject ? markdown_text(subject->display_name()) : "",
                                markdown_text(firing->about.summary), notify::readable_time(firing->fired_ms),
                                firing->is_firing() ? "" : notify::readable_time(firing->resolved_ms),
                                markdown_text(firing->relation));
        }
    }

    [[nodiscard]] std::string cause_item(const insight::Cause& cause) const {
        std::string item = fmt::format("- {} (confidence {:.0f} %)\n", link(cause.summary, cause.entity.page_path()),
                                       cause.confidence * 100);
        for (const insight::Evidence& evidence : cause.evidence)
            item += fmt::format("  - {}\n", link(evidence.summary, evidence.path));
        return item;
    }

    [[nodiscard]] std::string link(std::string_view text, std::string_view path) const {
        if (path.empty()) return markdown_text(text);
        return fmt::format("[{}]({})", markdown_text(text),
                           notify::markup_free_url(notify::page_url(public_url_, path, incident_.tenant())));
    }

    const IncidentDetail& detail_;  // outlives this
    const Incident& incident_;
    const std::string_view public_url_;
    std::string out_;
};

}  // namespace

std::string to_markdown(const IncidentDetail& detail, std::string_view public_url) {
    return MarkdownExport(detail, public_url).write();
}

}  // namespace belfry::incident
