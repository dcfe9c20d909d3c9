#pragma once

#include "capture/profile/bpf/samples.h"
#include "capture/profile/text_symbols.h"

namespace belfry::capture {

/// The ELF file that contains a CPython interpreter.
struct PythonImage {
    std::string version;  // with the build's ABI flags, such as "3.13t"; empty if unknown
    /// Nothing if the version is not supported. Its addresses are virtual addresses of the file.
    std::optional<ebpf::PythonLayout> layout;
    uint64_t code_address = 0;  // the virtual address of some code
    uint64_t code_offset = 0;   // and its file offset
};

inline constexpr std::string_view PYTHON_VERSIONS = "3.8 to 3.14";

/// Judges by the file's name.
[[nodiscard]] bool may_be_python(const CodeMapping& mapping);
/// Nothing if the file does not export an interpreter.
[[nodiscard]] std::optional<PythonImage> read_python_image(const ReadAt& read, std::string_view file_name);
/// Such as "Cart.total (cart.py)". Empty for a frame that is internal to the interpreter.
[[nodiscard]] std::string python_frame_name(const ebpf::PythonFrame& frame);

}  // namespace belfry::capture
