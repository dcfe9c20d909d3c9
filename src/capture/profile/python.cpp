#include "capture/profile/python.h"

#include "base/utf8.h"
#include "capture/profile/elf_headers.h"
#include "capture/profile/frame_name.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace belfry::capture {
namespace {

constexpr size_t PYTHON_SYMBOLS_MAX = 64 << 10;  // an interpreter exports about 2,000
constexpr size_t PYTHON_SYMBOL_BYTES_MAX = 32;

struct PythonRelease {
    std::string_view version;
    ebpf::PythonLayout layout;  // `interpreter_address` is relative to _PyRuntime
};

// offsetof() with each version's internal headers on 64-bit Linux. The columns follow PythonLayout:
// interpreters.main, -, threads.head, thread_id, cframe, current frame, whether that is in the cframe, previous frame,
// code, owner, co_qualname (before 3.11, co_name), co_filename, sizeof(PyASCIIObject), sizeof(PyCompactUnicodeObject).
constexpr PythonRelease PYTHON_RELEASES[] = {
    {"3.8", {40, 0, 8, 176, 0, 24, 0, 24, 32, 0, 112, 104, 48, 72}},
    {"3.9", {40, 0, 8, 176, 0, 24, 0, 24, 32, 0, 112, 104, 48, 72}},
    {"3.10", {40, 0, 8, 176, 48, 24, 0, 24, 32, 0, 112, 104, 48, 72}},
    {"3.11", {48, 0, 16, 152, 56, 8, 1, 48, 32, 69, 128, 112, 48, 72}},
    {"3.12", {48, 0, 72, 136, 56, 0, 1, 8, 0, 70, 128, 112, 40, 56}},
    {"3.13", {640, 0, 7344, 152, 0, 72, 0, 8, 0, 70, 128, 112, 40, 56}},
    {"3.14", {816, 0, 7344, 152, 0, 72, 0, 8, 0, 74, 128, 112, 40, 56}},
    {"3.15", {944, 0, 7336, 176, 0, 72, 0, 8, 0, 74, 128, 112, 40, 56}},
};

/// "3.6m" for libpython3.6m.so.1.0; empty if the name has no minor version.
std::string python_version_in(std::string_view file_name) {
    const std::string_view rest = file_name.substr(std::min(file_name.find_first_of("23"), file_name.size()));
    if (rest.size() < 3 || rest[1] != '.' || rest[2] < '0' || rest[2] > '9') return "";
    return std::string(rest.substr(0, std::min<size_t>(rest.find_first_not_of("0123456789dmt", 2), 8)));
}

std::string python_text(const ebpf::PythonText& text) {
    const size_t width = text.character_bytes;
    if (width != 1 && width != 2 && width != 4) return "";
    std::string out;
    for (size_t at = 0; at + width <= std::min<size_t>(text.size_bytes, sizeof(text.bytes)); at += width) {
        uint32_t code_point = 0;
        std::memcpy(&code_point, text.bytes + at, width);
        append_utf8(out, code_point <= 0x10FFFF ? code_point : '?');
    }
    return text.truncated != 0 ? "..." + out : out;
}

}  // namespace

bool may_be_python(const CodeMapping& mapping) {
    return mapping.file_name().starts_with("python") || mapping.file_name().starts_with("libpython");
}

std::optional<PythonImage> read_python_image(const ReadAt& read, std::string_view file_name) {
    ElfHeaders elf(read);
    std::map<std::string_view, uint64_t> addresses = {{"PyEval_EvalCode", 0},  {"_PyRuntime", 0},
                                                      {"PyCode_Type", 0},      {"Py_Version", 0},
                                                      {"_Py_DecRefShared", 0}, {"_Py_ForgetReference", 0}};
    size_t symbols = 0;
    elf.for_each_symbol(SHT_DYNSYM, [&](const Elf64_Sym& symbol, uint64_t name_offset) {
        if (++symbols > PYTHON_SYMBOLS_MAX) return;
        const std::string name = read(name_offset, PYTHON_SYMBOL_BYTES_MAX);
        const auto wanted = addresses.find(std::string_view(name).substr(0, name.find('\0')));
        if (wanted != addresses.end()) wanted->second = symbol.st_value;
    });
    const std::optional<uint64_t> code_offset = elf.code_offset(addresses["PyEval_EvalCode"]);
    if (addresses["PyEval_EvalCode"] == 0 || !code_offset) return std::nullopt;
    PythonImage image{.version = python_version_in(file_name),
                      .code_address = addresses["PyEval_EvalCode"],
                      .code_offset = *code_offset};

    // Since 3.11, the version is also known for a copy under another name, as in some virtual environments.
    const Elf64_Shdr* constants = elf.find_section(".rodata");
    if (image.version.empty() && addresses["Py_Version"] != 0 && constants != nullptr) {
        const uint64_t offset = addresses["Py_Version"] - constants->sh_addr + constants->sh_offset;
        const uint32_t number = RecordReader(read).at<uint32_t>(offset).value_or(0);
        // Free-threaded builds and those that trace references have other layouts, and a function of their own.
        image.version =
            fmt::format("{}.{}{}{}", number >> 24, (number >> 16) & 0xFF, addresses["_Py_DecRefShared"] != 0 ? "t" : "",
                        addresses["_Py_ForgetReference"] != 0 ? "d" : "");
    }
    const auto* release = std::ranges::find(PYTHON_RELEASES, image.version, &PythonRelease::version);
    if (release == std::end(PYTHON_RELEASES) || addresses["_PyRuntime"] == 0) return image;
    ebpf::PythonLayout& layout = image.layout.emplace(release->layout);
    layout.interpreter_address += addresses["_PyRuntime"];
    layout.code_type_address = addresses["PyCode_Type"];
    return image;
}

/// Without directories, so that releases in different directories can be compared.
std::string python_frame_name(const ebpf::PythonFrame& frame) {
    const std::string function = python_text(frame.function);
    const std::string path = python_text(frame.file);
    if (path == "__init__") return "";  // since 3.13, checks the result of a constructor
    size_t slash = path.rfind('/');
    if (path.ends_with("/__init__.py") && slash > 0) slash = path.rfind('/', slash - 1);
    return frame_name(fmt::format("{} ({})", function.empty() ? UNKNOWN_FRAME : function, path.substr(slash + 1)));
}

}  // namespace belfry::capture
