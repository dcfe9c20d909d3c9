#include "store/kv/verify.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/log.h"
#include "store/kv/footer.h"
#include "store/kv/format.h"
#include "store/kv/stats.h"

namespace belfry::kv {
namespace {

constexpr uint64_t LAST_PAGE_OFFSET = 136;  // of mm_last_pg in a meta page of LMDB

bool matches(const Footer& footer, uint64_t page, const char* bytes) {
    return crc32c({bytes, PAGE_BYTES}) == get_le<uint32_t>(footer.page_crcs.data() + page * sizeof(uint32_t));
}

// Uses pread instead of the mapping, so that an unreadable sector is a corrupt page and not a signal.
Status check_pages(const std::string& path, const Footer& footer, const Pace& pace, Findings& out) {
    const auto file = TRY(real_file_system().open(path, OpenMode::read));
    const uint64_t pages = footer.page_crcs.size() / sizeof(uint32_t);
    std::string buffer(std::min(pages, READ_PAGES) * PAGE_BYTES, '\0');
    for (uint64_t first = 0; first < pages; first += READ_PAGES) {
        const uint64_t count = std::min(pages - first, READ_PAGES);
        if (pace) TRY(pace(count * PAGE_BYTES));
        const bool read_all = read_exactly(*file, buffer.data(), count * PAGE_BYTES, first * PAGE_BYTES).ok();
        for (uint64_t page = first; page < first + count; ++page) {
            char* const bytes = buffer.data() + (page - first) * PAGE_BYTES;
            const bool is_read = read_all || read_exactly(*file, bytes, PAGE_BYTES, page * PAGE_BYTES).ok();
            if (!is_read || !matches(footer, page, bytes)) out.corrupt_pages.push_back(page);
        }
    }
    return {};
}

Status check_file(const std::string& path, CheckValues check_values, const Pace& pace, Findings& out) {
    const Mapping mapping = TRY(Mapping::open(path));
    out.file_bytes = mapping.bytes().size();
    const Footer footer = TRY(read_footer(mapping.bytes()));
    TRY(check_name(path, footer));
    if (footer.pages == 0) return check_values(path, pace, out);
    TRY(check_pages(path, footer, pace, out));
    return out.corrupt_pages.empty() ? Status() : check_index_pages(mapping.bytes(), footer);
}

// The footer follows from the pages. They are intact if they still give the stored parity.
Result<uint64_t> repair_footer(const std::string& path, File& file, std::string_view bytes) {
    if (bytes.size() < 2 * PAGE_BYTES) return uint64_t{0};
    const uint64_t last_page = std::max(get_le<uint64_t>(bytes.data() + LAST_PAGE_OFFSET),
                                        get_le<uint64_t>(bytes.data() + PAGE_BYTES + LAST_PAGE_OFFSET));
    if (last_page >= bytes.size() / PAGE_BYTES) return uint64_t{0};
    const uint64_t pages = last_page + 1;
    const std::string trailer = TRY(make_trailer(file, pages, path));
    const std::string_view stored = bytes.substr(pages * PAGE_BYTES);
    const std::string_view parity = std::string_view(trailer).substr(0, parity_pages(pages) * PAGE_BYTES);
    if (!stored.starts_with(parity) || stored.size() > trailer.size()) return uint64_t{0};
    TRY(write_all(file, trailer, pages * PAGE_BYTES));
    return uint64_t{1};
}

// A page is the XOR of the other pages of its group, so a group can lose one.
Result<uint64_t> repair_pages(File& file, const Footer& footer, const std::vector<uint64_t>& corrupt_pages) {
    if (footer.pages == 0) return uint64_t{0};
    const uint64_t groups = parity_pages(footer.pages);
    std::map<uint64_t, std::vector<uint64_t>> by_group;
    for (const uint64_t page : corrupt_pages)
        by_group[page < footer.pages ? page % groups : page - footer.pages].push_back(page);
    uint64_t repaired = 0;
    std::string other(PAGE_BYTES, '\0');
    for (const auto& [group, pages] : by_group) {
        if (pages.size() > 1) continue;
        const uint64_t corrupt = pages.front();
        std::string restored(PAGE_BYTES, '\0');
        const auto add = [&](uint64_t page) -> Status {
            if (page == corrupt) return {};
            TRY(read_exactly(file, other.data(), PAGE_BYTES, page * PAGE_BYTES));
            add_to_parity(other.data(), restored.data());
            return {};
        };
        for (uint64_t page = group; page < footer.pages; page += groups)
            TRY(add(page));
        TRY(add(footer.pages + group));
        if (!matches(footer, corrupt, restored.data())) continue;
        TRY(write_all(file, restored, corrupt * PAGE_BYTES));
        ++repaired;
    }
    return repaired;
}

Result<uint64_t> repair(const std::string& path, const Findings& found) {
    const Mapping mapping = TRY(Mapping::open(path));
    const auto file = TRY(real_file_system().open(path, OpenMode::write));
    const Result<Footer> footer = read_footer(mapping.bytes());
    const uint64_t repaired =
        TRY(footer ? repair_pages(*file, *footer, found.corrupt_pages) : repair_footer(path, *file, mapping.bytes()));
    if (repaired > 0) TRY(file->sync_data());
    return repaired;
}

}  // namespace

std::string Findings::describe() const {
    if (!unreadable.empty()) return unreadable;
    if (corrupt_pages.empty()) return "intact";
    return fmt::format("checksum mismatch in {} {}, starting at byte {}", corrupt_pages.size(),
                       corrupt_pages.size() == 1 ? "page" : "pages",
                       *std::min_element(corrupt_pages.begin(), corrupt_pages.end()) * PAGE_BYTES);
}

Status check_tables(const std::string& path, const std::vector<std::string>& tables, const Pace& pace, Findings& out) {
    const auto file = TRY(ReadFile::open(path, tables, 0));
    for (size_t table = 0; table < tables.size(); ++table) {
        if (!file->has_table(table)) continue;
        auto cursor = TRY(file->cursor(table));
        for (auto entry = TRY(cursor.first()); entry; entry = TRY(cursor.next())) {
            if (pace) TRY(pace(entry->value.size()));
            if (!file->checked(entry->value)) out.corrupt_pages.push_back(file->page_of(entry->value));
        }
    }
    return {};
}

Result<Findings> verify(const std::string& path, CheckValues check_values, const Pace& pace) {
    Findings out;
    if (Status checked = check_file(path, check_values, pace, out); !checked) {
        if (checked.error().code != Code::damaged) return std::move(checked).error();
        out.unreadable = checked.error().message;
    }
    return out;
}

Result<Findings> verify_and_repair(const std::string& path, CheckValues check_values, const Pace& pace) {
    Findings found = TRY(verify(path, check_values, pace));
    if (found.clean()) return found;
    const Result<uint64_t> repaired = repair(path, found);
    if (!repaired && may_pass(repaired.error().code)) return Error(repaired.error()).context("repair {}", path);
    if (!repaired) log_error("store", "cannot repair a file", {{"file", path}, {"error", repaired.error().message}});
    if (!repaired || *repaired == 0) return found;
    repaired_pages.add(*repaired);
    log_warn("store", "repaired a corrupt file from parity; check the disk",
             {{"file", path}, {"pages", *repaired}, {"error", found.describe()}});
    found = TRY(verify(path, check_values, pace));
    found.repaired_pages = *repaired;
    return found;
}

}  // namespace belfry::kv
