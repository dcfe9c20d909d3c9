#include "redact/formats.h"

namespace belfry::redact {

std::vector<SecretFormat> secret_formats() {
    using Scope = SecretFormat::Scope;
    const std::string word_start = R"((?:((?:\x1b|\\u001b)\[[0-9;]*m)|\b))";  // a color sequence is kept
    const std::string statement =
        R"re((?i)((?:db(?:[._]|"\s*:\s*\{[^{}]*")(?:statement|query[._]text)|redis[._]raw_command))re";
    // A Redis command, up to its credentials
    const std::string redis =
        R"re((?:(?:auth|(?:hello|migrate) [^\n]*? auth2?|config set (?:[^\n]*? )??(?:requirepass|masterauth)) +)re"
        R"re(|acl setuser [^\n]*? [<>#!])))re";
    const std::vector<std::string_view> redis_words = {"auth ", "auth2 ", "requirepass", "setuser"};
    // Arguments other than the placeholders of instrumentation: `? ?` and `[2 other arguments]`
    const std::string unmasked = R"re((?:;|[? ]*(?:[^?;\s\["'\\]|\\[^n"]|\[[0-9]*[^0-9 "'\\])))re";
    const std::string parameter = R"re([^\s&;#"'<\\]+)re";
    // The `@` after a password, but not before an image's digest
    const std::string host = R"re((@(?:[^s]|s[^h]|sh[^a]|sha[^0-9]|$)))re";
    return {
        {{"eyj"}, word_start + R"(eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*)"},  // JWT
        {{"bearer ", "basic "},
         word_start + R"((?:[Bb]earer +[\w.~+/-]{16,}=*|[Bb]asic +[A-Za-z0-9+/]{12,}={1,2}))",
         Scope::tokens},
        {{"bearer ", "basic "},
         word_start + R"((?:[Bb]earer +(?:[\w.~+/-]{15,}[0-9][\w.~+/-]*|[\w.~+/-]*[0-9][\w.~+/-]{12,})=*)"
                      R"(|[Bb]asic +[A-Za-z0-9+/]{12,}={1,2}))",
         Scope::credentials},
        {{"ghp_", "gho_", "ghu_", "ghs_", "ghr_", "github_pat_", "glpat-", "xox"},  // GitHub, GitLab and Slack
         word_start +
             R"((?:gh[pousr]_[A-Za-z0-9]{36,}|github_pat_\w{22,}|glpat-[\w-]{20,}|xox[abposr]-[A-Za-z0-9-]{10,}))"},
        {{"akia", "asia"}, word_start + R"((?:AKIA|ASIA)[0-9A-Z]{16}\b)", Scope::tokens},  // AWS
        {{"aiza"}, word_start + R"(AIza[\w-]{35})"},                                       // Google
        {{"k_live_", "k_test_", "sk-", "bf_"},                                             // Stripe, OpenAI and Belfry
         word_start + R"((?:[sr]k_(?:live|test)_[A-Za-z0-9]{16,}|sk-[\w-]{20,}|bf_[ailr]_\w{20,}))",
         Scope::tokens},
        {{"k_live_", "k_test_", "sk-"},
         word_start +
             R"((?:[sr]k_(?:live|test)_[A-Za-z0-9]{16,}|sk-(?:(?:proj|ant|svcacct|admin)-[\w-]{40,}|[A-Za-z0-9]{32,})))",
         Scope::credentials},
        {{"bf_a", "bf_i", "bf_l", "bf_r"}, R"((bf_[ailr]_(?:[a-z2-7]{10}_)?)[a-z2-7]{52}\b)"},
        {{"key-----"}, R"(-----BEGIN [A-Z ]*PRIVATE KEY-----(?:[^-]|-[^-])*(?:-----END [A-Z ]*PRIVATE KEY-----)?)"},
        {{"hooks", "telegram"},
         R"re((?i)(hooks\.slack\.com/services/\w+/\w+/|discord(?:app)?\.com/api/webhooks/[0-9]+/)re"
         R"re(|api\.telegram\.org/(?:file/)?bot[0-9]+:)[\w-]+)re"},

        // Connection strings. JSON may escape slashes, and SMTP and Azure user names contain an `@`.
        {{}, R"re((:\\*/\\*/[^/\s:"']*:)[^/\s"']+)re" + host},
        {{},  // an unescaped `/` in the password, unlike a port, a variable or a drive letter
         R"re((:\\*/\\*/(?:[\w.%+-]{2,}:|[\w.%+-]?:\b))(?:[0-9]+[^0-9/?#\\\s"',<>@]|\$[^{\s"'@]|[^0-9$\s"',<>@]))re"
         R"re([^\s"',<>@:]*)re" +
             host},
        {{}, R"re((\w:)[^\s:"']+(@(?:tcp|unix)\())re"},  // Go's MySQL driver
        {{},                                             // the same without a protocol, and Snowflake
         R"re(((?:^|[\s"',<>=])[\w.-]+:)(?:[^\s"',<>@/][^\s"',<>@]*)?[^\s"',<>@/:])re"
         R"re((@(?:(?:\([^\s()]*\))?\\?/[\w-]*(?:[?\s"',<>]|\\+"|$)|[\w.-]+\.snowflakecomputing\.)))re",
         Scope::tokens},
        {{}, R"re((jdbc:oracle:[^/\s"'@]+/)[^\s"'@]+(@))re"},
        {{"auth:", "auth\"", "auth'", "auth\\"},
         R"re((?i)(\bauth\\?["']?: ?\\?["'][^\s:"'\\]*:)[^"'\\]+)re"},                       // Node.js
        {{"&p=", "?u="}, R"re(((?:^|[?&])u=[^\s"']*?&p=))re" + parameter, Scope::captured},  // InfluxDB and Subsonic
        {{"&u="}, "([?&]p=)" + parameter + R"re((&(?:[^\s"']*?&)??u=))re", Scope::captured},
        {{"/#t="}, "(/#t=)" + parameter, Scope::captured},  // the link of `belfry open`

        // Commands and statements
        {{"curl ", "curl\""}, R"re((\bcurl[ "](?:[^\n|;&]*?[ "])??(?:-u|--user)[ =",']+[^\s:"']*:)[^\s"'\\]+)re"},
        {{"mysql ", "mysqldump ", "mysqladmin "},
         R"re((\bmysql(?:dump|admin)?(?: [^\n|;&"]*?)?? -p)(?:'[^']*'|[^\s"'\\]+))re",
         Scope::tokens},
        {{"mysql ", "mysqldump ", "mysqladmin "},
         R"re((\bmysql(?:dump|admin)?(?: [^\n|;&"]*?)?? -(?:u|-user)[^\n|;&"]*? -p)(?:'[^']*'|[^\s"'\\]+))re",
         Scope::credentials},
        {{"sshpass "}, R"re((\bsshpass +-p *)(?:'[^']*'|"[^"]*"|[^\s"'\\]+))re"},
        {{"password ", "identified "}, R"re((?i)(\b(?:password|identified(?: with \w+)? by) +')(?:[^']|'')+)re"},
        {{"cookie("}, R"re((?i)(\bCookie\([^()]*?\bvalue=)(?:"(?:[^"\\]|\\.)*"|b?'(?:[^'\\]|\\.)*'))re"},  // Python
        // A Redis password can contain spaces and quotes, so the rest of the line or string is redacted.
        {redis_words, R"re((?i)((?:^ *|\n|; ?))re" + redis + R"re((?:\\?["']|)re" + unmasked + R"re()[^\r\n]*)re",
         Scope::statement},
        {redis_words,
         statement + R"re(\\?"?\s*[:=]\s*\\?"(?:[^"]*?(?:\\n|; ?))??)re" + redis + unmasked + R"re((?:[^"\\]|\\.)*)re"},
        {redis_words,
         statement + R"re('?\s*[:=]\s*'(?:[^']*?(?:\\n|; ?))??)re" + redis + unmasked + R"re((?:[^'\\]|\\.)*)re"},
    };
}

}  // namespace belfry::redact
