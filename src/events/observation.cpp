#include "events/observation.h"

#include "base/bytes.h"

#include <map>

// u8 version = 1, then observations until the end. Fields are in the order of their declaration: numbers and IDs in their
// fixed width, strings and lists after their varint size. An origin or exception is a varint index, followed by its
// fields the first time.

namespace belfry::events {
namespace {

constexpr char OBSERVATIONS_VERSION = 1;

/// Visits the fields of a struct, for both directions.
template <typename T, typename Io>
bool transfer_fields(T& v, Io& io) {
    const auto all = [&io](auto&... fields) { return (io(fields) && ...); };
    using Plain = std::remove_const_t<T>;
    if constexpr (std::is_same_v<Plain, model::EntityRef>)
        return all(v.type, v.name, v.name_space, v.environment) && v.type <= model::EntityType::workload;
    else if constexpr (std::is_same_v<Plain, Origin>)
        return all(v.tenant, v.entities, v.version, v.process, v.place) && !v.entities.empty();
    else if constexpr (std::is_same_v<Plain, Exception>)
        return all(v.type, v.message, v.stacktrace, v.location, v.fingerprint, v.frames);
    else if constexpr (std::is_same_v<Plain, Report>)
        return all(v.origin, v.exception, v.channel, v.identity, v.text_hash, v.time_ns, v.trace_id, v.span_id,
                   v.parent_id, v.start_ns, v.end_ns);
    else if constexpr (std::is_same_v<Plain, Activity>)
        return all(v.origin, v.first_ms, v.last_ms, v.count);
    else
        return all(v.source, v.position.offset, v.position.time_ms, v.reports, v.activity);
}

struct ObservationEncoder {
    std::string out;
    std::map<const void*, uint64_t> indexes;

    template <typename T>
    bool operator()(const T& value) {
        put_le(out, value);
        return true;
    }
    bool operator()(const std::string& text) {
        put_sized(out, text);
        return true;
    }
    template <typename T>
    bool operator()(const std::vector<T>& list) {
        put_varint(out, list.size());
        for (const T& item : list)
            transfer_fields(item, *this);
        return true;
    }
    template <typename T>
    bool operator()(const std::shared_ptr<const T>& shared) {
        const auto [entry, is_new] = indexes.try_emplace(shared.get(), indexes.size());
        put_varint(out, entry->second);
        return !is_new || transfer_fields(*shared, *this);
    }
};

struct ObservationDecoder {
    template <typename T>
    using ByIndex = std::map<uint64_t, std::shared_ptr<const T>>;
    ByteReader in;
    std::pair<ByIndex<Origin>, ByIndex<Exception>> known;

    template <typename T>
    bool operator()(T& value) {
        return in.le(&value);
    }
    bool operator()(std::string& text) {
        std::string_view bytes;
        if (!in.sized(&bytes)) return false;
        text = bytes;
        return true;
    }
    template <typename T>
    bool operator()(std::vector<T>& list) {
        uint64_t count = 0;
        if (!in.varint(&count)) return false;
        while (list.size() < count)
            if (!transfer_fields(list.emplace_back(), *this)) return false;
        return true;
    }
    template <typename T>
    bool operator()(std::shared_ptr<const T>& shared) {
        uint64_t index = 0;
        if (!in.varint(&index)) return false;
        std::shared_ptr<const T>& entry = std::get<ByIndex<T>>(known)[index];
        if (!entry) {
            T value;
            if (!transfer_fields(value, *this)) return false;
            entry = std::make_shared<const T>(std::move(value));
        }
        shared = entry;
        return true;
    }
};

}  // namespace

std::string encode_observations(const ObservationList& list) {
    ObservationEncoder encoder{.out = std::string(1, OBSERVATIONS_VERSION)};
    for (const auto& observations : list)
        transfer_fields(*observations, encoder);
    return std::move(encoder.out);
}

Result<std::vector<Observations>> decode_observations(std::string_view bytes) {
    if (!bytes.starts_with(OBSERVATIONS_VERSION)) return make_error(Code::corrupt, "observations: unknown version");
    ObservationDecoder decoder{.in = ByteReader(bytes.substr(1))};
    std::vector<Observations> out;
    while (!decoder.in.done())
        if (!transfer_fields(out.emplace_back(), decoder)) return make_error(Code::corrupt, "observations: malformed");
    return out;
}

}  // namespace belfry::events
