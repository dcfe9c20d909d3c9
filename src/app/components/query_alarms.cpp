#include "app/components/query_alarms.h"

namespace belfry::app {
namespace {

constexpr int64_t SWEEP_TURNS = 30;  // between two looks for alarms that are to go

}  // namespace

Status QueryAlarmComponent::open() {
    book_ = std::make_unique<alarm::QueryBook>(
        alarm::QueryParts{.engine = queries_.engine(),
                          .clock = shared_.clock,
                          .rules = shared_.config.rules,
                          .config = shared_.config.query_alarms,
                          .limits = queries_.own_limits(),
                          .outbox = schedule_.add_outbox("query"),
                          .external_url = schedule_.external_url(),
                          .traces = &traces_.source(),
                          .lines = &queries_.lines(),
                          .took_over = shared_.leadership.took_over(),
                          .gaps = shared_.data_gaps.get()},
        schedule_.schedule(), [this] { return catalog_.catalog().snapshot()->documents(catalog::ALARM_DEFINITION); });
    notifications_.take_texts_from(model::AlarmSource::query,
                                   [this](model::Alarm& alarm) { book_->refresh_texts(alarm); });
    schedule_.each_second([this](int64_t turn) {
        book_->sync();
        if (turn % SWEEP_TURNS == 0) book_->sweep();
    });
    return {};
}

}  // namespace belfry::app
