#pragma once

#include <string>
#include <string_view>

namespace belfry {

/// The full hash of the commit that this program was built from, or "unknown".
[[nodiscard]] std::string_view build_commit();
/// The GNU build ID in hexadecimal, which the symbol file shares. Empty if the linker wrote none.
[[nodiscard]] std::string build_id();
/// "amd64" or "arm64", as in the names of the packages.
[[nodiscard]] std::string_view build_architecture();

/// "0.2.0 (84a64039c1d2)". Only the version if the commit is unknown, or empty as that of an older agent or node.
[[nodiscard]] std::string describe_version(std::string_view version, std::string_view commit);
/// The `revision` of an emulated API whose `version` is that of the emulated product: "belfry 0.2.0 (84a64039c1d2)".
[[nodiscard]] std::string emulated_revision();

}  // namespace belfry
