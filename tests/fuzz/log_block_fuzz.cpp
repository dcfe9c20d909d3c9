// Input: u8 what, then the bytes of a block of lines behind its CRC, which are read without a crash; or texts, a line each, which
// come back from a block.
#include "base/ascii.h"
#include "store/log/line_block.h"

using namespace belfry;

namespace {

void write_and_read(std::string_view texts, bool in_columns) {
    model::LogLines lines;
    while (!texts.empty()) {
        const size_t end = std::min(texts.find('\n'), texts.size() - 1);
        lines.lines.push_back(
            {.time_ns = static_cast<int64_t>(lines.lines.size()) * 999'999'937, .text = texts.substr(0, end)});
        texts.remove_prefix(end + 1);
    }
    if (lines.lines.empty()) return;
    std::vector<store::LineBlockWriter::Line> refs;
    for (const model::LogLines::Line& line : lines.lines)
        refs.push_back({&lines, &line});
    static store::LineBlockWriter writers[] = {{1, false}, {1, true}};
    store::LineBlockWriter::Output block;
    writers[in_columns ? 1 : 0].write(refs, block);
    model::LogLines read;
    const Status done = store::read_line_block(std::string_view(block.bytes).substr(sizeof(uint32_t)), read);
    INVARIANT(done.ok() && read.lines.size() == lines.lines.size(), "what was written can be read");
    for (size_t i = 0; i < read.lines.size(); ++i)
        INVARIANT(read.lines[i].text == lines.lines[i].text && read.lines[i].time_ns == lines.lines[i].time_ns,
                  "a line comes back as it was");
}

/// Looks at all values of all lines.
class Reader final : public model::LinePredicate::ByParts {
  public:
    bool begin(model::LabelsView /*stream*/,
               std::span<const std::string_view> /*names*/,
               std::span<const model::FixedText> /*texts*/) override {
        return true;
    }
    std::optional<model::LinePredicate::Verdict> of_all() const override { return std::nullopt; }
    std::span<const std::string> groups() const override { return {}; }
    model::LinePredicate::Verdict evaluate(model::LineParts& line) override {
        value_.clear();
        for (size_t i = 0; i + 1 < line.texts().size(); ++i)
            line.append_value(i, value_);
        return {model::LinePredicate::Verdict::unknown};
    }

  private:
    std::string value_;
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    if (size == 0) return 0;
    const std::string_view bytes(reinterpret_cast<const char*>(input) + 1, size - 1);
    if (input[0] < 2) {
        write_and_read(bytes, input[0] == 1);
        return 0;
    }
    model::LogLines lines;
    static_cast<void>(store::read_line_block(bytes, lines));
    model::LogColumns columns;
    static_cast<void>(store::read_line_columns(bytes, {}, columns));
    Reader reader;
    static_cast<void>(store::evaluate_lines(bytes, {}, reader));
    static_cast<void>(store::may_have_letters(bytes, store::words_of("took").letters));
    const model::LogScan with_text{.contained = {"took=1"}, .with_text_bytes = false};
    static_cast<void>(store::read_line_columns(bytes, with_text, columns));
    return 0;
}
