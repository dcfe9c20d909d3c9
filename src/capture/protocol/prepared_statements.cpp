#include "capture/protocol/prepared_statements.h"

#include <utility>

namespace belfry::capture {

size_t PreparedStatements::Entry::memory_bytes() const {
    constexpr size_t node_bytes = 80;  // of the list and the map
    return sizeof(Entry) + node_bytes + key.size() + statement.sql.text.size() + statement.parameter_types.size();
}

void PreparedStatements::put(std::string_view key, PreparedStatement statement) {
    Entry entry{std::string(key), std::move(statement)};
    erase(entry.key);
    bytes_ += entry.memory_bytes();
    entries_.push_front(std::move(entry));
    by_key_.emplace(entries_.front().key, entries_.begin());
    while (bytes_ > PREPARED_BYTES_MAX)
        erase(entries_.back().key);
}

const PreparedStatement* PreparedStatements::find(std::string_view key) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) return nullptr;
    entries_.splice(entries_.begin(), entries_, found->second);
    return &found->second->statement;
}

const PreparedStatement* PreparedStatements::find_to_execute(std::string_view key,
                                                             SqlDialect dialect,
                                                             const ParserOptions& options) {
    const PreparedStatement* found = find(key);
    if (found == nullptr || !found->sql.is_unexamined || !options.keeps_values()) return found;
    SqlStatement& sql = entries_.front().statement.sql;
    const SqlStatement examined = read_sql_statement(sql.text, false, dialect, options);
    sql.secret_parameters = examined.secret_parameters;
    sql.has_secrets = examined.has_secrets;
    sql.is_unexamined = false;
    return found;
}

void PreparedStatements::set_preparation_ns(std::string_view key, int64_t duration_ns) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) return;
    if (auto& longest_ns = found->second->statement.preparation_ns) longest_ns = std::max(*longest_ns, duration_ns);
}

std::optional<int64_t> PreparedStatements::take_preparation_ns(std::string_view key) {
    const auto found = by_key_.find(key);
    return found == by_key_.end() ? std::nullopt : std::exchange(found->second->statement.preparation_ns, std::nullopt);
}

void PreparedStatements::erase(std::string_view key) {
    const auto found = by_key_.find(key);
    if (found == by_key_.end()) return;
    const auto entry = found->second;
    bytes_ -= entry->memory_bytes();
    by_key_.erase(found);
    entries_.erase(entry);
}

void PreparedStatements::clear() {
    by_key_.clear();
    entries_.clear();
    bytes_ = 0;
}

}  // namespace belfry::capture
