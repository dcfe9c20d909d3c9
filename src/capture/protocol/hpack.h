#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

struct nghttp2_hd_inflater;

namespace belfry::capture {

/// Decodes the header blocks of one direction of an HTTP/2 connection (RFC 7541), even if earlier blocks were not
/// seen. An index counts from the newest entry of the dynamic table, so the entries that were seen being added keep
/// their indexes and only the older ones are unknown. nghttp2 supplies the static table and the Huffman code.
class HpackDecoder {
  public:
    /// The name is empty if it is unknown. Views are valid during the call.
    using OnField = std::function<void(std::string_view name, std::string_view value)>;

    /// False if the block is malformed or truncated. The dynamic table is unknown afterwards.
    bool decode(std::string_view block, const OnField& on_field);
    /// A header block was missed, so the indexes of all entries are unknown.
    void forget_table();
    [[nodiscard]] size_t heap_bytes() const;

  private:
    struct Field {
        std::string name;
        std::string value;
    };
    struct InflaterDeleter {
        void operator()(nghttp2_hd_inflater* inflater) const;
    };

    [[nodiscard]] bool decode_field(std::string_view& block, const OnField& on_field);
    [[nodiscard]] bool read_string(std::string_view& block, std::string& out);
    [[nodiscard]] std::pair<std::string_view, std::string_view> look_up(uint64_t index);
    [[nodiscard]] nghttp2_hd_inflater* inflater();
    void evict();

    std::unique_ptr<nghttp2_hd_inflater, InflaterDeleter> inflater_;
    std::deque<Field> table_;        // the newest first
    size_t table_bytes_ = 0;         // as RFC 7541, 4.1 counts them
    size_t table_bytes_max_ = 4096;  // the protocol's default
};

enum class HeaderBlockKind : uint8_t { undecided, request, response, invalid };

/// Classifies the beginning of a header block by its references to pseudo-headers in the static table.
[[nodiscard]] HeaderBlockKind classify_header_block(std::string_view block);

}  // namespace belfry::capture
