#include "capture/protocol/redis_command.h"

#include "base/ascii.h"
#include "capture/protocol/row_text.h"

#include <algorithm>
#include <unordered_map>

namespace belfry::capture {
namespace {

struct RedisCommandGroup {
    std::string_view fields;  // names of the arguments; the last one takes the rest as a list
    std::string_view names;
};

constexpr std::string_view REDIS_SUBCOMMAND = "subcommand";
/// A longer argument is a value, not the name of a secret.
constexpr size_t REDIS_KEY_BYTES_MAX = 128;

constexpr RedisCommandGroup REDIS_COMMAND_GROUPS[] = {
    {"key options",
     "GET GETDEL GETEX INCR DECR STRLEN TTL PTTL EXPIRETIME PEXPIRETIME PERSIST TYPE DUMP HGETALL HKEYS HVALS HLEN "
     "HRANDFIELD LLEN LPOP RPOP SCARD SMEMBERS SPOP SRANDMEMBER ZCARD ZPOPMIN ZPOPMAX ZRANDMEMBER XLEN XADD XTRIM "
     "XRANGE XREVRANGE XACK XDEL XCLAIM XAUTOCLAIM XPENDING XSETID ZADD SORT SORT_RO BITCOUNT BITPOS BITFIELD "
     "BITFIELD_RO GEOADD GEODIST GEOHASH GEOPOS GEOSEARCH GEORADIUS GEORADIUSBYMEMBER HEXPIRE HPEXPIRE HTTL HPERSIST"},
    {"key value options", "SET SETNX GETSET APPEND"},
    {"key seconds value options", "SETEX"},
    {"key milliseconds value options", "PSETEX"},
    {"key seconds options", "EXPIRE"},
    {"key milliseconds options", "PEXPIRE"},
    {"key timestamp options", "EXPIREAT PEXPIREAT"},
    {"key increment options", "INCRBY INCRBYFLOAT"},
    {"key decrement options", "DECRBY"},
    {"key field options", "HGET HEXISTS HSTRLEN"},
    {"key field increment options", "HINCRBY HINCRBYFLOAT"},
    {"key field", "HMGET HDEL"},
    {"key field_value", "HSET HMSET HSETNX"},
    {"key element", "LPUSH RPUSH LPUSHX RPUSHX PFADD"},
    {"key member", "SADD SREM SISMEMBER SMISMEMBER ZREM ZSCORE ZMSCORE ZRANK ZREVRANK"},
    {"key start stop options", "LRANGE LTRIM ZRANGE ZREVRANGE ZREMRANGEBYRANK GETRANGE"},
    {"key min max options", "ZCOUNT ZLEXCOUNT ZRANGEBYSCORE ZRANGEBYLEX ZREMRANGEBYSCORE ZREMRANGEBYLEX"},
    {"key cursor options", "HSCAN SSCAN ZSCAN"},
    {"key", "DEL UNLINK EXISTS TOUCH MGET WATCH SINTER SUNION SDIFF PFCOUNT"},
    {"cursor options", "SCAN"},
    {"channel message options", "PUBLISH SPUBLISH"},
    {"channel", "SUBSCRIBE UNSUBSCRIBE SSUBSCRIBE SUNSUBSCRIBE"},
    {"pattern", "PSUBSCRIBE PUNSUBSCRIBE"},
    {"script numkeys arguments", "EVAL EVAL_RO"},
    {"sha1 numkeys arguments", "EVALSHA EVALSHA_RO"},
    {REDIS_SUBCOMMAND,
     "ACL CLIENT CLUSTER COMMAND CONFIG DEBUG FUNCTION LATENCY MEMORY MODULE OBJECT PUBSUB SCRIPT SENTINEL SLOWLOG "
     "XGROUP XINFO"},
    {"",
     "ASKING AUTH BGREWRITEAOF BGSAVE BITOP BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN COPY DBSIZE "
     "DISCARD ECHO EXEC FAILOVER FCALL FCALL_RO FLUSHALL FLUSHDB GEOSEARCHSTORE GETBIT HELLO INFO KEYS LASTSAVE LCS "
     "LINDEX LINSERT LMOVE LMPOP LPOS LREM LSET MIGRATE MONITOR MOVE MSET MSETNX MULTI PFMERGE PING PSYNC QUIT "
     "RANDOMKEY READONLY READWRITE RENAME RENAMENX REPLCONF REPLICAOF RESET RESTORE ROLE RPOPLPUSH SAVE SDIFFSTORE "
     "SELECT SETBIT SETRANGE SHUTDOWN SINTERCARD SINTERSTORE SLAVEOF SMOVE SUNIONSTORE SWAPDB SYNC TIME UNWATCH WAIT "
     "WAITAOF XREAD XREADGROUP ZDIFF ZDIFFSTORE ZINCRBY ZINTER ZINTERCARD ZINTERSTORE ZMPOP ZRANGESTORE "
     "ZREVRANGEBYLEX ZREVRANGEBYSCORE ZUNION ZUNIONSTORE RESTORE-ASKING"},
};

/// Commands whose arguments are not secret beyond the value of a secret key: options, ranges or other keys.
constexpr std::string_view REDIS_SINGLE_VALUE_COMMANDS[] = {"SET",    "MSET",    "MSETNX", "MGET",   "GETEX",
                                                            "DEL",    "UNLINK",  "EXISTS", "WATCH",  "LRANGE",
                                                            "EXPIRE", "PEXPIRE", "EVAL",   "EVALSHA"};

/// Prefixes of the commands that can return the content of a key that is not their first argument.
constexpr std::string_view REDIS_MULTI_KEY_READS[] = {"EVAL",  "FCALL",  "XREAD",  "BL",     "BR",     "BZ",   "LMPOP",
                                                      "ZMPOP", "SUNION", "SINTER", "ZUNION", "ZINTER", "ZDIFF"};

std::string_view take_redis_word(std::string_view& words) {
    const std::string_view word = words.substr(0, words.find(' '));
    words.remove_prefix(std::min(word.size() + 1, words.size()));
    return word;
}

/// The fields of each command.
const std::unordered_map<std::string_view, std::string_view>& redis_commands() {
    static const auto commands = [] {
        std::unordered_map<std::string_view, std::string_view> all;
        for (RedisCommandGroup group : REDIS_COMMAND_GROUPS)
            while (!group.names.empty())
                all.emplace(take_redis_word(group.names), group.fields);
        return all;
    }();
    return commands;
}

/// `req_cmd` needs no permission to read, so only a word that looks like a command goes there.
std::string redis_name_of(std::string_view word) {
    constexpr size_t name_bytes_max = 32;
    std::string name = upper(word.substr(0, name_bytes_max + 1));
    const auto allowed = [](char c) { return (c >= 'A' && c <= 'Z') || c == '.' || c == '_' || c == '-'; };
    return !name.empty() && name.size() <= name_bytes_max && std::ranges::all_of(name, allowed) ? name : "UNKNOWN";
}

}  // namespace

bool is_redis_command(std::string_view name) {
    return redis_commands().contains(name);
}

RedisCommand::RedisCommand(const ParserOptions& options) : limit_(row_text_limit(options)), redact_(options.redact) {}

void RedisCommand::add(std::string_view word, uint64_t missing_bytes) {
    const bool truncated = missing_bytes > 0;
    damaged_ = damaged_ || (truncated && word.size() + missing_bytes <= REDIS_KEY_BYTES_MAX);
    if (name_.empty()) return set_name(truncated ? "" : word);
    if (std::exchange(wants_subcommand_, false)) {
        name_.append(" ").append(redis_name_of(truncated ? "" : word));
        return;
    }
    if (omits_values_ && name_ != "CLIENT REPLY" && name_ != "REPLCONF") {
        ++argument_count_;
        return;
    }
    const bool secret = redact_ && (damaged_ || is_secret(word));
    has_secrets_ = has_secrets_ || secret;
    ++argument_count_;
    if (full_) return;
    const size_t room = limit_ - std::min(limit_, json_.text().size());
    std::string value = limit_value(secret ? REDACTED_VALUE : word, room, truncated || room == 0);
    // The arguments after one that was not captured completely are still known.
    full_ = room == 0 || value.size() > room;
    if (redact_) redact_session_key(value);
    write(value);
}

void RedisCommand::set_name(std::string_view word) {
    name_ = redis_name_of(word);
    const auto found = redis_commands().find(name_);
    const bool known = found != redis_commands().end();
    operation_ = known ? found->first : OTHER_OPERATION;
    wants_subcommand_ = known && found->second == REDIS_SUBCOMMAND;
    if (known && !wants_subcommand_) fields_ = found->second;
    is_object_ = !fields_.empty();
    if (is_object_)
        json_.begin_object();
    else
        json_.begin_array();
}

bool RedisCommand::is_secret(std::string_view argument) {
    if (operation_ == "AUTH") return true;
    // Rules that add or remove a password or its hash.
    if (name_ == "ACL SETUSER") return argument_count_ > 0 && argument.find_first_of("><#!") == 0;
    if (secrets_ahead_ > 0) {
        --secrets_ahead_;
        return true;
    }
    if (operation_ == "HELLO" || operation_ == "MIGRATE") {
        if (equals_ignoring_case(argument, "AUTH")) secrets_ahead_ = operation_ == "HELLO" ? 2 : 1;
        if (equals_ignoring_case(argument, "AUTH2")) secrets_ahead_ = 2;
        return false;
    }
    // A key, hash field or configuration parameter with the name of a secret.
    if (argument.size() > REDIS_KEY_BYTES_MAX || !is_secret_path(argument)) return false;
    names_secret_ = true;
    secrets_ahead_ = 1;
    if (operation_ == "KEYS" || operation_ == "CONFIG") return false;
    if (argument_count_ > 0) {
        has_secret_key_ |=
            std::ranges::any_of(REDIS_MULTI_KEY_READS, [&](auto prefix) { return operation_.starts_with(prefix); });
        return false;
    }
    has_secret_key_ = true;
    if (std::ranges::count(REDIS_SINGLE_VALUE_COMMANDS, operation_) == 0) secrets_ahead_ = UINT64_MAX;
    return false;
}

void RedisCommand::write(std::string_view value) {
    if (!fields_.empty()) {
        json_.key(take_redis_word(fields_));
        in_list_ = fields_.empty();
        if (in_list_) json_.begin_array();
    }
    json_.string(value);
}

std::string RedisCommand::finish() {
    if (in_list_ || !is_object_) json_.end_array();
    if (is_object_) json_.end_object();
    return json_.take();
}

bool RedisCommand::reply_is_secret() const {
    if (!redact_ || damaged_) return redact_;
    if (operation_ == "ACL") return name_ == "ACL GENPASS" || name_ == "ACL GETUSER" || name_ == "ACL LIST";
    if (name_.starts_with("SLOWLOG") || name_.starts_with("COMMANDLOG"))
        return !name_.ends_with(" LEN");  // of other commands
    return names_secret_ && operation_.find("GET") != std::string_view::npos;
}

}  // namespace belfry::capture
