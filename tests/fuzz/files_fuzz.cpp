// Input: u8 (bits 0-1: charset; 2-3: end), the text of a file. Records follow each other, and none is lost on the way.
#include "ingest/files/decode.h"
#include "ingest/files/map.h"
#include "support/recorded_lines.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    if (size < 1) return 0;
    constexpr std::array<const char*, 4> CHARSETS = {"", "utf-16le", "utf-16be", "latin1"};
    const ingest::files::RecordCutter::Form form{.charset = CHARSETS[input[0] & 3], .first_line = std::nullopt};
    const auto end = static_cast<ingest::files::End>((input[0] >> 2 & 3) % 3);
    tests::RecordedLines sink;
    ingest::LineBuilder lines = sink.begin("default");
    const std::string_view bytes = lines.keep(std::string(reinterpret_cast<const char*>(input) + 1, size - 1));
    ingest::LineClock clock{Zone{}};
    ingest::files::FileMapper mapper({.path = "a", .host = "b", .service = "c", .time_ns = 0}, clock, lines);
    ingest::files::RecordCutter cutter(bytes, form, end);
    size_t before = 0;
    for (std::string_view record; cutter.next(record); before = cutter.position()) {
        if (record.data() < bytes.data() + before || cutter.position() <= before) __builtin_trap();
    }
    const auto add = [&mapper](std::string_view text) { mapper.add(text); };
    if (ingest::files::read_records(bytes, form, end, lines, add) != cutter.position()) __builtin_trap();
    if (!sink.write(std::move(lines)).ok()) __builtin_trap();
    return 0;
}
