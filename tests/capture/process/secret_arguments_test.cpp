#include "capture/process/secret_arguments.h"

#include <doctest/doctest.h>

#include <vector>

namespace belfry::capture {
namespace {

TEST_CASE("command lines: the credential options of known programs are redacted") {
    const std::pair<std::vector<std::string_view>, std::string_view> rows[] = {
        {{"/usr/bin/mariadb", "-P3306", "-pa b", "shop"}, "/usr/bin/mariadb -P3306 -p[token] shop"},
        {{"python3", "/bin/supervisorctl", "-p", "x", "pid"}, "python3 /bin/supervisorctl -p [token] pid"},
        {{"kcat", "-X", "sasl.password", "x", "-X", "a.b", "y"}, "kcat -X sasl.password [token] -X a.b y"},
        {{"nodetool", "-p", "7199", "-pw", "x"}, "nodetool -p 7199 -pw [token]"},
        {{"cp", "db.password", "backup"}, "cp db.password backup"},
        {{"mysql", "-p", "shop"}, "mysql -p shop"},
        {{"sudo", "redis-cli", "-p", "1", "-a", "a b", "ping"}, "sudo redis-cli -p 1 -a [token] ping"},
        {{"server", "--requirepass", "x", "--masterauth=y"}, "server --requirepass [token] --masterauth=[token]"},
        {{"curl", "-su", "ann:x", "-bsid=y", "--user", "ann:z", "h"}, "curl -su [token] -b[token] --user [token] h"},
        {{"sh", "-c", "cd /;curl -u 'ann:a b'  h"}, "sh -c cd /;curl -u [token]  h"},
        {{"ssh", "-p22", "-a", "-u", "host"}, "ssh -p22 -a -u host"},
        {{"app", "--db-pass", "x", "-password", "y", "-passin=z"},
         "app --db-pass [token] -password [token] -passin=[token]"},
        {{"app", "--no-password", "a", "--token-file", "b", "--bypass", "c"},
         "app --no-password a --token-file b --bypass c"},
        {{"app", "-api-key", "x", "-cache-key", "y"}, "app -api-key [token] -cache-key y"},
        {{"curl", "-u"}, "curl -u"},
    };
    for (const auto& [arguments, expected] : rows)
        CHECK(join_without_secrets(arguments) == expected);
}

}  // namespace
}  // namespace belfry::capture
