// Commands that ask a running server about itself.
#include "app/cli/commands.h"
#include "app/cli/moment.h"
#include "app/cli/table.h"
#include "base/plural.h"
#include "http/url.h"

namespace belfry::app {
namespace {

std::string percent(double ratio) {
    return fmt::format("{:.0f} %", ratio * 100);
}

std::string consumer_state(const std::string& state) {
    if (state == "in_step") return "up to date";
    return state == "behind" ? "lagging" : state;
}

/// The text may quote a remote server's response.
std::string printable(std::string text) {
    std::replace_if(
        text.begin(), text.end(), [](unsigned char byte) { return byte < ' '; }, ' ');
    return text;
}

/// The findings that the first line of the status does not contain.
std::string other_findings(const JsonView& checks, const std::string& judgement) {
    std::string out;
    for (size_t i = 0; i < checks.size(); ++i) {
        const JsonView check = checks.at(i);
        for (size_t k = 0; k < check.get("findings").size(); ++k) {
            const std::string finding = check.get("findings").at(k).as_string().value_or("");
            if (judgement.find(finding) == std::string::npos)
                out += printable(fmt::format("{} ({}): {}", check.string_or("title", ""), check.string_or("level", ""),
                                             finding)) +
                       "\n";
        }
    }
    return out;
}

std::string render_status(const JsonView& s) {
    const JsonView received = s.get("pipeline").get("received");
    const JsonView log = s.get("pipeline").get("log");
    const JsonView disk = s.get("disk");
    const JsonView memory = s.get("memory");
    std::vector<std::vector<std::string>> rows;
    rows.push_back(
        {"received", fmt::format("{:.0f} samples/s, {:.0f} rejected in the last hour", received.double_or("per_s", 0),
                                 received.double_or("refused_last_hour", 0))});
    rows.push_back({"WAL", fmt::format("{}, sync p99 {:.1f} ms", format_size(log.double_or("bytes", 0)),
                                       log.double_or("sync_p99_ms", 0))});
    for (size_t i = 0; i < s.get("consumers").size(); ++i) {
        const JsonView c = s.get("consumers").at(i);
        const std::string error = printable(c.string_or("error", ""));
        rows.push_back({c.string_or("title", ""),
                        fmt::format("{}, lag {}{}{}", consumer_state(c.string_or("state", "")),
                                    plural(c.int_or("behind", 0), "record"), error.empty() ? "" : "; ", error)});
    }
    for (size_t i = 0; i < s.get("stores").size(); ++i) {
        const JsonView store = s.get("stores").at(i);
        const std::string place =
            store.string_or("id", "") == "shards" ? "in the bucket" : plural(store.int_or("files", 0), "file");
        rows.push_back(
            {store.string_or("title", ""), fmt::format("{}, {}, retention {}", format_size(store.double_or("bytes", 0)),
                                                       place, store.string_or("kept", "?"))});
    }
    const double total = disk.double_or("total_bytes", 0);
    const double free = disk.double_or("free_bytes", 0);
    rows.push_back({"disk", fmt::format("{} free of {}{}", format_size(free), format_size(total),
                                        total > 0 ? " (" + percent(free / total) + " free)" : "")});
    rows.push_back({"memory", format_size(memory.double_or("rss_bytes", 0))});
    const std::string judgement = s.get("judgement").string_or("sentence", "");
    return printable(judgement) + "\n" + other_findings(s.get("checks"), judgement) + format_table(rows);
}

}  // namespace

Outcome status_command(const config::CommandLine& line, const Remote& remote) {
    auto answer = remote.call("GET", "/api/v1/belfry/status");
    if (!answer.ok()) return {.status = 1, .err = line.quiet ? "" : "belfry: " + answer.error().message + "\n"};
    const bool well = answer->get("judgement").string_or("state", "error") != "error";
    Outcome outcome{.status = well ? 0 : 1};
    if (!line.quiet) outcome.out = line.json ? answer->dump() + "\n" : render_status(*answer);
    return outcome;
}

Outcome open_command(const config::CommandLine& line, const Remote& remote) {
    auto answer = remote.call("POST", "/api/v1/belfry/login_links");
    if (!answer.ok()) return failed(std::move(answer).error().context("cannot get a login link from {}", remote.url()));
    const std::string token = answer->string_or("token", "");
    const std::string url =
        token.empty() ? remote.url() + "/" : remote.url() + "/#t=" + token;  // no token: auth is off
    if (!line.json) return {.out = url + "\n"};
    JsonWriter json;
    json.begin_object().field("url", url).field("expires_ms", answer->int_or("expires_ms", 0)).end_object();
    return {.out = json.take() + "\n"};
}

Outcome demo_command(const config::CommandLine& line, const Remote& remote) {
    auto answer = remote.call(line.remove ? "DELETE" : "POST", "/api/v1/belfry/demo");
    if (!answer.ok()) return failed(answer.error());
    if (line.json) return {.out = answer->dump() + "\n"};
    if (line.remove) return {.out = "Removed the demo and all its data.\n"};
    return {.out = fmt::format(
                "Loading demo data, labeled demo=\"true\", into {}. Remove it with `belfry demo --remove`.\n",
                remote.url())};
}

Outcome keys_create_command(const config::CommandLine& line, const Remote& remote, Clock& clock) {
    JsonWriter json;
    std::string note;
    const bool is_editor = line.scope == "editor";
    const std::string stored_scope = is_editor ? std::string("read") : line.scope;
    json.begin_object().field("name", line.key_name).field("scope", stored_scope);
    if (!line.tenant.empty()) json.field("tenant", line.tenant);
    if (!line.expires.empty()) {
        const auto after_ms = length_flag_ms("--expires", line.expires, note);
        if (!after_ms.ok()) return failed(after_ms.error());
        json.field("expires_ms", clock.now_ms() + *after_ms);
    }
    if (is_editor || !line.permissions.empty()) {
        json.key("permissions").begin_array();
        if (is_editor) json.string(line.scope);
        for (const std::string& permission : line.permissions)
            json.string(permission);
        json.end_array();
    }
    json.end_object();
    auto answer = remote.call("POST", "/api/v1/belfry/keys", json.text());
    if (!answer.ok()) return failed(answer.error());
    if (line.json) return {.out = answer->dump() + "\n"};
    return {.out = answer->string_or("key", "") + "\n",
            .err = note + "belfry: this is the only time the key is shown\n"};
}

Outcome keys_list_command(const config::CommandLine& line, const Remote& remote) {
    auto answer = remote.call("GET", "/api/v1/belfry/keys");
    if (!answer.ok()) return failed(answer.error());
    if (line.json) return {.out = answer->dump() + "\n"};
    const auto time_text = [](const JsonView& v) {
        return v.as_int() ? format_time_ms(*v.as_int()) : std::string("never");
    };
    std::vector<std::vector<std::string>> rows = {{"ID", "SCOPE", "TENANT", "LAST USED", "EXPIRES", "NAME"}};
    const JsonView keys = answer->get("keys");
    for (size_t i = 0; i < keys.size(); ++i) {
        const JsonView k = keys.at(i);
        std::string scope = k.string_or("scope", "");
        const JsonView permissions = k.get("permissions");
        for (size_t p = 0; p < permissions.size(); ++p)
            scope += "," + permissions.at(p).as_string().value_or("");
        rows.push_back({k.string_or("id", ""), scope, k.string_or("tenant", ""), time_text(k.get("last_used_ms")),
                        time_text(k.get("expires_ms")), k.string_or("name", "")});
    }
    return {.out = format_table(rows)};
}

Outcome keys_revoke_command(const config::CommandLine& line, const Remote& remote) {
    auto answer = remote.call("DELETE", "/api/v1/belfry/keys/" + http::percent_encode(line.key_id));
    if (!answer.ok()) return failed(answer.error());
    return {.out = line.json ? "{}\n" : "Revoked key " + line.key_id + ".\n"};
}

}  // namespace belfry::app
