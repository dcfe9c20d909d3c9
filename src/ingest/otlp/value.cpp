#include "ingest/otlp/value.h"

#include "codec/protobuf.h"

namespace belfry::ingest::otlp {

Result<KeyValue> read_key_value(std::string_view message) {
    KeyValue out;
    codec::ProtoReader fields(message);
    while (fields.next()) {
        if (fields.field() == 1)
            out.key = fields.bytes();
        else if (fields.field() == 2)
            out.value = fields.bytes();
    }
    if (!fields.ok()) return make_error(Code::invalid, "malformed KeyValue message");
    return out;
}

Status append_value(std::string& out, std::string_view any_value, const codec::BytesFilter& filter) {
    model::AttributeValue value;
    TRY(codec::read_value(any_value, value));
    codec::append_text(out, value, filter);
    return {};
}

}  // namespace belfry::ingest::otlp
