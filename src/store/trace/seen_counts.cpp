#include "store/trace/seen_counts.h"

#include "codec/protobuf.h"
#include "codec/zstd_frames.h"

#include <unordered_map>

namespace belfry::store {
namespace {

constexpr int LEVEL = 3;
constexpr uint64_t BYTES_MAX = 256ULL << 20;
constexpr uint64_t MAP_NODE_BYTES = 112;

}  // namespace

void SeenCounts::add_operation(std::string_view service, std::string_view name, uint64_t spans) {
    const auto key = std::pair(std::string(service), std::string(name));
    const auto it = operations_.find(key);
    if (it != operations_.end()) {
        it->second += spans;
    } else if (operations_.size() < NAMES_MAX) {
        operations_.emplace(key, spans);
        memory_bytes_ += MAP_NODE_BYTES + service.size() + name.size();
    }
}

void SeenCounts::add_key(Owner owner, std::string_view key, uint64_t spans) {
    const auto place = std::pair(owner, std::string(key));
    const auto it = keys_.find(place);
    if (it != keys_.end()) {
        it->second += spans;
    } else if (keys_.size() < NAMES_MAX) {
        keys_.emplace(place, spans);
        memory_bytes_ += MAP_NODE_BYTES + key.size();
    }
}

void SeenCounts::add(const SeenCounts& other) {
    for (const auto& [operation, spans] : other.operations_)
        add_operation(operation.first, operation.second, spans);
    for (const auto& [key, spans] : other.keys_)
        add_key(key.first, key.second, spans);
}

void SeenCounts::subtract(const SeenCounts& other) {
    const auto subtract_from = [](auto& counts, const auto& removed) {
        for (const auto& [name, spans] : removed) {
            const auto it = counts.find(name);
            if (it == counts.end()) continue;
            it->second -= std::min(it->second, spans);
            if (it->second == 0) counts.erase(it);
        }
    };
    subtract_from(operations_, other.operations_);
    subtract_from(keys_, other.keys_);
}

void SeenCounts::add(const SpanTable& table, std::span<const uint32_t> spans) {
    constexpr uint32_t UNKNOWN = SpanTable::NONE;
    std::vector<uint32_t> services(table.resources.size(), UNKNOWN);
    std::vector<uint64_t> shapes(table.shapes.size());
    std::unordered_map<uint64_t, uint64_t> operations;  // service and name
    struct Known {
        uint64_t operation = 0;
        uint64_t* spans = nullptr;
    };
    std::array<Known, 1'024> known;  // the latest of those that share a place
    for (const uint32_t place : spans) {
        const SpanTable::Span& s = table.spans[place];
        const SpanTable::Scope& scope = table.scopes[s.scope];
        const SpanTable::Resource& resource = table.resources[scope.resource];
        uint32_t& service = services[scope.resource];
        if (service == UNKNOWN) service = service_of(table, resource);
        const uint64_t operation = uint64_t{service} << 32 | s.name;
        Known& latest = known[(operation * 0x9E3779B97F4A7C15ULL) >> 54];  // 1,024 places
        if (latest.spans == nullptr || latest.operation != operation) latest = {operation, &operations[operation]};
        ++*latest.spans;
        ++shapes[s.attributes.shape];
        ++shapes[scope.attributes.shape];
        ++shapes[resource.attributes.shape];
        for (uint32_t i = 0; i < s.events.count; ++i)
            ++shapes[table.events[s.events.begin + i].attributes.shape];
        for (uint32_t i = 0; i < s.links.count; ++i)
            ++shapes[table.links[s.links.begin + i].attributes.shape];
    }
    for (const auto& [operation, count] : operations)
        add_operation(table.texts[operation >> 32], table.texts[operation & UINT32_MAX], count);
    std::vector<uint64_t> columns(table.columns.size());
    for (size_t shape = 0; shape < shapes.size(); ++shape) {
        if (shapes[shape] == 0) continue;
        for (uint32_t i = 0; i < table.shapes[shape].count; ++i)
            columns[table.shape_columns[table.shapes[shape].begin + i]] += shapes[shape];
    }
    for (size_t i = 0; i < columns.size(); ++i)
        if (columns[i] > 0) add_key(table.columns[i].owner, table.texts[table.columns[i].key], columns[i]);
}

std::string SeenCounts::encode() const {
    std::string all;
    std::string one;
    codec::ProtoWriter message(all);
    for (const auto& [operation, spans] : operations_) {
        one.clear();
        codec::ProtoWriter fields(one);
        fields.bytes(1, operation.first);
        fields.bytes(2, operation.second);
        fields.varint(3, spans);
        message.bytes(1, one);
    }
    for (const auto& [key, spans] : keys_) {
        one.clear();
        codec::ProtoWriter fields(one);
        fields.varint(1, static_cast<uint64_t>(key.first));
        fields.bytes(2, key.second);
        fields.varint(3, spans);
        message.bytes(2, one);
    }
    std::string out;
    put_varint(out, all.size());
    codec::ZstdWriter(LEVEL).append(all, out);
    return out;
}

Result<SeenCounts> SeenCounts::decode(std::string_view bytes) {
    const Error bad = make_error(Code::damaged, "bad list of operations and keys");
    ByteReader in(bytes);
    uint64_t size = 0;
    if (!in.varint(&size) || size > BYTES_MAX) return bad;
    std::string all;
    if (!codec::read_zstd_frames({in.position(), in.left()}, size, all)) return bad;
    SeenCounts out;
    codec::ProtoReader message(all);
    while (message.next()) {
        if (message.field() != 1 && message.field() != 2) continue;
        std::string_view service;
        std::string_view name;
        uint64_t owner = 0;
        uint64_t spans = 0;
        codec::ProtoReader fields(message.bytes());
        while (fields.next()) {
            if (fields.field() == 1 && message.field() == 1) service = fields.bytes();
            if (fields.field() == 1 && message.field() == 2) owner = fields.uint64();
            if (fields.field() == 2) name = fields.bytes();
            if (fields.field() == 3) spans = fields.uint64();
        }
        if (!fields.ok() || owner >= OWNER_COUNT) return bad;
        if (message.field() == 1)
            out.add_operation(service, name, spans);
        else
            out.add_key(static_cast<Owner>(owner), name, spans);
    }
    if (!message.ok()) return bad;
    return out;
}

}  // namespace belfry::store
