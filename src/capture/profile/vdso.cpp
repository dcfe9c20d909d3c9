#include "capture/profile/vdso.h"

#include "base/bytes.h"

#include <elf.h>
#include <sys/auxv.h>

#include <algorithm>

namespace belfry::capture {
namespace {

/// The section headers are the last part of the image.
std::string read_own_vdso(uint64_t offset, size_t count) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the address as a number
    const auto* start = reinterpret_cast<const char*>(::getauxval(AT_SYSINFO_EHDR));
    if (start == nullptr) return "";
    const auto header = get_le<Elf64_Ehdr>(start);
    const std::string_view image(start, header.e_shoff + header.e_shnum * sizeof(Elf64_Shdr));
    return std::string(image.substr(std::min<uint64_t>(offset, image.size()), count));
}

}  // namespace

std::optional<UnwindRule> vdso_unwind_rule(uint64_t offset) {
    static const EhFrame vdso(read_own_vdso);
    const auto function = vdso.functions().symbol_at(offset);
    if (!function) return std::nullopt;
    return find_unwind_rule(vdso.read_rows(read_own_vdso, function->name_offset), offset - function->start);
}

}  // namespace belfry::capture
