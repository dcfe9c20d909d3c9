// Input: a value of a file of captured rows. A column that decodes has every row of its batch.
#include "store/table/table_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    using belfry::table::Type;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    (void)belfry::store::decode_persisted_processes(bytes);
    const auto batch = belfry::store::decode_sealed_batch(bytes, 1);
    if (!batch.ok()) return 0;
    for (const Type type : {Type::int64, Type::float64, Type::string, Type::uint128}) {
        const auto column = batch->column(0, type);
        if (!column.ok()) continue;
        if (column->size() != batch->extent.rows) __builtin_trap();
        for (size_t row = 0; row < column->size(); ++row)
            (void)column->cell_at(row);
    }
    return 0;
}
