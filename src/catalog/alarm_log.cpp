#include "catalog/alarm_log.h"

#include "base/hex.h"

#include <unistd.h>

#include <array>

namespace belfry::catalog {

std::string random_uuid() {
    std::array<uint8_t, 16> random{};
    if (getentropy(random.data(), random.size()) != 0)
        fatal(make_error(Code::internal, "cannot get random numbers from the operating system"));
    std::string out = hex_encode(random);
    out[12] = '4';
    out[16] = "89ab"[random[8] & 3];
    for (const size_t at : {8U, 13U, 18U, 23U})
        out.insert(at, 1, '-');
    return out;
}

}  // namespace belfry::catalog
