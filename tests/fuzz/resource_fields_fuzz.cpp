// The fields of a resource: the canonical form is stable, and survives a batch record.
#include "alarm/anomaly/monitor.h"
#include "catalog/definition.h"
#include "resource/field.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view text(reinterpret_cast<const char*>(bytes), count);
    static_cast<void>(catalog::decode_batch(text));
    std::vector<resource::FieldError> errors;
    const JsonView checked = resource::check_fields(alarm::monitor_fields(), resource::json_view(text), errors);
    if (!errors.empty()) return 0;
    const std::string json = resource::check_fields(alarm::monitor_fields(), checked, errors).dump();
    INVARIANT(errors.empty() && json == checked.dump(), "checked fields pass again unchanged");
    const catalog::Change change{catalog::Document{"kind", "id", "tenant", "", json}};
    INVARIANT(catalog::decode_batch(catalog::encode_batch({change, change})).ok() ==
                  catalog::decode_change(catalog::encode(change)).ok(),
              "a batch is as readable as its changes");
    return 0;
}
