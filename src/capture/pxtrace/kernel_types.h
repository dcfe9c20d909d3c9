#pragma once

#include "base/result.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct btf;

namespace belfry::pxtrace {

struct ValueType {
    enum class Kind : uint8_t {
        integer,
        pointer,
        record,  // a struct or a union
        array,
        string,
        ip_address,  // the result of ntop()
    };

    Kind kind = Kind::integer;
    uint32_t bytes = 8;
    bool is_signed = true;
    uint32_t btf_id = 0;                       // of a record
    std::shared_ptr<const ValueType> element;  // of a pointer or an array

    [[nodiscard]] bool is_scalar() const { return kind == Kind::integer || kind == Kind::pointer; }
    /// Held in a buffer of STRING_BYTES that is padded with zeros.
    [[nodiscard]] bool is_buffer() const { return kind == Kind::string || kind == Kind::ip_address; }
    [[nodiscard]] bool is_char_array() const { return kind == Kind::array && element->bytes == 1; }
};

[[nodiscard]] ValueType pointer_to(const ValueType& element);
/// Whether a parenthesis that begins with this word is a cast.
[[nodiscard]] bool begins_type_name(std::string_view word);

struct Member {
    uint32_t offset = 0;
    ValueType type;
    bool is_data_loc = false;  // of a tracepoint: the member holds the offset of the value in its low 16 bits
};

/// The types of C and of the kernel. The BTF file is read on first use. One thread.
class KernelTypes {
  public:
    explicit KernelTypes(std::string btf_path = "/sys/kernel/btf/vmlinux") : btf_path_(std::move(btf_path)) {}
    KernelTypes(const KernelTypes&) = delete;
    KernelTypes& operator=(const KernelTypes&) = delete;
    ~KernelTypes();

    /// `name` is like "uint16" or "struct sock", and is followed by `asterisks`.
    [[nodiscard]] Result<ValueType> find(std::string_view name, uint64_t asterisks);
    [[nodiscard]] Result<Member> member(const ValueType& record, std::string_view name);
    /// A field in the text of a tracepoint's `format` file.
    [[nodiscard]] Result<Member> tracepoint_field(std::string_view format, std::string_view name);
    /// An enumerator of the kernel, AF_INET or AF_INET6.
    [[nodiscard]] std::optional<int64_t> constant(std::string_view name);

  private:
    [[nodiscard]] bool load();
    [[nodiscard]] ValueType describe(uint32_t id) const;

    const std::string btf_path_;
    btf* btf_ = nullptr;
};

}  // namespace belfry::pxtrace
