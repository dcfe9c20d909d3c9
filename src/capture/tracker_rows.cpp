#include "capture/tracker_rows.h"

#include "base/hash.h"
#include "base/json.h"
#include "base/result.h"
#include "base/utf8.h"
#include "capture/binary_secrets.h"
#include "capture/endpoint.h"
#include "capture/flat_json.h"
#include "capture/protocol/row_text.h"
#include "table/short_text.h"

namespace belfry::capture {
namespace {

/// Whether the bytes, which begin with invalid UTF-8, are an image or the like. As text, that is unreadable and expensive to redact.
bool begins_binary_data(std::string_view bytes) {
    constexpr size_t SAMPLE_BYTES = 128;
    if (bytes.size() < SAMPLE_BYTES) return false;
    size_t unreadable = 0;
    for (size_t at = 0; at < SAMPLE_BYTES;) {
        const auto byte = static_cast<uint8_t>(bytes[at]);
        const size_t length = byte >= 0x80 ? utf8_length(bytes.substr(at)) : byte >= '\t' ? 1 : 0;
        unreadable += length == 0 ? 1 : 0;
        at += std::max<size_t>(length, 1);
    }
    return unreadable > SAMPLE_BYTES / 4;
}

/// At most `size` bytes, without a secret that only the bytes after them identify.
std::string_view safe_prefix(std::string_view bytes, size_t size) {
    const std::string_view prefix = bytes.substr(0, size);
    if (begins_like_binary(prefix) && contains_secret_name(bytes)) return "";
    const size_t last = prefix.find_last_of(": \n");  // as in user:password@host
    return last != prefix.npos && prefix[last] == ':' ? prefix.substr(0, last + 1) : prefix;
}

}  // namespace

ExchangeWriter::ExchangeWriter(const CaptureConfig& config,
                               table::RowSink& sink,
                               const TrackerCallbacks& callbacks,
                               TrackerStats& stats)
    : sink_(sink),
      callbacks_(callbacks),
      stats_(stats),
      body_bytes_max_(config.body_bytes_max),
      policy_(config, callbacks),
      subject_pattern_(std::bind_front(&DetailPolicy::subject_pattern, &policy_)) {
    if (config.redact) redactor_.emplace();
    for (const table::Schema& schema : table::schemas()) {
        const auto has = [&](std::string_view name) { return table::find_field(schema.relation, name).has_value(); };
        Layout& layout = layouts_.emplace_back(Layout{.local = has("local_addr"),
                                                      .encrypted = has("encrypted"),
                                                      .latency = has("latency"),
                                                      .remote_upid = has("remote_upid"),
                                                      .has_payloads = schema.has_payloads(),
                                                      .column_count = schema.relation.size()});
        // time_, upid, remote_addr, remote_port and trace_role are always there
        layout.first_own = 5U + 2U * layout.local + layout.encrypted;
        for (size_t index = layout.first_own; index < layout.column_count; ++index) {
            if (schema.relation[index].type != table::Type::string) continue;
            const bool has_size =
                index + 1 < layout.column_count && schema.relation[index + 1].semantic == table::Semantic::bytes;
            const table::Field& field = schema.relation[index];
            layout.texts.push_back({.index = index,
                                    .has_size = has_size,
                                    .is_payload = field.payload,
                                    .is_headers = field.name.ends_with("headers"),
                                    .reducer = metadata_reducer(schema.id, field.name)});
        }
    }
}

[[gnu::flatten]] void ExchangeWriter::emit(const Exchange& exchange) {
    Layout& layout = layouts_[static_cast<size_t>(exchange.table)];
    const ExchangeSide side = side_of(exchange);
    ++stats_.exchanges;
    if (SocketEnd* end = connection_->end.get()) end->update(end->own.has_rows[is_plaintext()], true);
    if (exchange.table != table::TableId::http2_messages) {
        is_ignored_ = policy_.is_ignored(exchange);
        is_requested_ = policy_.is_metadata_mode() && policy_.is_requested(exchange);
    }
    if (is_ignored_) return;
    Exchange stored = exchange;
    stored.target = {};
    stored.cells = fill_row(layout, exchange, side);
    stored.route = policy_.route_of(exchange, side.role);
    if (policy_.is_metadata_mode())
        reduce_to_metadata(layout, exchange, stored);
    else
        redact_row(layout, stored);
    if (layout.remote_upid && !side.remote_traced && may_precede_client(exchange))
        defer(side, stored);
    else
        write(row_, side, stored);
}

void ExchangeWriter::reduce_to_metadata(Layout& layout, const Exchange& parsed, Exchange& stored) {
    for (TextColumn& column : layout.texts) {
        auto& text = std::get<std::string_view>(row_[column.index]);
        if (column.is_payload && is_requested_) {
            // `req_path` needs no permission, so the path goes into the headers, where HTTP/2 has it too.
            if (&column == layout.texts.data() && !parsed.path.empty() && text.find(R"(":path":)") == text.npos) {
                std::string& headers = texts_.emplace_back(R"({":path":)");
                append_json_string(headers, parsed.target);
                text = headers.append(text.size() > 2 ? "," : "").append(text.substr(1));
            }
            if (!text.empty()) clean_cell(column, text);
            continue;
        }
        column.metadata.clear();
        if (column.reducer != nullptr) column.reducer({text, parsed, stored.route, subject_pattern_}, column.metadata);
        if (!is_utf8(column.metadata)) column.metadata = to_valid_utf8(column.metadata);
        text = column.metadata;
    }
    if (layout.has_payloads) row_.back() = int64_t{!is_requested_};
    // The operations of the other protocols are static text.
    if (parsed.table == table::TableId::http_events) stored.operation = valid_method(parsed.operation);
    stored.path = stored.route;
    stored.host = valid_host(parsed.host);
}

void ExchangeWriter::redact_row(Layout& layout, Exchange& stored) {
    const bool is_http2 = layer_->conversation.protocol() == Protocol::http2;
    std::array unchecked = {&stored.operation, &stored.path, &stored.host};
    for (TextColumn& column : layout.texts) {
        auto& text = std::get<std::string_view>(row_[column.index]);
        if (text.empty()) continue;
        if (!(is_http2 ? clean_http2_cell(stored.table, column, text) : clean_cell(column, text))) continue;
#pragma GCC unroll 3
        for (std::string_view*& label : unchecked)  // the beginning of a cell without secrets has none
            if (label != nullptr && label->data() == text.data() && label->size() <= text.size()) label = nullptr;
    }
    for (std::string_view* label : unchecked)
        if (label != nullptr && callbacks_.on_exchange) *label = clean_label(*label);
}

ExchangeSide ExchangeWriter::side_of(const Exchange& exchange) const {
    const Role role = layer_->conversation.role();
    const SocketEnd* end = connection_->end.get();
    return {connection_->upid,
            role,
            layer_->conversation.protocol(),
            connection_->remote.endpoint,
            exchange.is_span_export && role == Role::client,
            connection_->netns_inode,
            end != nullptr ? end->other.upid : table::Uint128{},
            end != nullptr && end->other.has_rows[is_plaintext()]};
}

void ExchangeWriter::write(std::span<const table::Cell> row, const ExchangeSide& side, const Exchange& exchange) {
    sink_.append(exchange.table, row);
    if (callbacks_.on_exchange) callbacks_.on_exchange(side, exchange);
}

bool ExchangeWriter::may_precede_client(const Exchange& exchange) const {
    const SocketEnd* end = connection_->end.get();
    if (end == nullptr || layer_->conversation.role() != Role::server ||
        (end->is_accepted && end->other.upid == table::Uint128{}))
        return false;
    return connection_->transport == Transport::datagram ||
           exchange.end_ns - layer_->first_ns < SocketPairs::LATE_EVENT_NS;
}

[[gnu::noinline]] void ExchangeWriter::defer(const ExchangeSide& side, const Exchange& exchange) {
    DeferredRow& row = deferred_.emplace_back(DeferredRow{connection_->end, is_plaintext(), side, exchange, row_});
    row.exchange.cells = {row.cells.data() + (exchange.cells.data() - row_.data()), exchange.cells.size()};
    const auto for_each_text = [&](const auto& visit) {
        for (std::string_view* label :
             {&row.exchange.operation, &row.exchange.path, &row.exchange.host, &row.exchange.route})
            visit(*label);
        for (table::Cell& cell : row.cells)
            if (auto* text = std::get_if<std::string_view>(&cell)) visit(*text);
    };
    size_t bytes = 0;
    for_each_text([&](std::string_view text) { bytes += text.size(); });
    row.text.resize(bytes);
    char* next = row.text.data();
    for_each_text([&](std::string_view& text) {
        text = {std::exchange(next, std::ranges::copy(text, next).out), text.size()};
    });
    deferred_bytes_ += bytes;
}

bool ExchangeWriter::is_due(const DeferredRow& row, int64_t now_ns) const {
    constexpr size_t ROWS_MAX = 2048;
    constexpr size_t BYTES_MAX = 2 << 20;
    // The clock can also be set back.
    return row.end->other.has_rows[row.is_plaintext] || deferred_.size() > ROWS_MAX || deferred_bytes_ > BYTES_MAX ||
           std::abs(now_ns - row.exchange.end_ns) >= SocketPairs::LATE_EVENT_NS;
}

void ExchangeWriter::write_oldest_deferred() {
    DeferredRow& row = deferred_.front();
    row.side.remote_upid = row.end->other.upid;
    row.side.remote_traced = row.end->other.has_rows[row.is_plaintext];
    const auto end = row.cells.end() - (layouts_[static_cast<size_t>(row.exchange.table)].has_payloads ? 1 : 0);
    end[-2] = row.side.remote_upid;
    end[-1] = static_cast<int64_t>(row.side.remote_traced);
    write(row.cells, row.side, row.exchange);
    deferred_bytes_ -= row.text.size();
    deferred_.pop_front();
}

void ExchangeWriter::note_loss(Protocol protocol, int64_t time_ns) {
    using enum table::TableId;
    constexpr std::pair<Protocol, table::TableId> TABLES[] = {
        {Protocol::http2, http_events},      {Protocol::http2, http2_messages}, {Protocol::http, http_events},
        {Protocol::mysql, mysql_events},     {Protocol::cql, cql_events},       {Protocol::pgsql, pgsql_events},
        {Protocol::dns, dns_events},         {Protocol::redis, redis_events},   {Protocol::nats, nats_events},
        {Protocol::mongodb, mongodb_events}, {Protocol::kafka, kafka_events},   {Protocol::mux, mux_events},
        {Protocol::amqp, amqp_events},       {Protocol::tls, tls_events}};
    for (const auto& [source, id] : TABLES)
        if (source == protocol) sink_.note_loss(id, time_ns);
}

bool ExchangeWriter::server_read_since(int64_t time_ns) {
    if (!connection_->end) return false;
    const auto server = connection_->end->other_end.lock();
    return (server ? server->own : connection_->end->other).request_ns >= time_ns;
}

void ExchangeWriter::resolved(const Endpoint& address, std::string_view name) {
    if (!callbacks_.on_dns_answer) return;
    callbacks_.on_dns_answer(address_text(address),
                             redactor_ && !policy_.is_metadata_mode() ? redactor_->redact(name) : to_valid_utf8(name));
}

std::span<table::Cell> ExchangeWriter::fill_row(const Layout& layout,
                                                const Exchange& exchange,
                                                const ExchangeSide& side) {
    const size_t common_count = layout.first_own + layout.latency + 2U * layout.remote_upid + layout.has_payloads;
    INVARIANT(common_count + exchange.cells.size() == layout.column_count,
              "a parser gives one cell per column of its protocol");
    if (exchange.table != table::TableId::http2_messages) {
        if (!texts_.empty()) texts_.clear();
        http2_cells_.clear();
    }
    row_.resize(layout.column_count);
    table::Cell* next = row_.data();
    const auto add = [&](auto value) { std::construct_at(next++, value); };
    const auto add_endpoint = [&](const NamedEndpoint& named) {
        add(std::string_view(named.address));
        add(int64_t{named.endpoint.port});
    };
    // A schedule may already have run the window of a response whose end is noticed late.
    constexpr int64_t LATE_ROW_NS = 1'000'000'000;
    add(now_ns_ - exchange.end_ns > LATE_ROW_NS ? now_ns_ : exchange.end_ns);
    add(side.upid);
    add_endpoint(connection_->remote);
    if (layout.local) add_endpoint(connection_->local);
    add(static_cast<int64_t>(side.role));
    if (layout.encrypted) add(int64_t{is_plaintext()});
    const std::span own(next, exchange.cells.size());
    next = std::copy(exchange.cells.begin(), exchange.cells.end(), next);
    if (layout.latency) add(std::max<int64_t>(0, exchange.end_ns - exchange.start_ns));
    if (layout.remote_upid) {
        add(side.remote_upid);
        add(static_cast<int64_t>(side.remote_traced));
    }
    if (layout.has_payloads) add(int64_t{0});
    return own;
}

bool ExchangeWriter::clean_cell(TextColumn& column, std::string_view& text) {
    constexpr size_t REMEMBERED_BYTES_MAX = 1024;
    // The size of the whole body also reveals truncation by a gap.
    const bool is_partial = column.has_size && std::get<int64_t>(row_[column.index + 1]) > std::ssize(text);
    const bool is_whole = !is_partial && text.size() < body_bytes_max_ && !has_truncation_marker(text);
    if (is_whole && table::same_text(text, column.last_clean)) return true;
    const std::string_view original = text;
    if (!column.is_headers || !redactor_ || !has_clean_headers(text))
        text = clean(text, is_whole ? Redactor::Extent::whole : Redactor::Extent::truncated);
    if (text.data() != original.data()) return false;
    if (is_whole && text.size() <= REMEMBERED_BYTES_MAX) column.last_clean = text;
    return true;
}

bool ExchangeWriter::has_clean_headers(std::string_view json) {
    new_headers_.clear();
    new_header_hashes_.clear();
    size_t seen_bytes = 1;
    for_each_json_member(json, [&](const JsonMember& header) {
        seen_bytes += header.text.size() + 1;
        const uint64_t hash = hash64(header.text);
        if (clean_headers_[hash % clean_headers_.size()] == hash) return;
        (new_headers_ += new_headers_.empty() ? '{' : ',') += header.text;
        new_header_hashes_.push_back(hash);
    });
    if (seen_bytes != json.size()) return false;
    if (!new_headers_.empty() && clean(new_headers_ += '}').data() != new_headers_.data()) return false;
    for (const uint64_t hash : new_header_hashes_)
        clean_headers_[hash % clean_headers_.size()] = hash;
    return true;
}

[[gnu::noinline]] bool ExchangeWriter::clean_http2_cell(table::TableId table,
                                                        TextColumn& column,
                                                        std::string_view& text) {
    for (const auto& [original, cleaned] : http2_cells_) {
        if (table != table::TableId::http2_messages || original.data() != text.data()) continue;
        text = cleaned;
        return false;
    }
    const std::string_view original = text;
    const bool is_unchanged = clean_cell(column, text);
    http2_cells_.emplace_back(original, text);
    return is_unchanged;
}

std::string_view ExchangeWriter::clean_label(std::string_view text) {
    if (text.empty() || table::same_text(text, last_clean_label_)) return text;
    const std::string_view out = clean(text);
    if (out.data() == text.data()) last_clean_label_ = text;
    return out;
}

std::string_view ExchangeWriter::clean(std::string_view text, Redactor::Extent extent) {
    redact::ByteClasses classes = redact::ByteClasses::of(text);
    if (classes.may_have(redact::ByteClasses::NON_ASCII) && !is_utf8(text)) {
        if (const size_t valid = utf8_prefix(text); begins_binary_data(text.substr(valid))) {
            const std::string_view kept = redactor_ ? safe_prefix(text, valid) : text.substr(0, valid);
            return texts_.emplace_back(clean(kept, Redactor::Extent::truncated)).append(BINARY_TEXT);
        }
        text = texts_.emplace_back(to_valid_utf8(text));
        classes = redact::ByteClasses::of(text);
    }
    if (!redactor_) return text;
    std::optional<std::string> redacted = redactor_->find_and_redact(text, extent, classes);
    return redacted ? texts_.emplace_back(std::move(*redacted)) : text;
}

}  // namespace belfry::capture
