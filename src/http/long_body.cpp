#include "http/long_body.h"

#include "base/request_budget.h"
#include "base/text.h"
#include "http/content_encoding.h"
#include "http/stats.h"

namespace belfry::http {
namespace {

Response refuse(const char* reason, int status, std::string_view message) {
    refused_total.at({reason}).add();
    return error_response(status, status == 413 ? "too_large" : "bad_data", message);
}

}  // namespace

LongBody::LongBody(Request request, const Route& route, uint64_t line_bytes_max)
    : request_(std::move(request)), route_(route), line_bytes_max_(std::max<uint64_t>(line_bytes_max, BLOCK_BYTES)) {
    request_.block = {.memory = &memory_};
    charset_ = content_type_parameter(request_.header("content-type"), "charset");
    is_text_ = !request_.header("content-type").starts_with("application/vnd.fdo.journal");  // has sizes in bytes
}

std::optional<Response> LongBody::take(std::string_view part, bool last) {
    if (!stream_) {
        const std::string encoding = content_encoding_of(request_);
        const std::optional<codec::Coding> coding = coding_of_body(encoding, part);
        if (coding == codec::Coding::xz || coding == codec::Coding::bzip2)
            return refuse(
                "unknown_encoding", 415,
                fmt::format(
                    "the body is compressed with {0}, which is not supported: send the output of `{0} -dc FILE`",
                    codec::to_string(*coding)));
        if (!coding || !codec::DecompressStream::can_read(*coding))
            return refuse(
                "unknown_encoding", 415,
                fmt::format("unknown Content-Encoding {}; supported: gzip, deflate and zstd", encoding.substr(0, 40)));
        stream_.emplace(*coding);
    }
    sent_bytes_ += part.size();
    size_t wanted = BLOCK_BYTES;
    while (true) {
        const size_t before = text_.size();
        std::optional<RequestMeter> long_line;
        if (wanted > BLOCK_BYTES) {
            long_line.emplace(text_.size());
            if (Status fits = check_request_memory(2 * wanted); !fits.ok()) return error_response(fits.error());
        }
        const Result<bool> drained = stream_->read(part, wanted, text_);
        long_line.reset();
        if (!drained.ok()) return refuse("bad_encoding", 400, drained.error().message);
        decoded_bytes_ += text_.size() - before;
        if (decoded_bytes_ > BLOCK_BYTES && decoded_bytes_ / RATIO_MAX > sent_bytes_)
            return refuse("decoded_too_large", 413,
                          fmt::format("the body decompresses to more than {} times its size", RATIO_MAX));
        if (*drained && last) {
            if (Status whole = stream_->finish(); !whole.ok())
                return refuse("bad_encoding", 400, whole.error().message);
            return hand_on(text_.size(), true);
        }
        if (*drained) return std::nullopt;
        const size_t lines = text_.rfind('\n') + 1;  // 0: none is whole
        if (lines == 0) {
            if (text_.size() >= line_bytes_max_)
                return refuse("body_too_large", 413,
                              fmt::format("a line is longer than {} bytes (http.decoded_bytes_max)", line_bytes_max_));
            wanted = std::min<uint64_t>(2 * text_.size(), line_bytes_max_);
            continue;
        }
        Response answer = hand_on(lines, false);
        if (answer.status >= 300) return answer;
        if (request_.disconnected && request_.disconnected->load(std::memory_order_relaxed)) return answer;
        wanted = BLOCK_BYTES;
    }
}

/// The first `bytes` of the text, as a body of their own.
Response LongBody::hand_on(size_t bytes, bool last) {
    if (request_.block.lines_before == 0)
        if (const std::string_view wide = utf16_name(text_); !wide.empty()) charset_ = wide;
    // the second half of a line break in UTF-16
    if (charset_ == UTF16_LE && bytes % 2 != 0 && bytes < text_.size()) bytes++;
    std::string rest = text_.substr(bytes);
    text_.resize(bytes);
    Result<std::string> decoded =
        is_text_ ? decode_text(std::move(text_), charset_, OddBytes::keep) : Result<std::string>(std::move(text_));
    if (!decoded.ok()) return refuse("charset", 415, decoded.error().message);
    request_.body = *std::move(decoded);
    text_ = std::move(rest);
    request_.block.last = last;
    Response answer = route_.handler(request_);
    request_.block.lines_before += static_cast<uint64_t>(std::count(request_.body.begin(), request_.body.end(), '\n'));
    return answer;
}

}  // namespace belfry::http
