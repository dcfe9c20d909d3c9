#include "ingest/machine/textfile.h"

#include "base/text.h"
#include "ingest/exposition/map.h"
#include "ingest/files/find.h"
#include "ingest/machine/sysfs.h"

#include <sys/stat.h>

namespace belfry::ingest::machine {
namespace {

constexpr uint64_t TEXTFILE_BYTES_MAX = 4 << 20;

Status add_textfile_sample(const codec::ExpositionLine& line, Readings& out) {
    if (line.time_ms) return make_error(Code::invalid, "timestamps are not supported");
    LabelList labels;
    std::vector<std::string> arena;
    TRY(codec::decode_exposition_labels(line.series, labels, arena));
    std::set<std::string_view> names;
    for (model::Label& label : labels) {
        // As in a scrape, the host's own labels win.
        if (label.name == "job") label.name = "exported_job";
        if (label.name == "instance") label.name = "exported_instance";
        if (label.name.empty() || !names.insert(label.name).second)
            return make_error(Code::invalid, "a label name is empty or repeated");
    }
    if (!out.insert(model::Labels::from(std::move(labels)).bytes(), line.value))
        return make_error(Code::invalid, "duplicate series");
    return {};
}

Status read_textfile(const std::string& path, Readings& out) {
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0) return errno_error(path, errno);
    if (!S_ISREG(file.st_mode)) return make_error(Code::invalid, "{} is not a regular file", path);
    const std::string text = TRY(read_text(path, TEXTFILE_BYTES_MAX));
    const Readings parsed = TRY(parse_textfile(text).context("{}", path));
    const size_t expected = out.values.size() + parsed.values.size();
    out.merge(parsed);
    if (out.values.size() < expected) out.fail(fmt::format("{} repeats a series of another file", path));
    out.add("node_textfile_mtime_seconds", "Modification time of the file, as a Unix timestamp.",
            static_cast<double>(file.st_mtime), {{"file", path}});
    return {};
}

Status read_textfile_directory(const std::string& directory, Readings& out) {
    for (const std::string& name : TRY(list_directory(directory))) {
        if (!name.ends_with(".prom")) continue;
        if (const Status read = read_textfile(fmt::format("{}/{}", directory, name), out); !read.ok())
            out.fail(read.error().message);
    }
    return {};
}

}  // namespace

Result<Readings> parse_textfile(std::string_view text) {
    using Kind = codec::ExpositionLine::Kind;
    Readings out;
    codec::ExpositionParser parser(text, codec::ExpositionFormat::text);
    while (out.error.empty()) {
        const std::optional<codec::ExpositionLine> line = TRY(parser.next());
        if (!line) break;
        if (line->kind == Kind::sample) {
            TRY(add_textfile_sample(*line, out).context("line {}", parser.line_number()));
        } else if (line->kind != Kind::eof) {
            model::MetricMetadata& family = out.families[std::string(line->name)];
            family.name = line->name;
            exposition::describe(family, *line);
        }
    }
    return out;
}

void read_textfiles(const std::vector<std::string>& directories, Readings& out) {
    std::set<std::string> found;
    for (std::string pattern : directories) {
        if (pattern.size() > 1 && pattern.ends_with('/')) pattern.pop_back();
        const std::vector<std::string> matches = files::expand_glob(pattern);
        found.insert(matches.begin(), matches.end());
        if (matches.empty()) found.insert(pattern);  // reading it gives the reason
    }
    for (const std::string& directory : found)
        if (const Status read = read_textfile_directory(directory, out); !read.ok()) out.fail(read.error().message);
    out.add("node_textfile_scrape_error", "1 when a file or directory could not be read.", !out.error.empty());
}

}  // namespace belfry::ingest::machine
