#pragma once

#include "store/kv/builder.h"
#include "store/kv/read_file.h"
#include "store/log/words.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

// The Bloom filters (words.h) of a log file's blocks, arranged for searching all of them. A token selects the line at the same
// relative position in every filter. So the filters of a group of consecutive blocks are cut into stripes, and a search reads one
// or two stripes per group instead of a page per block. Blocks are numbered across the file; keys are big-endian u32.
//
//   first block, 0      -> CRC | u8 n: there are 2^n stripes | for each block: varint lines, sized trailer of its filter
//   first block, 1 + s  -> CRC | for each block: its lines from (s * lines >> n) up to ((s + 1) * lines >> n)

/// One thread.
class FilterTableWriter {
  public:
    /// `builder` outlives this.
    FilterTableWriter(kv::Builder& builder, size_t table) : builder_(builder), table_(table) {}

    /// The filter of the file's next block.
    [[nodiscard]] Status add(std::string_view filter);
    /// Ends the current group.
    [[nodiscard]] Status flush();

  private:
    kv::Builder& builder_;
    const size_t table_;
    uint32_t first_block_ = 0;
    std::vector<std::string> filters_;
    size_t filter_bytes_ = 0;
};

/// Keeps one group open, so blocks should be read in order. One thread.
class FilterTableReader {
  public:
    /// `file` outlives this.
    FilterTableReader(const kv::ReadFile& file, size_t table) : file_(file), table_(table) {}

    /// As it was given to the writer.
    [[nodiscard]] Result<std::string> filter(uint32_t block);
    /// False: the block's filter lacks one of the wanted tokens.
    [[nodiscard]] Result<bool> may_have(uint32_t block, const WantedWords& wanted);

  private:
    struct Entry {
        size_t lines = 0;
        std::string_view trailer;
    };
    /// Opens the block's group, and returns the block's index in it.
    [[nodiscard]] Result<size_t> seek(uint32_t block);
    /// The lines that a block has in a stripe.
    [[nodiscard]] Result<std::string_view> slice(size_t index, size_t stripe);

    const kv::ReadFile& file_;
    const size_t table_;
    uint32_t first_block_ = 0;
    uint8_t stripe_bits_ = 0;
    std::vector<Entry> entries_;
    std::vector<std::vector<std::string_view>> slices_;  // by stripe and block; empty until the stripe is read
};

}  // namespace belfry::store
