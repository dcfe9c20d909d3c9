#include "store/log/log_manifest.h"

#include "base/bytes.h"

namespace belfry::store {

bool LogErasure::concerns(std::string_view of_tenant, model::LabelsView stream) const {
    return of_tenant == tenant &&
           std::all_of(what.streams.begin(), what.streams.end(),
                       [&](const model::Matcher& matcher) { return matcher.matches(stream.get(matcher.name())); });
}

ErasedTimes LogManifest::erased(
    std::string_view file, std::string_view tenant, model::LabelsView stream, int64_t begin_ns, int64_t end_ns) const {
    ErasedTimes out;
    for (const LogErasure& one : erasures)
        if (one.files.contains(std::string(file)) && one.concerns(begin_ns, end_ns) && one.concerns(tenant, stream))
            out.add(one.what);
    return out;
}

void LogManifest::inherit(const LogManifest& before,
                          const std::set<std::string>& files_before,
                          const std::vector<FileEntry>& parts) {
    for (LogErasure& one : erasures) {
        const bool was_known = std::any_of(before.erasures.begin(), before.erasures.end(),
                                           [&](const LogErasure& known) { return known.offset == one.offset; });
        const bool is_concerned = std::any_of(one.files.begin(), one.files.end(),
                                              [&](const std::string& name) { return files_before.contains(name); });
        if (was_known || !is_concerned) continue;
        for (const FileEntry& part : parts)
            one.files.insert(part.name);
    }
}

void LogManifest::leave_out(const std::set<std::string>& gone) {
    Manifest::leave_out(gone);
    for (LogErasure& one : erasures)
        std::erase_if(one.files, [&](const std::string& name) { return gone.contains(name); });
    std::erase_if(erasures, [](const LogErasure& one) { return one.files.empty(); });
}

std::string LogManifest::encode() const {
    std::string out;
    for (const LogErasure& one : erasures) {
        put_varint(out, one.offset);
        put_sized(out, codec::encode_log_deletion(one.tenant, one.what));
        put_varint(out, one.files.size());
        for (const std::string& name : one.files)
            put_sized(out, name);
    }
    return encode_with(out);
}

Result<LogManifest> LogManifest::decode(std::string_view bytes) {
    LogManifest out;
    ByteReader in(TRY(out.decode_general(bytes)).more);
    while (in.left() > 0) {
        LogErasure& one = out.erasures.emplace_back();
        std::string_view record;
        uint64_t files = 0;
        if (!in.varint(&one.offset) || !in.sized(&record) || !in.varint(&files)) return bad_manifest();
        Result<codec::DecodedLogs> decoded = codec::decode_log_record(record);
        if (!decoded.ok() || !decoded->deletion) return bad_manifest();
        one.tenant = decoded->lines->tenant;
        one.what = *std::move(decoded->deletion);
        for (; files > 0; --files) {
            std::string_view name;
            if (!in.sized(&name)) return bad_manifest();
            one.files.emplace(name);
        }
    }
    return out;
}

}  // namespace belfry::store
