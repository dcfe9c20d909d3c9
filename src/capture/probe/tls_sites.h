#pragma once

#include "base/result.h"
#include "capture/probe/control_flow.h"
#include "capture/profile/foreign_file.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::capture {

/// The places in a file at which one BPF program runs.
struct ProbeSites {
    const char* program = nullptr;
    std::vector<uint64_t> offsets;
    bool is_uretprobe = false;  // the offsets are function entries, because the return instructions were not found
};

inline constexpr const char* OPENSSL_RETURN_PROGRAM = "ssl_return";
/// All programs that `find_tls_sites` can name.
[[nodiscard]] std::vector<std::string> tls_programs();

/// The probes for OpenSSL and Go's crypto/tls in an ELF file, in the order of attachment: returns come first, so that no
/// call is entered without being left. Empty if the file contains neither library.
[[nodiscard]] Result<std::vector<ProbeSites>> find_tls_sites(const std::string& path);

/// The part for Go 1.18 or later, from the symbol table or, in a stripped file, from .gopclntab.
[[nodiscard]] Result<std::vector<ProbeSites>> find_go_tls_sites(InstructionSet set, const ReadAt& read);

}  // namespace belfry::capture
