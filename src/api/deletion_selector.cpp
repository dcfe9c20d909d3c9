#include "api/deletion_selector.h"

namespace belfry::api {

Status check_deletion_selector(const model::Matchers& selector, const SelectorProbe& matches_any) {
    model::Matchers positive = selector;
    std::erase_if(positive, [](const model::Matcher& one) { return one.matches_empty(); });
    if (positive.empty())
        return make_error(Code::invalid,
                          "a deletion needs a matcher that requires its label, such as app=\"shop\" or app=~\".+\"");
    for (const model::Matcher& matcher : selector) {
        if (!matcher.matches_empty()) continue;
        model::Matchers with_label = positive;
        with_label.push_back(TRY(model::Matcher::make(model::Matcher::Op::not_equal, matcher.name(), "")));
        if (TRY(matches_any(with_label))) continue;
        if (!TRY(matches_any(positive))) return {};  // nothing is deleted
        return make_error(Code::invalid,
                          "none of the selected data has the label {}, so {} excludes nothing; correct or remove it",
                          matcher.name(), matcher.to_string());
    }
    return {};
}

}  // namespace belfry::api
