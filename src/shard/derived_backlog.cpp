#include "shard/derived_backlog.h"

#include "base/bytes.h"
#include "base/log.h"

namespace belfry::shard {
namespace {

LogLimiter missed_samples_log;

void log_missed_samples(std::string_view cause) {
    if (uint64_t more = 0; missed_samples_log.allow(&more))
        log_warn("shard", "threshold alarms have missed span metrics or log counts",
                 {{"error", cause}, {"more", more}});
}

}  // namespace

void DerivedBacklog::add(std::string batch) {
    const std::lock_guard lock(mutex_);
    bytes_ += batches_.emplace_back(std::move(batch)).size();
    while (bytes_ > bytes_max_ && batches_.size() > 1) {
        remove_oldest();
        log_missed_samples("the backlog for the leader is full");
    }
}

void DerivedBacklog::remove_oldest() {
    bytes_ -= batches_.front().size();
    batches_.pop_front();
    ++removed_;
}

// A batch stays in the backlog while it is sent, so that a checkpoint in the meantime has it.
bool DerivedBacklog::flush(const std::function<Status(std::string_view batch)>& send) {
    std::unique_lock lock(mutex_);
    for (const uint64_t end = removed_ + batches_.size(); removed_ < end;) {
        const uint64_t number = removed_;
        const std::string batch = batches_.front();
        lock.unlock();
        const Status sent = send(batch);
        if (!sent.ok() && may_pass(sent.error().code)) return false;
        if (!sent.ok()) log_missed_samples(sent.error().message);
        lock.lock();
        if (removed_ == number) remove_oldest();
    }
    return true;
}

void DerivedBacklog::clear() {
    const std::lock_guard lock(mutex_);
    while (!batches_.empty())
        remove_oldest();
}

std::string DerivedBacklog::encode() const {
    const std::lock_guard lock(mutex_);
    std::string out;
    for (const std::string& batch : batches_)
        put_sized(out, batch);
    return out;
}

Status DerivedBacklog::restore(std::string_view bytes) {
    for (ByteReader reader(bytes); !reader.done();) {
        std::string_view batch;
        if (!reader.sized(&batch)) return make_error(Code::corrupt, "invalid backlog of derived samples");
        add(std::string(batch));
    }
    return {};
}

}  // namespace belfry::shard
