#include "ingest/files/decode.h"

#include "base/ascii.h"
#include "base/text.h"
#include "base/utf8.h"
#include "ingest/logs/level.h"

namespace belfry::ingest::files {
namespace {

bool is_blank(std::string_view line) {
    return line.find_first_not_of(std::string_view(" \t\r\0", 4)) == std::string_view::npos;
}

/// `java.lang.IllegalStateException: closed`, `System.IO.IOException`, also behind `Caused by: `.
bool names_exception(std::string_view line) {
    const std::string_view name = line.substr(0, line.find_first_of(": \r"));
    return name.find('.') != std::string_view::npos &&
           (name.ends_with("Exception") || name.ends_with("Error") || name.ends_with("Throwable"));
}

/// The line of a Java or .NET stack trace that has the message.
bool begins_exception(std::string_view line) {
    return names_exception(line) || line.starts_with("Caused by: ") || line.starts_with("\tSuppressed: ") ||
           line.starts_with("Exception in thread \"");
}

/// A frame of Java, also as Docker escapes it, or of .NET.
bool is_stack_frame(std::string_view line) {
    return line.starts_with("\tat ") || line.starts_with("\\tat ") || line.starts_with("   at ");
}

bool is_traceback(std::string_view line) {
    return line.starts_with("Traceback (most recent call last):");
}

/// `goroutine 1 [running]:`, `main.(*Cart).pay(0xc000012345, 0x1)`, `created by main.main`
bool is_of_go_trace(std::string_view line) {
    if (line.starts_with("goroutine ") || line.starts_with("created by ") || line.starts_with("[signal ")) return true;
    const std::string_view name = line.substr(0, line.find_first_of(" \r"));
    return name.find('(') != std::string_view::npos && name.find('.') < name.find('(') &&
           line.substr(0, line.find_last_not_of(" \r") + 1).ends_with(')');
}

/// `/srv/cart.rb:3:in `pay'`
bool is_of_ruby_trace(std::string_view line) {
    return (line[0] == '/' || line[0] == '.') && line.substr(0, line.find(' ')).ends_with(":in");
}

/// Log4j's `%5p` right-aligns the level, so ` INFO [main] ...` starts a record despite its indentation.
bool starts_with_padded_level(std::string_view line) {
    constexpr size_t LEVEL_WIDTH_MAX = 8;
    const size_t begin = line.find_first_not_of(' ');
    const size_t end = line.find_first_of(" :|", begin);
    if (end > LEVEL_WIDTH_MAX) return false;
    const std::string_view word = line.substr(begin, end - begin);
    return !level_of_word(word).empty() && word == upper(word);
}

/// ` 2026-12-23 22:13:01 ...`, ` 9:15:07 ...`: a timestamp that is padded with one space.
bool starts_with_padded_time(std::string_view line) {
    const auto fits = [&line](std::string_view shape) {
        return line.size() >= shape.size() && std::equal(shape.begin(), shape.end(), line.begin(), [](char s, char c) {
                   return s == '0' ? c >= '0' && c <= '9' : s == '?' || s == c;
               });
    };
    if (fits(" 0:00:00") || fits(" 0/00/00")) return true;
    line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
    return fits("0000-00-00?00:00");
}

/// A timestamp or a level, as at the start of most records.
bool looks_like_record(std::string_view line) {
    constexpr size_t HEAD_BYTES = 32;
    line = line.substr(0, HEAD_BYTES);
    const auto is_digit_at = [&line](size_t at) { return at < line.size() && line[at] >= '0' && line[at] <= '9'; };
    for (size_t at = 1; at + 3 < line.size(); ++at)
        if (line[at] == ':' && line[at + 3] == ':' && is_digit_at(at - 1) && is_digit_at(at + 1)) return true;
    if (line.starts_with('[')) line.remove_prefix(1);
    const std::string_view word = line.substr(0, line.find_first_of(" :]"));
    return !level_of_word(word).empty() && word == upper(word);
}

/// What ends an object that is written over many lines.
bool closes(std::string_view line) {
    return line.find_first_not_of("]}), \r") == std::string_view::npos;
}

/// Without indentation and the line ending, which Docker stores escaped.
std::string_view bare_line(std::string_view line) {
    for (const std::string_view ending : {"\\n", "\\r", "\r"})
        if (line.ends_with(ending)) line.remove_suffix(ending.size());
    line.remove_prefix(std::min(line.find_first_not_of(" \t"), line.size()));
    return line.substr(0, line.find_last_not_of(' ') + 1);
}

/// Redaction recognizes a PEM private key by its first line, so the whole key must be one record.
bool begins_private_key(std::string_view line) {
    line = bare_line(line);
    if (!line.ends_with("PRIVATE KEY-----")) return false;
    const size_t begin = line.rfind("-----BEGIN ");
    return begin != std::string_view::npos && line.find("-----END ", begin) == std::string_view::npos;
}

/// Base64, or a header of an encrypted key.
bool is_pem_content(std::string_view line) {
    return line.starts_with("Proc-Type:") || line.starts_with("DEK-Info:") ||
           line.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=") ==
               std::string_view::npos;
}

/// Whether a carriage return in this line is content.
bool keeps_returns(std::string_view line) {
    return line.starts_with('{') || !ContainerLine::read(line).stream.empty();
}

bool is_standard_stream(std::string_view name) {
    return name == "stdout" || name == "stderr";
}

/// The lines of the first line's stream, followed by the lines of the other stream.
std::array<std::string, 2> split_streams(std::string_view lines) {
    std::array<std::string, 2> out;
    const std::string_view first = ContainerLine::read(lines.substr(0, lines.find('\n'))).stream;
    while (!lines.empty()) {
        const std::string_view line = lines.substr(0, lines.find('\n'));
        lines.remove_prefix(std::min(line.size() + 1, lines.size()));
        out[ContainerLine::read(line).stream == first ? 0 : 1].append(line) += '\n';
    }
    return out;
}

}  // namespace

RecordCutter::RecordCutter(std::string_view bytes, const Form& form, End end)
    : bytes_(bytes), form_(form), end_(end), is_utf16_(lower(form.charset).starts_with("utf-16")) {}

RecordCutter::Line RecordCutter::line_at(size_t at) {
    if (is_utf16_) {
        // a line feed is 0A 00 or 00 0A, beside other characters that have such a byte
        const bool big_endian = lower(form_.charset) == "utf-16be";
        const std::string_view feed = big_endian ? std::string_view("\0\n", 2) : std::string_view("\n\0", 2);
        size_t end = bytes_.find(feed, at);
        while (end != std::string_view::npos && (end - at) % 2 != 0)
            end = bytes_.find(feed, end + 1);
        if (end == std::string_view::npos) return {bytes_.substr(at), bytes_.size(), false};
        return {bytes_.substr(at, end - at), end + 2, true};
    }
    if (at < searched_from_ || at > feed_) {
        searched_from_ = at;
        feed_ = std::min(bytes_.find('\n', at), bytes_.size());
    }
    const std::string_view line = bytes_.substr(at, feed_ - at);
    const bool has_feed = feed_ < bytes_.size();
    const size_t end = line.find('\r');
    if (end != std::string_view::npos && (end + 1 < line.size() || !has_feed) && !keeps_returns(line))
        return {line.substr(0, end), at + end + 1, true};
    return {line, feed_ + (has_feed ? 1 : 0), has_feed};
}

void RecordCutter::begin_record(const Line& first) {
    lines_ = 1;
    is_other_part_ = is_interleaved_ = false;
    container_ = ContainerLine::read(first.bytes);
    const std::string_view text = container_.stream.empty() ? first.bytes : container_.text;
    is_in_key_ = begins_private_key(text);
    is_in_message_ = begins_exception(text);
    trace_ = is_traceback(text)                                                 ? Trace::python
             : names_exception(text)                                            ? Trace::java
             : text.starts_with("panic: ") || text.starts_with("fatal error: ") ? Trace::go
                                                                                : Trace::none;
}

/// Does this line belong to the record before it?
bool RecordCutter::goes_on(std::string_view line) {
    if (is_blank(line)) return true;  // at the end of a record it is left out
    if (container_.stream.empty()) return text_goes_on(line);
    const ContainerLine next = ContainerLine::read(line);
    const bool has_open_part = container_.is_part || is_other_part_;
    if (next.stream != container_.stream) {
        const bool is_indented =
            next.text.starts_with(' ') || next.text.starts_with('\t') || next.text.starts_with("\\t");
        if (!is_other_stream(next) || !(has_open_part || (is_interleaved_ && is_indented))) return false;
        pass_over(line);
        return true;
    }
    container_.is_part = next.is_part;
    if (has_open_part) return true;
    // Docker's text is as it stands in JSON
    if (next.text.empty() || next.text == "\\n") return lines_ > 1;
    if (is_stack_frame(next.text)) is_in_message_ = false;
    return next.text.starts_with("\\t") || text_goes_on(next.text);
}

bool RecordCutter::is_other_stream(const ContainerLine& line) const {
    return line.stream != container_.stream && is_standard_stream(line.stream) && is_standard_stream(container_.stream);
}

void RecordCutter::pass_over(std::string_view line) {
    const ContainerLine other = ContainerLine::read(line);
    if (!is_other_stream(other)) return;
    is_other_part_ = other.is_part;
    is_interleaved_ = true;
}

RecordCutter::Resumes RecordCutter::resumes(size_t at) {
    const bool may_be_message = is_in_message_ && !form_.first_line;
    if (container_.stream.empty() && !may_be_message) return Resumes::no;
    bool has_own_line = false;
    for (size_t count = 0; count < LOOKAHEAD_LINES; ++count) {
        if (at >= bytes_.size()) return Resumes::unknown;
        const Line line = line_at(at);
        if (!line.has_end && end_ != End::final) return Resumes::unknown;
        at = line.next;
        std::string_view text = line.bytes;
        if (!container_.stream.empty()) {
            const ContainerLine next = ContainerLine::read(line.bytes);
            if (is_other_stream(next)) continue;
            if (next.stream != container_.stream) return Resumes::no;
            if (count > 0 && !has_own_line && RecordCutter(*this).goes_on(line.bytes)) return Resumes::yes;
            text = next.text;
        }
        if (!may_be_message || begins_exception(text) || looks_like_record(text)) return Resumes::no;
        if (is_stack_frame(text)) return Resumes::yes;
        has_own_line = true;
    }
    return Resumes::no;
}

bool RecordCutter::text_goes_on(std::string_view line) {
    is_in_message_ = begins_exception(line) || (is_in_message_ && !is_stack_frame(line));
    if (is_in_key_) {
        const std::string_view bare = bare_line(line);
        is_in_key_ = is_pem_content(bare);
        if (is_in_key_ || bare.starts_with("-----END ")) return true;
    }
    is_in_key_ = begins_private_key(line);
    return trace_goes_on(line);
}

bool RecordCutter::trace_goes_on(std::string_view line) {
    if (form_.first_line) {
        std::string storage;
        return !form_.first_line->matches(text_of(line, form_.charset, storage));
    }
    const char first = is_utf16_ && line[0] == '\0' && line.size() > 1 ? line[1] : line[0];
    const bool indented = first == ' ' || first == '\t';
    if (first == ' ' && (starts_with_padded_level(line) || starts_with_padded_time(line))) return false;
    if (is_traceback(line)) {
        const bool belongs = lines_ == 1 || trace_ == Trace::python;
        trace_ = Trace::python;
        return belongs;
    }
    if (line.starts_with("During handling of the above exception") ||
        line.starts_with("The above exception was the direct cause")) {
        trace_ = Trace::python;  // another one follows
        return true;
    }
    if (trace_ == Trace::python) {
        if (!indented) trace_ = Trace::none;  // `ValueError: ...` ends it
        return true;
    }
    if (line.starts_with("goroutine ") && line.find(" [") != std::string_view::npos) trace_ = Trace::go;
    if (trace_ == Trace::go && is_of_go_trace(line)) return true;
    if (line.starts_with("Stack trace:")) trace_ = Trace::php;
    if (trace_ == Trace::php && (line.starts_with("Stack trace:") || line[0] == '#')) return true;
    if ((lines_ > 1 && closes(line)) || is_of_ruby_trace(line)) return true;
    if (indented || line.starts_with("Caused by: ") || line.starts_with("Suppressed: ")) return true;
    const bool belongs = names_exception(line) && lines_ == 1 && trace_ == Trace::none;
    if (belongs) trace_ = Trace::java;
    return belongs;
}

bool RecordCutter::next(std::string_view& record) {
    Line line = line_at(at_);
    while (line.has_end && is_blank(line.bytes)) {
        at_ = line.next;
        line = line_at(at_);
    }
    if (line.bytes.empty() || (!line.has_end && end_ != End::final)) return false;
    begin_record(line);
    const size_t begin = at_;
    size_t end = begin + line.bytes.size();
    size_t next = line.next;
    for (; next - begin <= RECORD_BYTES_MAX; next = line.next) {
        if (next < bytes_.size()) line = line_at(next);
        // what follows may belong to the record
        const bool is_open = next >= bytes_.size() || (!line.has_end && end_ != End::final);
        const bool is_incomplete = container_.is_part || is_other_part_ || is_in_key_;
        if (is_open && (end_ == End::goes_on || (end_ == End::resting && is_incomplete))) return false;
        if (is_open) break;
        if (!goes_on(line.bytes)) {
            const Resumes later = resumes(next);
            if (later == Resumes::unknown && end_ == End::goes_on) return false;
            if (later != Resumes::yes) break;
            pass_over(line.bytes);
        }
        if (is_blank(line.bytes)) continue;
        if (!is_interleaved_ || !is_other_stream(ContainerLine::read(line.bytes))) ++lines_;
        end = next + line.bytes.size();
    }
    record = bytes_.substr(begin, end - begin);
    at_ = next;
    return true;
}

std::string_view text_of(std::string_view bytes, const std::string& charset, std::string& storage) {
    const auto without_ends = [](std::string_view text) {
        constexpr std::string_view BYTE_ORDER_MARK = "\xEF\xBB\xBF";
        if (text.starts_with(BYTE_ORDER_MARK)) text.remove_prefix(BYTE_ORDER_MARK.size());
        return text.substr(0, text.find_last_not_of("\r\n") + 1);
    };
    if (charset.empty()) {
        // a hole, where a program went on writing in a file that was emptied
        bytes.remove_prefix(std::min(bytes.find_first_not_of('\0'), bytes.size()));
        bytes = without_ends(bytes.substr(0, bytes.find_last_not_of('\0') + 1));  // a compressed copy keeps its padding
    }
    if (charset.empty() && is_utf8(bytes)) {
        if (bytes.find('\r') == std::string_view::npos) return bytes;
        storage = bytes;
    } else {
        Result<std::string> decoded = decode_text(std::string(bytes), charset, OddBytes::keep);
        if (!decoded.ok()) return bytes;
        storage = *std::move(decoded);
    }
    // the lines of a multiline record end with a line feed alone
    const char lone_return = keeps_returns(storage) ? '\r' : '\n';
    size_t size = 0;
    for (size_t i = 0; i < storage.size(); ++i)
        if (storage[i] != '\r' || storage[i + 1] != '\n')
            storage[size++] = storage[i] == '\r' ? lone_return : storage[i];
    storage.resize(size);
    return without_ends(storage);
}

size_t read_records(std::string_view bytes,
                    const RecordCutter::Form& form,
                    End end,
                    LineBuilder& to,
                    const std::function<void(std::string_view text)>& use) {
    RecordCutter cutter(bytes, form, end);
    for (std::string_view record; cutter.next(record);) {
        if (cutter.is_interleaved()) {
            for (std::string& stream : split_streams(record))
                read_records(to.keep(std::move(stream)), form, End::final, to, use);
            continue;
        }
        std::string storage;
        std::string_view text = text_of(record, form.charset, storage);
        if (!storage.empty()) text = to.keep(std::string(text));
        if (std::string joined = join_container_lines(text); !joined.empty()) text = to.keep(std::move(joined));
        use(text);
    }
    return cutter.position();
}

}  // namespace belfry::ingest::files
