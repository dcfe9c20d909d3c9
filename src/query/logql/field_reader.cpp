#include "query/logql/field_reader.h"

namespace belfry::logql {

FieldReader::FieldReader(std::unique_ptr<const FieldScanner> scanner, Meaning& meaning)
    : scanner_(std::move(scanner)), meaning_(meaning) {
    clear();
}

void FieldReader::clear() {
    numbers_.clear();
    states_.clear();
    steps_.clear();
    state_numbers_.clear();
    meaning_.forget();
    missing_ = meaning_.of(std::nullopt);
    static_cast<void>(number_of({}));
}

void FieldReader::begin(std::span<const model::FixedText> texts) {
    if (numbers_.size() > KEPT_MAX || meaning_.kept() > KEPT_MAX) clear();
    texts_ = texts;
    numbers_of_.clear();
    shortcuts_.assign(texts.size(), {});
    std::string key;
    for (const model::FixedText& text : texts) {
        key.assign(1, static_cast<char>(text.next));
        key += text.text;
        numbers_of_.push_back(numbers_.try_emplace(key, static_cast<uint32_t>(numbers_.size())).first->second);
    }
}

FieldReader::Verdict FieldReader::evaluate(model::LineParts& line) {
    const std::span<const uint32_t> texts = line.texts();
    Verdict verdict = missing_;
    Begin begin;
    uint32_t state = 0;
    for (size_t i = 0; i < texts.size(); ++i) {
        Shortcut& shortcut = shortcuts_[texts[i]];
        if (shortcut.from == state) {
            state = shortcut.to;
            continue;
        }
        const Outcome& step = next(state, texts[i]);
        const uint32_t before = std::exchange(state, step.state);
        if (step.is_literal)
            verdict = step.verdict;
        else if (step.value.end >= 0)
            verdict = evaluate_value(line, begin, i, static_cast<size_t>(step.value.end));
        else if (step.value.begin >= 0)
            begin = {i, static_cast<size_t>(step.value.begin)};
        const FieldScanner::State& after = *states_[state];
        if (after.mode == FieldScanner::State::failed) return {Verdict::unknown};
        if (after.found && verdict.kind != Verdict::wanted) return verdict;
        if (after.mode == FieldScanner::State::done) return verdict;
        if (step.value.begin < 0 && step.value.end < 0 && after.found == states_[before]->found)
            shortcut = {before, state};
    }
    return {Verdict::unknown};
}

uint32_t FieldReader::number_of(const FieldScanner::State& state) {
    const auto [found, is_new] = state_numbers_.try_emplace(state, static_cast<uint32_t>(states_.size()));
    if (is_new) {
        states_.push_back(&found->first);
        steps_.emplace_back();
    }
    return found->second;
}

const FieldReader::Outcome& FieldReader::scan(uint32_t state, uint32_t text) {
    const uint32_t number = numbers_of_[text];
    FieldScanner::State after = *states_[state];
    Outcome out;
    scanner_->read(texts_[text], after, out.value);
    out.is_literal = out.value.begin >= 0 && out.value.end >= 0;
    if (out.is_literal) {
        const auto begin = static_cast<size_t>(out.value.begin);
        out.verdict = meaning_.of(texts_[text].text.substr(begin, static_cast<size_t>(out.value.end) - begin));
    }
    out.state = number_of(after);
    if (number >= steps_[state].size()) steps_[state].resize(numbers_.size());
    return steps_[state][number] = out;
}

FieldReader::Verdict FieldReader::evaluate_value(model::LineParts& line, const Begin& begin, size_t text, size_t end) {
    const model::FixedText& first = texts_[line.texts()[begin.text]];
    const bool is_number = text == begin.text + 1 && end == 0 && begin.at == first.text.size() &&
                           first.next == model::FixedText::Next::number;
    if (is_number)
        if (const auto verdict = meaning_.of_number(line.number(begin.text))) return *verdict;
    value_ = first.text.substr(begin.at);
    for (size_t i = begin.text; i < text; ++i) {
        line.append_value(i, value_);
        const std::string_view behind = texts_[line.texts()[i + 1]].text;
        value_ += i + 1 == text ? behind.substr(0, end) : behind;
    }
    return meaning_.of(value_);
}

}  // namespace belfry::logql
