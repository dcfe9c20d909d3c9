#include "trend/row_table.h"

#include "base/bytes.h"
#include "trend/stats.h"

#include <atomic>
#include <bit>

namespace belfry::trend {
namespace {

constexpr size_t KNOWN_ROWS_MAX = 16'384;  // a power of two
constexpr size_t PLACES_PER_ROW = 64;      // so that few rows share a place

size_t place_of(std::span<const std::string_view> labels, size_t places) {
    uint64_t hash = 0;
    for (const std::string_view label : labels)
        hash = sampled_hash(label, hash);
    return hash & (places - 1);
}

/// Labels that were cut or changed for their key have another one.
bool is_key_of(std::string_view key, std::span<const std::string_view> labels) {
    ByteReader in(key);
    std::string_view value;
    return std::all_of(labels.begin(), labels.end(),
                       [&](std::string_view label) { return in.sized(&value) && value == label; });
}

}  // namespace

RowTable::~RowTable() {
    budget_.used -= rows_.size();
    for (const auto& [key, row] : rows_)
        budget_.late -= row.late.size();
}

std::array<std::string_view, 4> RowTable::leading_labels(std::string_view key) {
    std::array<std::string_view, 4> labels;
    ByteReader in(key);
    for (std::string_view& label : labels)
        if (!in.sized(&label)) break;
    return labels;
}

std::string_view RowTable::owner_of(std::string_view key) const {
    const std::array<std::string_view, 4> labels = leading_labels(key);
    return labels[&family_ == &edge_family() && labels[3] == "client" ? 1 : 0];
}

bool RowTable::has_room(std::string_view key) const {
    const auto owner = owned_.find(owner_of(key));
    const uint64_t owned = owner == owned_.end() ? 0 : owner->second;
    return owned < budget_.service_max && owned + rows_.size() < budget_.max &&
           rows_.size() + budget_.used < RowBudget::TENANTS * budget_.max;
}

bool RowTable::has_room_for_overflow() const {
    const uint64_t max = budget_.max + budget_.max / 10;
    return rows_.size() < max && rows_.size() + budget_.used < RowBudget::TENANTS * max;
}

Counts& RowTable::counts_of(Row& row, uint32_t late_slot) {
    if (late_slot == 0) return row;
    if (const auto known = row.late.find(late_slot); known != row.late.end()) return known->second;
    if (budget_.late >= RowBudget::LATE_MAX) {
        trend_late_overflow.add();
        return row;
    }
    ++budget_.late;
    Counts& counts = row.late[late_slot];
    counts.cells.resize(family_.cells);
    return counts;
}

void RowTable::remove_late(Row& row, uint32_t first, uint32_t last) {
    const size_t before = row.late.size();
    row.late.erase(row.late.lower_bound(first), row.late.upper_bound(last));
    std::atomic_ref(budget_.late) -= before - row.late.size();  // tables are written concurrently
}

Row* RowTable::find_known(std::span<const std::string_view> labels) {
    if (known_.empty()) return nullptr;
    Rows::value_type* const row = known_[place_of(labels, known_.size())];
    return row != nullptr && is_key_of(row->first, labels) ? &row->second : nullptr;
}

void RowTable::keep_known(std::span<const std::string_view> labels, std::string_view key) {
    const size_t places = std::min(KNOWN_ROWS_MAX, std::bit_ceil(rows_.size() * PLACES_PER_ROW));
    if (known_.size() < places) known_.assign(places, nullptr);
    known_[place_of(labels, known_.size())] = &*rows_.find(key);
}

Row* RowTable::find_by_id(uint64_t id) {
    const auto found = by_id_.find(id);
    return found == by_id_.end() ? nullptr : found->second;
}

void RowTable::supersede_unscoped(std::string_view key) {
    ByteReader in(key);
    std::string unscoped;
    std::string_view value;
    for (size_t i = family_.scope_labels; i < family_.labels.size() && in.sized(&value); ++i)
        put_sized(unscoped, value);
    Row* row = find(unscoped.append(family_.scope_labels, '\0'));
    if (row != nullptr && row->is_migrated && row->superseded_ms == 0) row->superseded_ms = row->changed_ms;
}

Row& RowTable::at(std::string_view key) {
    if (Row* row = find(key)) return *row;
    if (family_.scope_labels > 0) supersede_unscoped(key);
    ++budget_.used;
    ++owned_[std::string(owner_of(key))];
    Row& row = rows_[std::string(key)];
    row.cells.resize(family_.cells);
    row.id = hash64(key);
    if (&family_ == &span_family()) by_id_[row.id] = &row;
    return row;
}

void RowTable::forget_before(int64_t time_ms) {
    known_.clear();
    budget_.used -= std::erase_if(rows_, [&](const auto& row) {
        if (row.second.changed_ms >= time_ms || !row.second.late.empty()) return false;
        const auto owner = owned_.find(owner_of(row.first));
        if (--owner->second == 0) owned_.erase(owner);
        by_id_.erase(row.second.id);
        return true;
    });
}

bool RowTable::takes_description(int64_t time_ms) {
    constexpr int64_t STEP_MS = 3'600'000;
    if (std::abs(time_ms - described_ms_) < STEP_MS) return false;
    described_ms_ = time_ms;
    return true;
}

}  // namespace belfry::trend
