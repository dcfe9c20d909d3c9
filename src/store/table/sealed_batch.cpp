#include "store/table/sealed_batch.h"

#include "store/table/column_codec.h"

namespace belfry::store {

std::string_view SealedBatch::encoded_column(size_t index) const {
    const uint32_t begin = index == 0 ? 0 : column_ends[index - 1];
    return std::string_view(bytes).substr(begin, column_ends[index] - begin);
}

Result<table::Column> SealedBatch::column(size_t index, table::Type type) const {
    return decode_column(type, encoded_column(index), extent.rows);
}

size_t SealedBatch::memory_bytes() const {
    constexpr size_t ALLOCATOR_BYTES = 64;  // three allocations and the reference counts
    return sizeof(SealedBatch) + sizeof(NumberedBatch) + ALLOCATOR_BYTES + bytes.capacity() +
           column_ends.capacity() * sizeof(uint32_t);
}

}  // namespace belfry::store
