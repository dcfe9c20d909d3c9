#include "fleet/server_access.h"

#include "base/text.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"

namespace belfry::fleet {

Result<http::FetchRequest> ServerAccess::request(std::string_view target) const {
    constexpr uint64_t KEY_FILE_BYTES_MAX = 4096;
    std::string token = key;
    if (!key_file.empty()) token = TRY(read_text(key_file, KEY_FILE_BYTES_MAX));
    std::erase_if(token, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
    http::FetchRequest out{.target = url.path + std::string(target)};
    if (!token.empty()) out.headers.emplace_back("Authorization", "Bearer " + token);
    return out;
}

Error rejection_of(const http::FetchResponse& response) {
    const Result<JsonView> body = JsonView::parse(response.body);
    const std::string message = body.ok() ? shortened(body->string_or("error", ""), MESSAGE_BYTES_MAX) : "";
    return make_error(Code::unavailable, "HTTP {}{}{}", response.status, message.empty() ? "" : ": ", message);
}

}  // namespace belfry::fleet
