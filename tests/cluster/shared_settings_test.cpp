#include "cluster/shared_settings.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

// If they differed, a node would restart itself again and again to apply its settings.
TEST_CASE("agreed settings replace the configured ones exactly, in both directions") {
    const config::Loaded defaults = config::load({}).value();
    const config::Loaded custom =
        config::load({.flags = {{"server.retention", "36h"},
                                {"metric.retention_bytes", "1000001"},
                                {"metric.retention", R"([{match = '{job="a\\b"}', keep = "1d", tenant = "t"}])"},
                                {"metric.downsample", R"([{match = '{}', after = "1d", to = "5m"}])"},
                                {"trace.retention", R"([{service = "crawler", keep = "1d"}])"},
                                {"logs.retention", R"([{app = "debug-.*", keep = "1d"}])"},
                                {"trace.keep_ratio", "0.123456789"},
                                {"alarms.max", "7"}}})
            .value();
    REQUIRE(hash_of_shared_keys(custom.config) != hash_of_shared_keys(defaults.config));
    for (const bool to_custom : {true, false}) {
        config::Loaded loaded = to_custom ? defaults : custom;
        const config::Config& agreed = (to_custom ? custom : defaults).config;
        const Status used = use_agreed_settings(loaded, shared_settings(agreed));
        REQUIRE_MESSAGE(used.ok(), (used.ok() ? "" : used.error().message));
        CHECK(shared_settings(loaded.config) == shared_settings(agreed));
        CHECK(loaded.config.log_store.retention_ms == agreed.server.retention_ms);
    }
}

}  // namespace
}  // namespace belfry::cluster
