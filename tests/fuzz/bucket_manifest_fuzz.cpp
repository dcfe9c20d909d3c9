// Any bytes as the manifest of a backup: what is accepted has safe names and survives being written again.
#include "app/backup/bucket_manifest.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const Result<app::BucketManifest> manifest =
        app::decode_bucket_manifest({reinterpret_cast<const char*>(input), size});
    if (!manifest.ok()) return 0;
    for (const app::BucketManifest::FileEntry& file : manifest->files)
        if (file.name.starts_with('/') || ("/" + file.name + "/").find("/../") != std::string::npos) __builtin_trap();
    const std::string written = app::encode_bucket_manifest(*manifest);
    if (app::encode_bucket_manifest(app::decode_bucket_manifest(written).value()) != written) __builtin_trap();
    return 0;
}
