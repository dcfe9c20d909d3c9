#include "cluster/copy/damage.h"

#include "catalog/database.h"
#include "datapath/file_checks.h"
#include "datapath/missing_data.h"

#include <set>

namespace belfry::cluster {
namespace {

Status check_database(const std::string& path) {
    catalog::Database database = TRY(catalog::Database::open(path));
    std::string finding;
    TRY(database.query("PRAGMA quick_check(1)", {}, [&](const catalog::Row& row) { finding = row.text(0); }));
    return finding == "ok" ? Status() : make_error(Code::damaged, "{}", finding);
}

std::string manifest_of(std::string_view store) {
    return fmt::format("{}/{}", store, store::Manifest::NAME);
}

}  // namespace

bool is_replaceable_store(std::string_view part) {
    return std::ranges::count(datapath::entries_of(datapath::Entry::Kind::store), part, &datapath::Entry::name) > 0;
}

bool includes_topics(const std::vector<std::string>& parts) {
    return std::ranges::count(parts, datapath::entry::TOPICS.name) > 0;
}

std::vector<std::string> damaged_parts(const DamageEvidence& evidence) {
    std::set<std::string> parts;
    for (const auto& [directory, status] : evidence.stores)
        if (status.quarantined_files > 0 || status.unrepairable_files > 0) parts.emplace(directory);
    const std::string lines = "\n" + evidence.corrupt_files;
    for (const datapath::Entry& row : datapath::entries_of(datapath::Entry::Kind::store))
        if (lines.find(fmt::format("\n{}/", row.name)) != std::string::npos) parts.emplace(row.name);
    for (const CorruptFile& file : evidence.reported)
        if (datapath::impact_of(file.name) == datapath::Impact::data_loss)
            parts.emplace(datapath::find_entry(file.name)->name);
    return {parts.begin(), parts.end()};
}

Status check_essential_files(FileSystem& files, const datapath::Layout& data) {
    for (const datapath::Entry& row : datapath::ENTRIES)
        if (!row.holds.empty() && row.kind != datapath::Entry::Kind::topics &&
            !datapath::has_essential_file(files, data, row))
            return make_error(Code::damaged, "{} is missing", data.essential_file(row));
    for (const datapath::Entry& row : datapath::entries_of(datapath::Entry::Kind::database)) {
        const std::string path = data.path_of(row);
        if (!files.exists(path)) continue;
        // Other errors are reported when the database is opened for use.
        if (Status checked = check_database(path); !checked.ok() && checked.error().code == Code::damaged)
            return std::move(checked).context("{}", path);
    }
    if (!files.exists(data.token_key())) return make_error(Code::damaged, "{} is missing", data.token_key());
    const auto key = datapath::find_corruption(files, data, std::string(datapath::entry::TOKEN_KEY.name), nullptr);
    return key.ok() && !key->empty() ? make_error(Code::damaged, "{}: {}", data.token_key(), *key) : Status();
}

Status check_copy_loses_nothing(FileSystem& files,
                                const std::string& data,
                                std::string_view store,
                                const std::string& copy,
                                const CopyTarget::Read& read) {
    const std::string path = fmt::format("{}/{}", data, manifest_of(store));
    if (!files.exists(path)) return {};
    const auto own = store::Manifest::decode_shared(TRY(read_file(files, path, store::Manifest::BYTES_MAX)));
    if (!own.ok()) return own.error().code == Code::damaged ? Status() : own.error();  // its files are unusable
    const std::string bytes = TRY(read_copy_file(read, copy, manifest_of(store), store::Manifest::BYTES_MAX));
    const store::Manifest offered = TRY(store::Manifest::decode_shared(bytes));
    for (const store::Loss& loss : offered.losses)
        if (std::ranges::count(own->losses, loss) == 0)
            return make_error(Code::conflict,
                              "the source has lost data in {}/{} that this node may still have; to accept that loss, "
                              "stop this node and delete {}/{}",
                              store, loss.file, data, store);
    return {};
}

}  // namespace belfry::cluster
