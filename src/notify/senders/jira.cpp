// JIRA: one issue an alarm, known again by its key, after a restart by the alarm's id in its summary; opened again when
// it was closed; each transition is a comment. (REST API 2, which the cloud and own servers have; the cloud searches by
// another path.)
#include "base/ascii.h"
#include "base/base64.h"
#include "base/json.h"
#include "http/url.h"
#include "notify/clip.h"
#include "notify/receiver.h"
#include "notify/sender.h"
#include "s3/digest.h"

namespace belfry::notify {
namespace {

constexpr size_t SUMMARY_CHARACTERS_MAX = 255;
constexpr size_t TEXT_CHARACTERS_MAX = 32'767;  // of a description and of a comment
constexpr std::string_view SEARCH = "/rest/api/2/search";
constexpr std::string_view CLOUD_SEARCH = "/rest/api/3/search/jql";
constexpr std::string_view SEARCHES_AS_CLOUD = "searches as the cloud";

/// As it is, whatever it holds.
std::string code_block(std::string_view text) {
    constexpr std::string_view FRAME = "{code}";
    std::string out(FRAME);
    std::string inner = clip_lines(text, TEXT_CHARACTERS_MAX - 2 * FRAME.size());
    for (size_t at = inner.find("{code"); at != std::string::npos; at = inner.find("{code", at))
        inner[at] = '(';  // nothing else keeps it from ending the block, and the length is the same
    return out.append(inner).append(FRAME);
}

/// Macros, links, mentions, images and tables of Jira's wiki markup.
std::string escape_wiki(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::string_view("{}[]!|*").find(c) != std::string_view::npos) out += '\\';
        out += c == '\\' ? std::string("&#92;") : std::string(1, c);
    }
    return out;
}

struct Project {
    std::string base;  // path before /rest
    std::string key;
    std::string component;
};

Result<Project> project_of(const std::string& target) {
    const size_t question = std::min(target.find('?'), target.size());
    Project out;
    out.base = target.substr(0, question);
    while (out.base.ends_with('/'))
        out.base.pop_back();
    http::Params params;
    if (question < target.size()) TRY(http::parse_form(std::string_view(target).substr(question + 1), 20, &params));
    out.key = params.get("project").value_or("");
    out.component = params.get("component").value_or("");
    if (out.key.empty() || out.key.find_first_of("\"\\") != std::string::npos)
        return make_error(Code::invalid, "the address has no project: use https://host/?project=KEY");
    return out;
}

class Jira {
  public:
    Jira(const Telling& telling, Project project)
        : telling_(telling), project_(std::move(project)), memory_(*telling.method.memory) {
        const std::string_view user = telling.method.option("user"), password = telling.method.option("password");
        if (!user.empty())
            authorization_ = "Basic " + encode_base64(std::string(user) + ":" + std::string(password));
        else if (!password.empty())
            authorization_ = "Bearer " + std::string(password);
    }

    Outcome tell() {
        std::string id = telling_.notice.group ? fingerprint({{"group", telling_.notice.group->key}})
                                               : telling_.notice.events.front()->alarm.id;
        Outcome out = find(id);
        if (!out.ok) return out;
        if (issue_.empty()) {
            if (is_firing(telling_.notice)) return create(id);
            out.detail = "there is no issue to resolve";
            return out;
        }
        if (closed_ && is_firing(telling_.notice)) {
            out = transition(telling_.method.option("reopen"));
            if (!out.ok) return out;
        }
        const std::string_view resolve = telling_.method.option("resolve");
        if (!closed_ && !is_firing(telling_.notice) && !resolve.empty()) out = transition(resolve);
        return out.ok ? comment() : out;
    }

  private:
    Outcome ask(std::string_view method, std::string_view path, std::string_view body, JsonView* answer) {
        const std::string target = project_.base + std::string(path);
        const auto said = post(telling_, {.url = telling_.method.destination.url,
                                          .target = target,
                                          .body = body,
                                          .authorization = authorization_,
                                          .headers = {{"Accept", "application/json"}},
                                          .method = method});
        Outcome out = judge(telling_, said);
        if (!out.ok || answer == nullptr) return out;
        const auto parsed = JsonView::parse(said->body);
        if (parsed.ok())
            *answer = *parsed;
        else
            out = {.ok = false, .code = out.code, .detail = "Jira's response is not JSON"};
        return out;
    }

    [[nodiscard]] static std::string issue_path(const std::string& issue) { return "/rest/api/2/issue/" + issue; }

    void read_issue(const JsonView& issue) {
        std::string key = issue.string_or("key", "");
        if (key.empty()) key = issue.string_or("id", "");
        issue_ = http::percent_encode(key);
        const JsonView fields = issue.get("fields");
        closed_ = fields.get("resolution").is_object() ||
                  fields.get("status").get("statusCategory").string_or("key", "") == "done";
    }

    /// A search finds an issue some time after it was made, so its key is kept.
    Outcome find(const std::string& id) {
        const std::string kept = memory_.recall("issue " + id, telling_.clock.monotonic_ms());
        if (kept.empty()) return search(id);
        JsonView issue;
        Outcome out = ask("GET", issue_path(kept) + "?fields=status,resolution", "", &issue);
        if (out.ok) {
            read_issue(issue);
            if (issue_.empty()) issue_ = kept;
        } else if (out.code == 404) {
            memory_.forget("issue " + id);
            return search(id);
        }
        return out;
    }

    Outcome search(const std::string& id) {
        std::string wanted = fmt::format("summary ~ \"\\\"{}\\\"\"", id);
        // An issue that Alertmanager left open is taken over.
        if (const auto& group = telling_.notice.group; group && telling_.method.method.id.starts_with(RECEIVER_ID))
            wanted = fmt::format("({} OR (labels = \"ALERT{{{}}}\" AND statusCategory != Done))", wanted,
                                 s3::sha256_hex(group->alertmanager_key));
        JsonWriter json;
        json.begin_object().field("jql",
                                  fmt::format("project = \"{}\" AND {} ORDER BY created DESC", project_.key, wanted));
        json.field("maxResults", int64_t{1}).key("fields").begin_array().string("status").string("resolution");
        json.end_array().end_object();
        const bool is_cloud = telling_.method.destination.url.host.ends_with(".atlassian.net") ||
                              !memory_.recall(SEARCHES_AS_CLOUD, telling_.clock.monotonic_ms()).empty();
        JsonView answer;
        Outcome out = ask("POST", is_cloud ? CLOUD_SEARCH : SEARCH, json.text(), &answer);
        if (!is_cloud && (out.code == 410 || out.code == 404)) {  // the cloud behind another name
            const Outcome other = ask("POST", CLOUD_SEARCH, json.text(), &answer);
            if (other.ok) memory_.keep(SEARCHES_AS_CLOUD, "yes");
            if (other.ok || out.code == 410) out = other;
        }
        if (!out.ok || answer.get("issues").size() == 0) return out;
        read_issue(answer.get("issues").at(0));
        if (!issue_.empty()) memory_.keep("issue " + id, issue_);
        return out;
    }

    std::string comment_text() const {
        if (auto own = own_text(telling_, "template")) return clip_lines(*own, TEXT_CHARACTERS_MAX);
        if (uses_message(telling_))
            return plain_text(telling_,
                              {.characters_max = TEXT_CHARACTERS_MAX, .escape = escape_wiki, .repeats_title = true});
        if (telling_.notice.group)
            return code_block(plain_text(telling_, {.characters_max = TEXT_CHARACTERS_MAX - 100}));
        return code_block(monasca_json(*telling_.notice.events.front()));
    }

    /// With the id, by which the issue is found again, whatever has to go.
    std::string summary_text(const std::string& id) const {
        std::string out = own_text(telling_, "summary").value_or(title_of(telling_));
        std::replace(out.begin(), out.end(), '\n', ' ');
        if (out.find(id) != std::string::npos && characters_of(out) <= SUMMARY_CHARACTERS_MAX) return out;
        const std::string closing = " for alarm " + id;
        return clip(out, SUMMARY_CHARACTERS_MAX - characters_of(closing)) + closing;
    }

    Outcome create(const std::string& id) {
        const auto more = JsonView::parse(
            own_text(telling_, "fields_template").value_or(std::string(telling_.method.option("fields"))));
        const auto is_own = [&](std::string_view name) { return !more.ok() || !more->has(name); };
        const std::string_view type = telling_.method.option("issue_type");
        JsonWriter json;
        json.begin_object().key("fields").begin_object();
        json.key("project").begin_object().field("key", project_.key).end_object();
        json.field("summary", summary_text(id));
        if (is_own("description")) json.field("description", comment_text());
        if (is_own("issuetype"))
            json.key("issuetype").begin_object().field("name", type.empty() ? "Bug" : type).end_object();
        if (!project_.component.empty() && is_own("components")) {
            json.key("components").begin_array().begin_object().field("name", project_.component);
            json.end_object().end_array();
        }
        if (more.ok())
            for (const std::string& name : more->keys())
                if (name != "project" && name != "summary") json.key(name).raw(more->get(name).dump());
        json.end_object().end_object();
        JsonView made;
        Outcome out = ask("POST", "/rest/api/2/issue", json.text(), &made);
        if (!out.ok) return out;
        if (const std::string key = made.string_or("key", ""); !key.empty())
            memory_.keep("issue " + id, http::percent_encode(key));
        return out;
    }

    /// Without a name, the one that reopens the issue.
    Outcome transition(std::string_view option) {
        const std::string path = issue_path(issue_) + "/transitions";
        JsonView answer;
        Outcome out = ask("GET", path, "", &answer);
        if (!out.ok) return out;
        const std::string wanted = option.empty() ? "reopen" : lower(option);
        const JsonView transitions = answer.get("transitions");
        for (size_t i = 0; i < transitions.size(); ++i) {
            const std::string name = lower(transitions.at(i).string_or("name", ""));
            if (name != wanted && !(option.empty() && name.starts_with(wanted))) continue;
            JsonWriter json;
            json.begin_object().key("transition").begin_object();
            json.field("id", transitions.at(i).string_or("id", "")).end_object().end_object();
            return ask("POST", path, json.text(), nullptr);
        }
        return out;  // there is no such transition; the comment tells
    }

    Outcome comment() {
        JsonWriter json;
        json.begin_object().field("body", comment_text()).end_object();
        return ask("POST", issue_path(issue_) + "/comment", json.text(), nullptr);
    }

    const Telling& telling_;
    const Project project_;
    ReceiverMemory& memory_;
    std::string authorization_;
    std::string issue_;  // its key; "" when there is none
    bool closed_ = false;
};

}  // namespace

Outcome tell_jira(const Telling& telling) {
    auto project = project_of(telling.method.destination.target);
    if (!project.ok()) return {.ok = false, .code = 0, .detail = project.error().message, .final = true};
    return Jira(telling, *std::move(project)).tell();
}

}  // namespace belfry::notify
