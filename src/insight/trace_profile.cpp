#include "insight/trace_profile.h"

#include "model/span_text.h"

namespace belfry::insight {
namespace {

double span_seconds(int64_t ns) {
    return static_cast<double>(ns) * 1e-9;
}

}  // namespace

void SpanOutcomes::add_failure(const model::Span& span, bool is_origin, uint8_t slot) {
    ++failed;
    if (is_origin) ++originated;
    failed_slots.set(slot);
    if (span.status != model::SpanStatus::error) lacks_status = true;
}

OperationProfile* TraceProfile::operation_of(const TraceRequest& request) {
    if (!window_.contains(request.span->end_ns)) return nullptr;
    if (const auto known = operations_.find(request.operation_id()); known != operations_.end()) return &known->second;
    if (is_full()) return nullptr;
    ++entry_count_;
    return &(operations_[request.operation_id()] = {.service = request.service, .name = request.name});
}

CallProfile* TraceProfile::call_of(const TraceCall& call) {
    OperationProfile* operation = current_[call.request];
    if (operation == nullptr || call.span->end_ns >= window_.to_ns) return nullptr;
    const uint64_t id = 3 * call.name->id + call.address;
    if (const auto known = operation->calls.find(id); known != operation->calls.end()) return &known->second;
    if (is_full()) return nullptr;
    ++entry_count_;
    // As in the service graph, a database that shares its client's name is called after its system.
    const bool shares_name = call.peer.name == operation->service->ref.name && !call.peer.system.empty();
    return &(operation->calls[id] = {.name = call.name,
                                     .peer = std::string(shares_name ? call.peer.system : call.peer.name)});
}

void TraceProfile::begin(const model::SpanBatch& trace) {
    ++trace_count_;
    splitter_.split(trace);
    current_.clear();
    for (const TraceRequest& request : splitter_.requests())
        current_.push_back(operation_of(request));
}

void TraceProfile::add_request(const TraceRequest& request, OperationProfile& operation) {
    const uint8_t slot = slot_of(request);
    ++operation.outcomes.total;
    if (request.failed)
        operation.outcomes.add_failure(*request.span, !request.has_failed_call, slot);
    else
        ++operation.successes;
    operation.duration.add(span_seconds(duration_ns_of(*request.span)), slot, trace_count_);
    operation.self_time.add(span_seconds(request.self_ns), slot, trace_count_);
    operation.trace_duration.add(span_seconds(duration_ns_of(*splitter_.requests().front().span)), slot, trace_count_);
    if (!request.has_failed_call) operation.call_count.add(request.call_count, slot, trace_count_);  // not retries
    if (request.caller == nullptr) return;
    OperationProfile::Caller& caller = operation.callers[request.caller->id];
    caller.service = request.caller;
    ++caller.calls;
    if (request.network_ns) caller.network_time.add(span_seconds(*request.network_ns), slot, trace_count_);
}

void TraceProfile::add_call(const TraceCall& call, CallProfile& profile) {
    const TraceRequest& request = splitter_.requests()[call.request];
    ++profile.outcomes.total;
    if (call.callee == nullptr) {
        if (call.failed) profile.outcomes.add_failure(*call.span, !call.has_response, slot_of(request));
        if (call.failed && call.http_status >= 400 && call.http_status < 600)
            ++profile.outcomes.by_http_status[call.http_status];
        profile.unanswered_duration.add(span_seconds(duration_ns_of(*call.span)), slot_of(request), trace_count_);
    }
    CallProfile::Usage& usage = profile.callees[call.callee];
    if (request.failed) return;
    ++usage.calls;
    const uint64_t request_id = trace_count_ << 32 | call.request;
    if (std::exchange(usage.last_request, request_id) != request_id) ++usage.requests;
}

void TraceProfile::add_current() {
    for (size_t i = 0; i < current_.size(); ++i)
        if (current_[i] != nullptr) add_request(splitter_.requests()[i], *current_[i]);
    for (const TraceCall& call : splitter_.calls())
        if (CallProfile* profile = call_of(call)) add_call(call, *profile);
}

void TraceProfile::add(const model::SpanBatch& trace) {
    begin(trace);
    add_current();
}

void TraceProfile::add_service(const model::SpanBatch& trace, std::string_view service) {
    begin(trace);
    for (OperationProfile*& operation : current_) {
        if (operation != nullptr && operation->service->ref.name == service)
            extended_.insert(operation->service);
        else
            operation = nullptr;
    }
    add_current();
}

void TraceProfile::add_failures(const model::SpanBatch& trace) {
    const auto count = [&](SpanOutcomes& outcomes, const model::Span& span, bool is_origin,
                           const TraceRequest& request) {
        if (span.status == model::SpanStatus::error && !outcomes.lacks_status && !extended_.contains(request.service))
            outcomes.add_failure(span, is_origin, slot_of(request));
    };
    begin(trace);
    const std::vector<TraceRequest>& requests = splitter_.requests();
    for (size_t i = 0; i < requests.size(); ++i)
        if (current_[i] != nullptr)
            count(current_[i]->outcomes, *requests[i].span, !requests[i].has_failed_call, requests[i]);
    for (const TraceCall& call : splitter_.calls())
        if (CallProfile* profile = call.callee == nullptr ? call_of(call) : nullptr)
            count(profile->outcomes, *call.span, !call.has_response, requests[call.request]);
}

void TraceProfile::scale_totals(double factor) {
    const auto scale = [&](SpanOutcomes& outcomes) {
        if (!outcomes.lacks_status) outcomes.total = std::max(outcomes.failed, outcomes.total * factor);
    };
    for (auto& [id, operation] : operations_) {
        if (extended_.contains(operation.service)) continue;
        scale(operation.outcomes);
        for (auto& [call_id, call] : operation.calls)
            scale(call.outcomes);
    }
}

void TraceProfile::finish() {
    for (auto& [id, operation] : operations_) {
        for (Reservoir* one :
             {&operation.duration, &operation.self_time, &operation.trace_duration, &operation.call_count})
            one->sort();
        for (auto& [caller_id, caller] : operation.callers)
            caller.network_time.sort();
        for (auto& [call_id, call] : operation.calls)
            call.unanswered_duration.sort();
    }
}

}  // namespace belfry::insight
