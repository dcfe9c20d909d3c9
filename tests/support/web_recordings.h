#pragma once

#include "base/file.h"
#include "support/tracker_rig.h"

#include <sstream>

namespace belfry::tests {

/// A connection of real programs, written by tests/golden/capture_web/record.py.
inline std::vector<Transfer> web_recording(const std::string& name) {
    std::istringstream lines(
        read_file(real_file_system(), "tests/golden/capture_web/" + name + ".txt", 1 << 20).value());
    std::vector<Transfer> out;
    for (std::string sender, hex; lines >> sender >> hex;) {
        Transfer& transfer = out.emplace_back(sender == "C" ? from_client("") : from_server(""));
        for (size_t at = 0; at < hex.size(); at += 2)
            transfer.bytes += static_cast<char>(std::stoi(hex.substr(at, 2), nullptr, 16));
    }
    return out;
}

}  // namespace belfry::tests
