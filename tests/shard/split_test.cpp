#include "shard/split.h"

#include "cluster/forwarding/forwarded_samples.h"
#include "codec/log_lines_record.h"
#include "codec/otlp_spans.h"
#include "codec/span_record.h"
#include "ingest/logs/line_builder.h"
#include "shard/wire_types.h"
#include "support/random_spans.h"

#include <doctest/doctest.h>

#include <set>

namespace belfry::split_test {
namespace {

/// Each span with its resource and scope, encoded on its own.
void add_encoded_spans(const model::SpanBatch& batch, std::multiset<std::string>& out) {
    for (const model::Span& span : batch.spans) {
        model::SpanBatch one = batch;
        one.resources = {batch.resource_of(span)};
        one.scopes = {batch.scopes[span.scope]};
        one.spans = {span};
        one.scopes[0].resource = one.spans[0].scope = 0;
        std::string message;
        codec::encode_otlp_spans(one, message);
        out.insert(std::move(message));
    }
}

std::string_view payload_of(const shard::Piece& piece) {
    CHECK(piece.bytes.size() < 1'000'000);
    return shard::parse_record(piece.bytes).value().payload;
}

TEST_CASE("stored data keeps its shard in every version") {
    CHECK(shard::shard_of_key("default", "cart", 1'000) == 374);
    CHECK(shard::shard_of_trace("default", {1, 2, 3}, 1'000) == 740);
    CHECK(hash128("labels").low == 11422211593707511729ULL);
    CHECK(shard::parse_record("\x02\x01").error().code == Code::corrupt);
}

TEST_CASE("a record of samples is compressed if that saves space, and its truncation is detected") {
    std::string buffer;
    for (const std::string& payload : {std::string(), std::string("short"), std::string(5'000, 'x')}) {
        shard::Piece piece(0, shard::RecordKind::samples, payload);
        const size_t bytes = piece.bytes.size();
        shard::compress_samples(piece);
        CHECK(piece.bytes.size() <= std::min<size_t>(bytes, 100));
        CHECK(shard::expanded_bytes(piece.bytes) == bytes);
        shard::RecordView record = shard::parse_record(piece.bytes).value();
        CHECK(shard::samples_of(record, buffer).value() == payload);
        while (piece.bytes.size() < bytes && !record.payload.empty()) {
            record.payload.remove_suffix(1);
            CHECK(shard::samples_of(record, buffer).error().code == Code::corrupt);
        }
    }
}

TEST_CASE("every span goes to the shard of its trace, and survives a read from there") {
    for (uint64_t seed = 0; seed < 30; ++seed) {
        CAPTURE(seed);
        tests::RandomSpans random(seed);
        const model::SpanBatch batch = random.batch();
        std::multiset<std::string> sent;
        std::multiset<std::string> received;
        add_encoded_spans(batch, sent);
        const shard::Pieces pieces = shard::split_spans("t", batch, 3).value();
        for (const shard::Piece& piece : pieces) {
            codec::DecodedSpans spans;
            REQUIRE(codec::decode_span_record(payload_of(piece), spans).ok());
            for (const model::Span& span : spans.batch.spans)
                CHECK(shard::shard_of_trace(spans.tenant, span.trace_id, 3) == piece.shard);
            const std::string page = shard::to_wire(spans.batch);
            model::SpanBatch read;
            REQUIRE(shard::WireReader(page).read(read).ok());
            add_encoded_spans(read, received);
        }
        CHECK(sent == received);
    }
}

TEST_CASE("a long log stream is cut into records that keep its lines and their order") {
    const model::Labels labels{{"app", "shop"}};
    model::LogLines lines;
    lines.tenant = "t";
    const std::string text(100'000, 'x');
    for (uint32_t line = 0; line < 30; ++line) {
        lines.lines.push_back({line, text, line, 1});
        lines.metadata.push_back({"line", lines.texts.emplace_back(std::to_string(line))});
    }
    lines.streams.push_back({labels.bytes(), 0, 30});
    const shard::Pieces pieces = shard::split_lines(lines, {}, 5);
    CHECK(pieces.size() == 4);
    int64_t next = 0;
    for (const shard::Piece& piece : pieces) {
        CHECK(piece.shard == shard::shard_of_key("t", labels.bytes(), 5));
        CHECK(codec::mark_of_log_record(payload_of(piece)).empty());
        const auto decoded = codec::decode_log_record(payload_of(piece)).value().lines;
        for (const model::LogLines::Line& line : decoded->lines_of(decoded->streams.at(0))) {
            CHECK(decoded->metadata_of(line)[0].value == std::to_string(next));
            CHECK(line.time_ns == next++);
        }
    }
    CHECK(next == 30);
}

TEST_CASE("the pieces of a request differ although their lines are equal, and a retry repeats them") {
    const model::Labels labels{{"app", "loop"}};
    const std::string text(100'000, 'x');
    model::LogLines lines;
    lines.lines.assign(32, {1, text, 0, 0});
    lines.streams.push_back({labels.bytes(), 0, 32});
    std::set<std::string> distinct;
    for (int attempt = 0; attempt < 2; ++attempt) {
        const shard::Pieces pieces = shard::split_lines(lines, {.keys = {hash128("request")}}, 5);
        for (const shard::Piece& piece : pieces)
            distinct.insert(piece.bytes);
        CHECK(pieces.size() == 4);
        CHECK(distinct.size() == 4);
    }
}

TEST_CASE("a unique message has the same piece in any batch") {
    const ingest::LogConfig config;
    const auto pieces_of = [&](std::string_view batch, std::initializer_list<std::string_view> messages) {
        ingest::LineBuilder builder("t", config, {.now_ns = 1, .newest_ns = 9});
        builder.set_batch_key(hash128(batch));
        for (const std::string_view message : messages) {  // each letter is a stream with one line
            if (message.size() > 1) REQUIRE(builder.begin_unique_message(hash128(message)));
            for (size_t at = 0; at < message.size(); ++at) {
                builder.begin_stream({{"app", message.substr(at, 1)}});
                builder.add(1, message);
            }
            builder.end_unique_message();
        }
        const auto lines = builder.finish();
        std::set<std::string> out;
        for (const shard::Piece& piece : shard::split_lines(*lines, builder.take_retry_groups(), 1))
            out.insert(piece.bytes);
        return out;
    };
    const std::set<std::string> alone = pieces_of("first", {"aba"});
    const std::set<std::string> mixed = pieces_of("second", {"b", "cb", "aba", "a"});
    CHECK(alone.size() == 1);
    CHECK(mixed.size() == 3);
    CHECK(std::ranges::includes(mixed, alone));
    CHECK(pieces_of("first", {"a"}) == pieces_of("first", {"a"}));
    CHECK(pieces_of("first", {"a"}) != pieces_of("second", {"a"}));
}

TEST_CASE("plain samples reach their shards in order, in one record or in several") {
    const std::array<model::Labels, 3> labels{model::Labels{{"__name__", "a"}}, model::Labels{{"__name__", "b"}},
                                              model::Labels{{"__name__", "c"}}};
    for (const int64_t count : {1, 200, 40'000}) {
        ingest::WireBatch batch{.decoder = &ingest::canonical_label_decoder(), .tenant = "t"};
        ingest::ValidRows valid;
        for (uint32_t row = 0; row < labels.size(); ++row) {
            batch.add_series(labels[row].bytes());
            valid.series.push_back({row, labels[row], row});
            for (int64_t time_ms = 0; time_ms < count; ++time_ms)
                batch.add_sample(time_ms, row);
        }
        valid.samples.assign(batch.samples.size(), true);
        valid.outcome.accepted_samples = batch.samples.size();
        std::vector<int64_t> next(labels.size());
        const shard::SplitSamples split = shard::split_samples(batch, valid, "test", 2, nullptr).value();
        for (const shard::Piece& piece : split.pieces) {
            const cluster::ForwardedSamples read = cluster::decode_samples(payload_of(piece)).value();
            CHECK(read.tenant == "t");
            size_t at = 0;
            for (const ingest::WireBatch::Series& series : read.batch.series)
                for (; at < series.samples_end; ++at) {
                    const auto row = static_cast<size_t>(read.batch.samples[at].value);
                    next.at(row) += series.wire == labels.at(row).bytes() && piece.shard == row % 2 &&
                                    read.batch.samples[at].time_ms == next[row];
                }
        }
        CHECK(next == std::vector(labels.size(), count));
    }
}

TEST_CASE("only valid samples go to the shards, and only those of threshold alarms are replicated") {
    const model::Labels watched{{"__name__", "watched"}};
    const model::Labels bulk{{"__name__", "bulk"}};
    ingest::WireBatch batch{.decoder = &ingest::canonical_label_decoder(), .metadata = {{.name = "bulk"}}};
    batch.add_series(watched.bytes());
    batch.add_sample(1, 10);
    batch.add_sample(2, 20);
    batch.set_start_time(1);
    batch.add_exemplar({2, 5, {{"trace_id", "a"}}});
    batch.add_series(bulk.bytes());
    constexpr int64_t BULK_SAMPLES = 70'000;
    for (int64_t time_ms = 0; time_ms < BULK_SAMPLES; ++time_ms)
        batch.add_sample(time_ms, 1);
    ingest::ValidRows valid{{{0, watched, 4}, {1, bulk, 5}}, std::vector<bool>(batch.samples.size(), true), {0}};
    valid.samples[0] = false;
    const shard::SplitSamples split =
        shard::split_samples(batch, valid, "test", 3, [](std::string_view name) { return name == "watched"; }).value();
    std::vector<size_t> samples(3);
    std::vector<size_t> extras(3);
    for (const shard::Piece& piece : split.pieces) {
        const ingest::WireBatch read = cluster::decode_samples(payload_of(piece)).value().batch;
        samples[piece.shard] += read.samples.size();
        extras[piece.shard] += read.metadata.size() + read.exemplars.size() + read.start_rows.size();
    }
    CHECK(samples == std::vector<size_t>{0, 1, BULK_SAMPLES});
    std::vector<size_t> expected{0, 2, 0};
    ++expected[shard::shard_of_key(batch.tenant, "bulk", 3)];
    CHECK(extras == expected);
    CHECK(split.replicated.metadata.empty());
    REQUIRE(split.replicated.samples.size() == 1);
    CHECK(split.replicated.samples[0].value == 20);
}

}  // namespace
}  // namespace belfry::split_test
