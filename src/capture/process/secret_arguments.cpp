#include "capture/process/secret_arguments.h"

#include "capture/redactor.h"
#include "redact/names.h"
#include "redact/text.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace belfry::capture {
namespace {

constexpr size_t OPTION_CLUSTER_BYTES_MAX = 6;  // as in `curl -fsSLu`

/// Lists are separated by spaces.
struct SecretOptions {
    std::string_view programs;
    std::string_view letters;       // of short options
    std::string_view long_options;  // followed by `=` or by the next argument
    bool attached_only = false;     // a short option without an attached value prompts for it
};

constexpr SecretOptions ANY_PROGRAM = {
    "", "", "--requirepass --masterauth --credentials --creds -storepass -keypass -passin -passout"};
constexpr SecretOptions SECRET_OPTIONS[] = {
    {"mysql mysqladmin mysqlbinlog mysqlcheck mysqldump mysqlimport mysqlpump mysqlsh mysqlshow mysqlslap mariadb "
     "mariadb-admin mariadb-backup mariadb-binlog mariadb-check mariadb-dump mariadb-import mariabackup xtrabackup "
     "7z 7za",
     "p", "", true},
    {"redis-cli redis-benchmark valkey-cli valkey-benchmark keydb-cli", "a", "AUTH auth"},
    {"curl", "uUbE", "--user --proxy-user --oauth2-bearer --cert"},
    {"mongo mongosh mongodump mongorestore mongoexport mongoimport mongostat mongotop cqlsh cqlsh.py sshpass "
     "rabbitmqadmin supervisorctl cypher-shell couchbase-cli mydumper myloader",
     "p", ""},
    {"mosquitto_pub mosquitto_sub sqlcmd bcp ipmitool zip unzip", "P", "--pw"},
    {"ldapsearch ldapadd ldapmodify ldapdelete ldapwhoami", "w", ""},
    {"smbclient rpcclient", "U", "--user"},
    {"etcdctl", "", "--user"},
    {"nats-server", "", "--auth -auth"},
    {"snmpget snmpwalk snmpbulkwalk snmpset", "cAX", ""},
    {"nodetool", "", "-pw"},
    {"lftp", "u", ""},
    {"ab", "APC", ""},
    {"openssl", "kK", ""},
};

bool is_listed(std::string_view list, std::string_view word) {
    while (!list.empty()) {
        const std::string_view first = list.substr(0, list.find(' '));
        if (first == word) return true;
        list.remove_prefix(std::min(first.size() + 1, list.size()));
    }
    return false;
}

/// `--db-pass` and `-password`, but neither `--password-file` nor `--no-password`.
bool is_secret_option(std::string_view name) {
    constexpr std::string_view SWITCH_PREFIXES[] = {"--no-", "--ask-", "--skip-"};
    return name.starts_with('-') && secret_names().find_attribute(name) &&
           std::ranges::none_of(SWITCH_PREFIXES, [&](std::string_view prefix) { return name.starts_with(prefix); });
}

/// A program that splits `-X sasl.password=x` in place, as kcat does, leaves the name and the value as two arguments.
bool is_secret_property(std::string_view word) {
    return word.find_first_of("=/ ") == word.npos && word.find_first_of("._") != word.npos && !word.starts_with('-') &&
           is_secret_option('-' + std::string(word));
}

/// The size of the shell word at the start of `text`.
size_t shell_word_size(std::string_view text) {
    char quote = 0;
    size_t end = 0;
    for (; end < text.size() && (quote != 0 || static_cast<unsigned char>(text[end]) > ' '); ++end) {
        if (text[end] == '\\' && quote != '\'')
            ++end;
        else if (text[end] == quote)
            quote = 0;
        else if (quote == 0 && (text[end] == '"' || text[end] == '\''))
            quote = text[end];
    }
    return std::min(end, text.size());
}

/// Reads the words of one command in order. The options of every program named so far apply.
class SecretOptionScanner {
  public:
    /// Appends the redacted word to `out` and returns true if it contains a secret.
    bool redact(std::string_view word, std::string& out) {
        const size_t begin = std::exchange(secret_follows_, false) ? 0 : secret_begin(word);
        if (begin >= word.size()) return false;
        out.append(word.substr(0, begin)).append(redact::TOKEN_MARKER);
        return true;
    }

  private:
    size_t secret_begin(std::string_view word) {
        const std::string_view program = word.substr(word.find_last_of("/(;|&`") + 1);
        for (const SecretOptions& options : SECRET_OPTIONS)
            if (is_listed(options.programs, program) && std::ranges::count(active_, &options) == 0)
                active_.push_back(&options);
        if (std::exchange(follows_option_, word.starts_with('-')) && is_secret_property(word)) {
            secret_follows_ = true;
            return word.size();
        }
        for (const SecretOptions* options : active_) {
            const size_t begin = value_begin(*options, word);
            if (begin == word.npos) continue;
            secret_follows_ = begin == word.size() && !word.ends_with('=');
            return begin;
        }
        return word.npos;
    }

    /// The size of the word if the value is the next one, and `npos` if the word is not one of the options.
    static size_t value_begin(const SecretOptions& options, std::string_view word) {
        const std::string_view name = word.substr(0, word.find('='));
        if (is_listed(options.long_options, name) || is_secret_option(name))
            return std::min(name.size() + 1, word.size());
        if (word.size() < 2 || word[0] != '-' || word[1] == '-') return word.npos;
        const auto is_secret = [&](char letter) { return options.letters.find(letter) != word.npos; };
        if (options.attached_only) return is_secret(word[1]) && word.size() > 2 ? 2 : word.npos;
        if (is_secret(word[1])) return 2;
        return word.size() <= OPTION_CLUSTER_BYTES_MAX && is_secret(word.back()) ? word.size() : word.npos;
    }

    std::vector<const SecretOptions*> active_ = {&ANY_PROGRAM};
    bool secret_follows_ = false;
    bool follows_option_ = false;
};

/// An argument can be a whole command, as after `sh -c` or in a process title.
void append_shell_command(std::string_view text, std::string& out) {
    SecretOptionScanner scanner;
    while (!text.empty()) {
        const size_t size = shell_word_size(text);
        const std::string_view part = text.substr(0, std::max<size_t>(size, 1));
        if (size == 0 || !scanner.redact(part, out)) out.append(part);
        text.remove_prefix(part.size());
    }
}

}  // namespace

std::string join_without_secrets(std::span<const std::string_view> arguments) {
    SecretOptionScanner scanner;
    std::string out;
    for (const std::string_view argument : arguments) {
        if (!out.empty()) out += ' ';
        if (!scanner.redact(argument, out)) append_shell_command(argument, out);
    }
    return out;
}

}  // namespace belfry::capture
