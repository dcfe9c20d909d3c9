#include "ingest/files/container_line.h"

#include <algorithm>

namespace belfry::ingest::files {
namespace {

constexpr std::string_view DOCKER_BEGIN = R"({"log":")";
constexpr std::string_view DOCKER_STREAM = R"(","stream":")";  // has a quote that a text cannot have

ContainerLine read_docker(std::string_view line) {
    const size_t end = line.find(DOCKER_STREAM);
    if (end == std::string_view::npos) return {};
    const std::string_view text = line.substr(DOCKER_BEGIN.size(), end - DOCKER_BEGIN.size());
    const std::string_view rest = line.substr(end + DOCKER_STREAM.size());
    return {.stream = rest.substr(0, rest.find('"')), .text = text, .is_part = !text.ends_with("\\n")};
}

ContainerLine read_cri(std::string_view line) {
    constexpr size_t TIME_MAX = 40;
    const size_t time = line.substr(0, TIME_MAX).find(' ');
    if (time == std::string_view::npos) return {};
    const std::string_view rest = line.substr(time + 1);
    const std::string_view stream = rest.substr(0, 6);
    // tags, of which the first is F for full or P for a part
    if ((stream != "stdout" && stream != "stderr") || rest.size() < 8 || rest[6] != ' ' ||
        (rest[7] != 'F' && rest[7] != 'P'))
        return {};
    const size_t tags = std::min(rest.find(' ', 7), rest.size());
    return {.stream = stream, .text = rest.substr(std::min(tags + 1, rest.size())), .is_part = rest[7] == 'P'};
}

}  // namespace

ContainerLine ContainerLine::read(std::string_view line) {
    if (line.starts_with(DOCKER_BEGIN)) return read_docker(line);
    const bool has_time = line.size() > 20 && line[4] == '-' && line[10] == 'T';
    return has_time ? read_cri(line) : ContainerLine();
}

bool looks_like_container_log(std::string_view head) {
    return head.starts_with(DOCKER_BEGIN) || !ContainerLine::read(head).stream.empty();
}

std::string join_container_lines(std::string_view lines) {
    size_t end = lines.find('\n');
    if (end == std::string_view::npos) return {};
    const std::string_view first = lines.substr(0, end);
    ContainerLine line = ContainerLine::read(first);
    if (line.stream.empty()) return {};
    const bool is_docker = first.starts_with(DOCKER_BEGIN);
    const auto text_begin = static_cast<size_t>(line.text.data() - first.data());
    std::string out(first.substr(0, text_begin));
    if (!is_docker) out[out.rfind(line.is_part ? 'P' : 'F')] = 'F';
    while (true) {
        if (line.text.ends_with('\r')) line.text.remove_suffix(1);
        out += line.text;
        if (end == lines.size()) break;
        if (!is_docker && !line.is_part) out += '\n';
        const size_t begin = end + 1;
        end = std::min(lines.find('\n', begin), lines.size());
        line = ContainerLine::read(lines.substr(begin, end - begin));
    }
    out.resize(out.find_last_not_of('\n') + 1);
    if (is_docker) out += first.substr(text_begin + ContainerLine::read(first).text.size());
    return out;
}

}  // namespace belfry::ingest::files
