#include "capture/profile/symbolizer.h"

#include "base/bytes.h"
#include "capture/profile/elf_symbols.h"
#include "capture/profile/frame_name.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>
#include <elf.h>
#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

namespace belfry::capture {
namespace {

using std::string_view_literals::operator""sv;

/// The file's offset 0x1000 is at the virtual address 0x401000. `first` and `shop::checkout(int)` are in the symbol
/// table, at 0x1000 and 0x1010, and `main.serve` is in Go's table, at 0x1100. Each has 16 bytes.
std::string sample_elf(uint32_t table_type = SHT_SYMTAB) {
    const std::string_view names = "\0first\0_ZN4shop8checkoutEi\0.text\0.gopclntab\0"sv;
    std::string symbols;
    put_le(symbols, Elf64_Sym{.st_name = 1, .st_info = STT_FUNC, .st_shndx = 1, .st_value = 0x401000, .st_size = 16});
    put_le(symbols, Elf64_Sym{.st_name = 7, .st_info = STT_FUNC, .st_shndx = 1, .st_value = 0x401010, .st_size = 16});
    std::string go("\xF1\xFF\xFF\xFF\0\0\1\x08"sv);
    put_le(go, std::array<uint64_t, 8>{1, 0, 0, 72, 0, 0, 0, 84});
    go += "\0main.serve\0"sv;
    put_le(go, std::array<uint32_t, 5>{0x100, 12, 0x110, 0x100, 1});

    const uint64_t names_at = sizeof(Elf64_Ehdr) + sizeof(Elf64_Phdr);
    const uint64_t symbols_at = names_at + names.size();
    const uint64_t go_at = symbols_at + symbols.size();
    std::string file;
    put_le(file, Elf64_Ehdr{.e_ident = {0x7F, 'E', 'L', 'F', ELFCLASS64, ELFDATA2LSB},
                            .e_phoff = sizeof(Elf64_Ehdr),
                            .e_shoff = go_at + go.size(),
                            .e_phnum = 1,
                            .e_shnum = 4});
    put_le(file,
           Elf64_Phdr{.p_type = PT_LOAD, .p_flags = PF_X, .p_offset = 0x1000, .p_vaddr = 0x401000, .p_filesz = 0x1000});
    file.append(names).append(symbols).append(go);
    put_le(file, Elf64_Shdr{.sh_type = SHT_STRTAB, .sh_offset = names_at, .sh_size = names.size()});
    put_le(file, Elf64_Shdr{.sh_type = table_type, .sh_offset = symbols_at, .sh_size = symbols.size()});
    put_le(file, Elf64_Shdr{.sh_name = 27, .sh_addr = 0x401000});
    put_le(file, Elf64_Shdr{.sh_name = 33, .sh_offset = go_at});
    return file;
}

/// A /proc with the process 7, which has mapped /lib/shop.so at 0x7000 and anonymous code at 0x9000.
struct SymbolizedHost {
    explicit SymbolizedHost(const std::string& library = sample_elf(), size_t cache_bytes_max = 1 << 20)
        : symbolizer({.proc = directory.path()}, cache_bytes_max) {
        write("7/stat", "7 (shop) R 1 7 7 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 500 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n");
        write("7/status", fmt::format("Uid:\t{0}\t{0}\t{0}\t{0}\nNSpid:\t7\t1\n", ::geteuid()));
        write("7/root/lib/shop.so", library);
        struct stat status {};
        REQUIRE(::stat(directory.file("7/root/lib/shop.so").c_str(), &status) == 0);
        write("7/maps", fmt::format("6000-7000 r--p 00000000 08:01 {0} /lib/shop.so\n"
                                    "7000-8000 r-xp 00001000 08:01 {0}    /lib/shop.so (deleted)\n"
                                    "9000-a000 rwxp 00000000 00:00 0 \n",
                                    status.st_ino));
    }

    void write(const std::string& name, std::string_view content, std::ios::openmode mode = std::ios::out) const {
        const std::filesystem::path path = directory.file(name);
        std::filesystem::create_directories(path.parent_path());
        std::ofstream(path, mode) << content;
    }

    std::string fold(const std::vector<uint64_t>& user, const std::vector<uint64_t>& kernel = {}) {
        symbolizer.begin_batch();
        return symbolizer.fold(upid, {.user = user, .kernel = kernel});
    }

    tests::TempDir directory;
    Symbolizer symbolizer;
    table::Uint128 upid = table::make_upid(1, 7, 500);
};

TEST_CASE("a folded stack has the root first and the kernel frames last") {
    SymbolizedHost host;
    host.write("kallsyms",
               "ffffffff81000100 t xmit\t[veth]\nffffffff81000000 T do_syscall_64\nffffffff81000110 D table\n");
    // The return address 0x7010 follows the last instruction of `first`.
    CHECK(host.fold({0x7010, 0x7010}, {0xffffffff81000120, 0xffffffff81000020}) ==
          "first;shop::checkout(int);[k] do_syscall_64;[k] xmit");
    CHECK(host.symbolizer.problem().empty());
}

TEST_CASE("a frame without a symbol is a file offset, and never a kernel address") {
    SymbolizedHost host;
    host.write("kallsyms", "0000000000000000 T do_syscall_64\n");
    CHECK(host.fold({0x7020, 0x6100, 0x9100, 0x2}, {0xffffffff81000020}) == "[unknown];shop.so+0x1020;[k] [unknown]");
    CHECK(host.symbolizer.problem().find("CAP_SYSLOG") != std::string_view::npos);
}

TEST_CASE("a stripped file has its dynamic symbols and its Go functions") {
    CHECK(SymbolizedHost(sample_elf(SHT_DYNSYM)).fold({0x710f, 0x7005}) == "first;main.serve");
}

TEST_CASE("a replaced library is read only through map_files") {
    SymbolizedHost host;
    host.write("upgrade", sample_elf());
    std::filesystem::rename(host.directory.file("upgrade"), host.directory.file("7/root/lib/shop.so"));
    CHECK(host.fold({0x7000}) == "shop.so+0x1000");
    host.write("7/map_files/7000-8000", sample_elf());
    CHECK(host.fold({0x7000}) == "first");
}

TEST_CASE("an exited process keeps its names, and a reused PID does not lend its own") {
    SymbolizedHost host;
    CHECK(host.fold({0x7000}) == "first");
    CHECK(host.symbolizer.fold(table::make_upid(1, 7, 499), {.user = std::vector<uint64_t>{0x7000}}) == "[unknown]");
    std::filesystem::remove_all(host.directory.file("7"));
    CHECK(host.fold({0x7000}) == "first");
}

TEST_CASE("a perf map is followed as it grows, and later entries win") {
    SymbolizedHost host;
    host.write("7/root/tmp/perf-1.map", "9000 10 old\n0x9010 0x10 Lcom/Shop;::buy it\n9000 10 rec");
    CHECK(host.fold({0x9000, 0x9015}) == "Lcom/Shop:::buy it;old");
    host.write("7/root/tmp/perf-1.map", "ompiled\n" + std::string(70'000, 'a') + "\n9020 8 last\n", std::ios::app);
    CHECK(host.fold({0x9000, 0x9025}) == "last;recompiled");
}

TEST_CASE("a perf map that is rewritten with more entries is read again") {
    SymbolizedHost host;
    host.write("7/root/tmp/perf-1.map", "9000 10 first\n");
    CHECK(host.fold({0x9000}) == "first");
    host.write("7/root/tmp/perf-1.map", "9100 10 other\n9000 10 second\n");
    CHECK(host.fold({0x9000, 0x9101}) == "other;second");
}

TEST_CASE("memory maps are read again after exec, and once per round for an unknown address") {
    SymbolizedHost host;
    CHECK_FALSE(host.symbolizer.locate(host.upid, 0xB000).is_code);
    host.write("7/maps", "b000-c000 rwxp 00000000 00:00 0 \n", std::ios::app);
    CHECK_FALSE(host.symbolizer.locate(host.upid, 0xB000).is_code);
    host.symbolizer.begin_round();
    CHECK(host.symbolizer.locate(host.upid, 0xB000).is_code);
    host.write("7/maps", "d000-e000 rwxp 00000000 00:00 0 \n");
    host.symbolizer.follow_exec(host.upid, 1);
    CHECK_FALSE(host.symbolizer.locate(host.upid, 0xB000).is_code);
}

TEST_CASE("a JVM is told about frame pointers only if it cannot have the flag") {
    SymbolizedHost host;
    host.write("7/maps", "b000-c000 r-xp 00000000 08:01 5 /jdk/lib/server/libjvm.so\n");
    const auto has_hint = [&](std::string_view arguments, std::string_view variables) {
        host.write("7/cmdline", arguments);
        host.write("7/environ", variables);
        host.symbolizer.begin_batch();
        return !host.symbolizer.runtime_of(host.upid).jit_hint.empty();
    };
    CHECK(has_hint("java\0-Dmail=a@b\0Shop\0"sv, ""));
    CHECK_FALSE(has_hint("java\0-XX:+PreserveFramePointer\0Shop\0"sv, ""));
    CHECK_FALSE(has_hint("java\0@options\0Shop\0"sv, ""));
    CHECK_FALSE(has_hint("java\0Shop\0"sv, "JAVA_TOOL_OPTIONS=-XX:+PreserveFramePointer"));
}

TEST_CASE("a Python frame names its function and its file without directories") {
    const auto text = [](std::string_view bytes, uint8_t character_bytes = 1) {
        ebpf::PythonText out{.size_bytes = static_cast<uint8_t>(bytes.size()), .character_bytes = character_bytes};
        bytes.copy(out.bytes, bytes.size());
        return out;
    };
    CHECK(python_frame_name({text("Cart.total"), text("/srv/1.2/cart.py")}) == "Cart.total (cart.py)");
    CHECK(python_frame_name({text("gr\xF6\xDF;"), text("/srv/shop/__init__.py")}) == "größ: (shop/__init__.py)");
    CHECK(python_frame_name({text("\xA1\x8B", 2), text("<string>")}) == "计 (<string>)");
    CHECK(python_frame_name({text("abc", 3), text("a.py")}) == "[unknown] (a.py)");
}

TEST_CASE("the source of a JavaScript regular expression is not a frame name") {
    CHECK(frame_name("RegExp:ann@example.org") == "RegExp");
    CHECK(frame_name("RegExp.> src: 'ann' flags: ''") == "RegExp");
    CHECK(frame_name("Builtin:RegExpExec") == "Builtin:RegExpExec");
}

TEST_CASE("a FIFO or a symbolic link is not read as a perf map") {
    SymbolizedHost host;
    host.write("7/root/tmp/other", "9000 10 other\n");
    const std::string path = host.directory.file("7/root/tmp/perf-1.map");
    std::filesystem::create_symlink("other", path);
    CHECK(host.fold({0x9000}) == "[unknown]");
    std::filesystem::remove(path);
    REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
    CHECK(host.fold({0x9000}) == "[unknown]");
}

TEST_CASE("the symbol cache stays within its limit and reloads what it evicted") {
    SymbolizedHost host(sample_elf(), 2000);
    for (uint32_t pid = 100; pid < 150; ++pid) {
        static_cast<void>(host.symbolizer.fold(table::make_upid(1, pid, 1), {}));
        if (pid % 20 == 0) CHECK(host.fold({0x7000}) == "first");
        CHECK(host.symbolizer.memory_bytes() <= 2000);
    }
}

TEST_CASE("a truncated or corrupt ELF file yields no more symbols than it has") {
    const std::string whole = sample_elf(SHT_DYNSYM);
    for (size_t i = 0; i < whole.size(); ++i) {
        std::string corrupt = whole;
        corrupt[i] = '\xFF';
        for (const std::string& file : {whole.substr(0, i), corrupt}) {
            const SymbolIndex index = read_elf_symbols([&file](uint64_t offset, size_t count) {
                return file.substr(std::min<uint64_t>(offset, file.size()), count);
            });
            CHECK(index.memory_bytes() <= file.size());
        }
    }
}

TEST_CASE("frame names are short and printable UTF-8") {
    CHECK(frame_name("a;b\n\xFFé") ==
          "a:b?"
          "?é");
    CHECK(frame_name("_Zinvalid") == "_Zinvalid");
    CHECK(frame_name(std::string(508, 'a') + "ééé") == std::string(508, 'a') + "...");
}

TEST_CASE("a symbol whose demangled text would grow exponentially stays mangled") {
    std::string symbol = "_Z1f1AIiiE";
    for (const char previous : "0123456789ABCDEFGHIJKLMNOPQRSTUV"sv)
        symbol += fmt::format("S_IS{0}_S{0}_E", previous);
    CHECK(frame_name(symbol) == symbol);
}

TEST_CASE("Rust's legacy names lose their escapes and their hash") {
    CHECK(frame_name("_ZN49_$LT$$u5b$u8$u3b$$u20$32$u5d$$u20$as$u20$r..T$GT$2go17h26db0123456789abE") ==
          "<[u8: 32] as r::T>::go");
    CHECK(frame_name("_ZN1r4main28_$u7b$$u7b$closure$u7d$$u7d$17h26db0123456789abE.llvm.42") == "r::main::{{closure}}");
    CHECK(frame_name("_ZN1r4headE") == "r::head");
}

}  // namespace
}  // namespace belfry::capture
