#pragma once

#include "http/message.h"

#include <string>

namespace belfry::jaeger {

/// What stands around the answers of the first version: `{"data":...,"total":1,...,"errors":null}`. `data` is JSON.
[[nodiscard]] http::Response enveloped(std::string data, size_t count, const Error* error = nullptr);

/// An error as its clients read it.
[[nodiscard]] http::Response or_errors(Result<http::Response> answer);

}  // namespace belfry::jaeger
