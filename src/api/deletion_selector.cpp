#include "api/deletion_selector.h"

namespace belfry::api {
namespace {

Result<model::Matcher> inverse(const model::Matcher& matcher) {
    using Op = model::Matcher::Op;
    const Op op = matcher.op();
    return model::Matcher::make(op == Op::equal       ? Op::not_equal
                                : op == Op::not_equal ? Op::equal
                                : op == Op::regex     ? Op::not_regex
                                                      : Op::regex,
                                matcher.name(), matcher.value());
}

}  // namespace

Status check_deletion_selector(const model::Matchers& selector, const SelectorProbe& matches_any) {
    model::Matchers positive = selector;
    std::erase_if(positive, [](const model::Matcher& one) { return one.matches_empty(); });
    if (positive.empty())
        return make_error(Code::invalid,
                          "a deletion needs a matcher that requires its label, such as app=\"shop\" or app=~\".+\"");
    for (const model::Matcher& matcher : selector) {
        if (!matcher.matches_empty()) continue;
        model::Matchers excluded = positive;
        excluded.push_back(TRY(inverse(matcher)));
        if (TRY(matches_any(excluded))) continue;
        if (!TRY(matches_any(positive))) return {};  // nothing is deleted
        return make_error(Code::invalid,
                          "{} excludes none of the selected data; correct its name and value, or remove it",
                          matcher.to_string());
    }
    return {};
}

}  // namespace belfry::api
