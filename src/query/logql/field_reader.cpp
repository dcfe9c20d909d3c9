#include "query/logql/field_reader.h"

namespace belfry::logql {

FieldReader::FieldReader(std::unique_ptr<const FieldScanner> scanner, Meaning& meaning)
    : scanner_(std::move(scanner)), meaning_(meaning) {
    clear();
}

void FieldReader::clear() {
    numbers_.clear();
    states_.clear();
    transitions_.clear();
    literals_.clear();
    state_numbers_.clear();
    meaning_.forget();
    missing_ = meaning_.of(std::nullopt);
    static_cast<void>(number_of({}));
}

void FieldReader::begin(std::span<const model::FixedText> texts) {
    if (numbers_.size() > KEPT_MAX || meaning_.kept() > KEPT_MAX) clear();
    texts_ = texts;
    numbers_of_.clear();
    last_.assign(texts.size(), {});
    std::string key;
    for (const model::FixedText& text : texts) {
        key.assign(1, static_cast<char>(text.next));
        key += text.text;
        numbers_of_.push_back(numbers_.try_emplace(key, static_cast<uint32_t>(numbers_.size())).first->second);
    }
}

void FieldReader::evaluate(model::LineParts& line, Verdict& out) {
    const std::span<const uint32_t> texts = line.texts();
    Transition* const last = last_.data();
    out = missing_;
    Position begin;
    uint32_t number_end = UNKNOWN;  // the text behind the number that the value begins with
    uint32_t state = 0;
    for (uint32_t i = 0; i < texts.size(); ++i) {
        Transition& step = last[texts[i]];
        if (step.from != state) [[unlikely]]
            step = transition_of(state, texts[i]);
        state = step.to;
        if (step.action == Transition::none) continue;
        if (step.action == Transition::end_value) {
            const bool is_number = i == number_end && step.at == 0;
            if (!is_number || !meaning_.of_number(line.number(begin.text), out))
                out = meaning_.of(read_value(line, begin, {i, step.at}));
        } else if (step.action == Transition::literal) {
            out = literals_[step.at];
        } else if (step.action != Transition::check) {
            begin = {i, step.at};
            number_end = step.action == Transition::begin_number ? i + 1 : UNKNOWN;
        }
        if (step.mode == FieldScanner::State::failed) break;
        if (step.mode == FieldScanner::State::done || (step.found && out.kind != Verdict::wanted)) return;
    }
    out = {Verdict::unknown};
}

std::optional<size_t> FieldReader::find_number(std::span<const model::TextRange> prefix) {
    uint32_t state = 0;
    bool has_begun = false;
    for (size_t i = 0; i < prefix.size(); ++i) {
        const Transition first = transition_of(state, prefix[i].begin);
        for (uint32_t text = prefix[i].begin; text < prefix[i].end; ++text) {
            const Transition& step = transition_of(state, text);
            const bool fits = has_begun ? step.action == Transition::end_value && step.at == 0 && step.found
                                        : step.action == first.action && step.to == first.to;
            if (!fits || step.mode == FieldScanner::State::failed) return std::nullopt;
        }
        if (has_begun) return i - 1;
        has_begun = first.action == Transition::begin_number;
        if ((!has_begun && first.action != Transition::none) || first.mode != FieldScanner::State::reading ||
            first.found)
            break;
        state = first.to;
    }
    return std::nullopt;
}

uint32_t FieldReader::number_of(const FieldScanner::State& state) {
    const auto [found, is_new] = state_numbers_.try_emplace(state, static_cast<uint32_t>(states_.size()));
    if (is_new) {
        states_.push_back(&found->first);
        transitions_.emplace_back();
    }
    return found->second;
}

const FieldReader::Transition& FieldReader::transition_of(uint32_t state, uint32_t text) {
    const uint32_t number = numbers_of_[text];
    if (number >= transitions_[state].size()) transitions_[state].resize(numbers_.size());
    if (transitions_[state][number].from == UNKNOWN) {
        const Transition scanned = scan(state, text);  // may add a state
        transitions_[state][number] = scanned;
    }
    return transitions_[state][number];
}

FieldReader::Transition FieldReader::scan(uint32_t state, uint32_t text) {
    const model::FixedText& part = texts_[text];
    FieldScanner::State after = *states_[state];
    FieldScanner::Value value;
    scanner_->read(part, after, value);
    Transition out{.from = state, .to = number_of(after), .mode = after.mode, .found = after.found};
    const auto begin = static_cast<uint32_t>(value.begin);
    const auto end = static_cast<uint32_t>(value.end);
    if (value.begin >= 0 && value.end >= 0) {
        out.action = Transition::literal;
        out.at = static_cast<uint32_t>(literals_.size());
        literals_.push_back(meaning_.of(part.text.substr(begin, end - begin)));
    } else if (value.end >= 0) {
        out.action = Transition::end_value;
        out.at = end;
    } else if (value.begin >= 0) {
        const bool is_number = begin == part.text.size() && part.next == model::FixedText::Next::number;
        out.action = is_number ? Transition::begin_number : Transition::begin_value;
        out.at = begin;
    } else if (after.mode != FieldScanner::State::reading || after.found != states_[state]->found) {
        out.action = Transition::check;
    }
    return out;
}

std::string_view FieldReader::read_value(model::LineParts& line, Position begin, Position end) {
    const auto append = [this](std::string_view text) {
        if (!text.empty()) value_ += text;
    };
    value_.clear();
    append(texts_[line.texts()[begin.text]].text.substr(begin.at));
    for (size_t i = begin.text; i < end.text; ++i) {
        line.append_value(i, value_);
        const std::string_view behind = texts_[line.texts()[i + 1]].text;
        append(i + 1 == end.text ? behind.substr(0, end.at) : behind);
    }
    return value_;
}

}  // namespace belfry::logql
