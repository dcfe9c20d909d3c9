#include "consumer/log_stage.h"

#include "codec/log_lines_record.h"

namespace belfry::consumer {

Status LogStage::apply(const queue::Record& record, const void* decoded) {
    INVARIANT(decoded != nullptr, "records of topic logs come decoded");
    const auto& logs = *static_cast<const codec::DecodedLogs*>(decoded);
    if (!logs.deletion) {
        TRY(store_.apply(logs.lines, record.offset));
        if (listener_) listener_(logs.lines);
        return {};
    }
    const model::LogScan scan{logs.deletion->from_ns, logs.deletion->to_ns, logs.deletion->streams, {}};
    return store_.erase(logs.lines->tenant, scan, record.offset, logs.deletion->filters);
}

Result<std::shared_ptr<const void>> LogStage::decode(std::string_view payload) {
    return std::shared_ptr<const void>(std::make_shared<codec::DecodedLogs>(TRY(codec::decode_log_record(payload))));
}

}  // namespace belfry::consumer
