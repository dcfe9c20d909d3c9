// Any bytes as an ELF file, a perf map, kallsyms, a line of memory maps, a Python frame and a symbol name.
#include "base/result.h"
#include "base/utf8.h"
#include "capture/profile/elf_symbols.h"
#include "capture/profile/frame_name.h"
#include "capture/profile/python.h"
#include "capture/profile/text_symbols.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view file(reinterpret_cast<const char*>(bytes), count);
    const capture::ReadAt read = [file](uint64_t offset, size_t length) {
        return std::string(file.substr(std::min<uint64_t>(offset, file.size()), length));
    };
    capture::SymbolIndex index = capture::read_elf_symbols(read);
    INVARIANT(capture::read_perf_map(read, 0, index) <= count, "parsing stops within the file");
    static_cast<void>(index.find(0x1000));
    static_cast<void>(capture::KernelSymbols(read).find(0x1000));
    static_cast<void>(capture::parse_code_mapping(file));
    static_cast<void>(capture::read_python_image(read, file.substr(0, 24)));
    ebpf::PythonFrame frame{};
    file.copy(reinterpret_cast<char*>(&frame), sizeof(frame));
    INVARIANT(is_utf8(capture::python_frame_name(frame)), "a Python frame has a valid name");
    const std::string name = capture::frame_name(file.substr(0, capture::SYMBOL_BYTES_MAX));
    INVARIANT(is_utf8(name) && name.find(';') == std::string::npos && name.size() <= capture::FRAME_NAME_BYTES_MAX,
              "a frame name fits into a folded stack");
    return 0;
}
