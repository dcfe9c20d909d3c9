#pragma once

#include "base/file.h"
#include "base/json.h"
#include "capture/protocol/field_reader.h"
#include "capture/protocol/parser.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace belfry::tests {

struct RecordedChunk {
    capture::Sender sender;
    std::string bytes;
};

/// Reads tests/golden/capture/NAME.bin, whose format databases.md describes.
inline std::vector<RecordedChunk> read_recorded_chunks(const std::string& name) {
    const std::string file = read_file(real_file_system(), "tests/golden/capture/" + name + ".bin", 1 << 20).value();
    std::vector<RecordedChunk> chunks;
    for (capture::FieldReader in(file); !in.rest().empty();) {
        const capture::Sender sender = in.u8() == 'C' ? capture::Sender::client : capture::Sender::server;
        chunks.push_back({sender, std::string(in.bytes(in.be(4)))});
    }
    return chunks;
}

inline std::string big_endian(uint64_t value, size_t size) {
    std::string out;
    while (size-- > 0)
        out += static_cast<char>(value >> (8 * size));
    return out;
}

inline std::string little_endian(uint64_t value, size_t size) {
    std::string out = big_endian(value, size);
    std::ranges::reverse(out);
    return out;
}

/// Feeds a parser and renders each row as `cell | cell | ... (operation failed)`. The clock advances by one per chunk.
class ParserReplay final : capture::ExchangeSink {
  public:
    using Make = std::unique_ptr<capture::Parser> (*)(const capture::ParserOptions&);
    using State = capture::Parser::State;

    explicit ParserReplay(Make make, const capture::ParserOptions& options = {}) : parser_(make(options)) {}

    State feed(capture::Sender sender, const capture::Chunk& chunk) {
        const State state = parser_->feed(sender, chunk, *this);
        if (parser_->memory_bytes() > capture::PARSER_BYTES_MAX) FAIL("the parser exceeds its memory limit");
        return state;
    }
    State client(std::string_view bytes, uint64_t missing_bytes = 0) {
        return feed(capture::Sender::client, {bytes, missing_bytes, ++now_ns_});
    }
    State server(std::string_view bytes, uint64_t missing_bytes = 0) {
        return feed(capture::Sender::server, {bytes, missing_bytes, ++now_ns_});
    }
    void advance(int64_t duration_ns) { parser_->expire(now_ns_ += duration_ns, *this); }
    void close_socket(capture::Sender side = capture::Sender::client) {
        parser_->fail_unanswered({side, now_ns_}, *this);
        close();
    }
    [[nodiscard]] int64_t last_latency_ns() const { return times_ns.back().second - times_ns.back().first; }
    void close() { parser_->close(now_ns_, *this); }

    std::vector<std::string> rows;
    std::vector<std::pair<int64_t, int64_t>> times_ns;
    std::vector<int64_t> queue_times_ns;
    size_t discarded = 0;
    bool checks_json = false;

    void emit(const capture::Exchange& exchange) override {
        const table::Relation relation = table::script_relation(table::schema_of(exchange.table));
        // The protocol's columns follow `encrypted`.
        auto field = std::ranges::find(relation, "encrypted", &table::Field::name) + 1;
        if (relation.end() - field - (table::find_field(relation, "latency") ? 3 : 2) != std::ssize(exchange.cells))
            FAIL("the row does not have the columns of its table");
        std::string row;
        for (const table::Cell& cell : exchange.cells) {
            if (field->name == "queue_time") {
                queue_times_ns.push_back(std::get<int64_t>(cell));
                ++field;
                continue;
            }
            if (&cell != exchange.cells.data()) row += " | ";
            row += field->type == table::Type::string ? std::string(std::get<std::string_view>(cell))
                                                      : std::to_string(std::get<int64_t>(cell));
            if (checks_json && field->pattern == table::Pattern::structured)
                check_json(std::get<std::string_view>(cell));
            ++field;
        }
        if (!exchange.operation.empty() || exchange.failed)
            row.append(" (").append(exchange.operation).append(exchange.failed ? " failed)" : ")");
        if (exchange.request_count > 1) row += fmt::format(" x{}", exchange.request_count);
        rows.push_back(row);
        times_ns.emplace_back(exchange.start_ns, exchange.end_ns);
    }
    void count_discarded() override { ++discarded; }

  private:
    static void check_json(std::string_view text) {
        if (!text.empty() && !JsonView::parse(text).ok()) FAIL("invalid JSON: ", text);
    }

    std::unique_ptr<capture::Parser> parser_;
    int64_t now_ns_ = 0;
};

using ReplayRows = std::vector<std::string>;

}  // namespace belfry::tests
