#include "store/log/words.h"

#include "base/ascii.h"
#include "base/bytes.h"

#include <array>

// The filter: lines of 64 bytes, little-endian words of 64 bits. A word of the text sets six bits in one line, which the high
// half of its hash chooses; which bits is said by another product of the hash, nine bits each.

namespace belfry::store {
namespace {

constexpr size_t LINE_BYTES = FILTER_LINE_BYTES;
constexpr size_t LINE_BITS = LINE_BYTES * 8;
constexpr size_t BITS_A_WORD = 12;     // wrong about one time in 200
constexpr size_t TOKEN_BITS_MAX = 14;  // one time in 400
constexpr size_t TOKEN_BITS_MIN = 6;   // one time in 15
constexpr size_t BLOCK_SHARE =
    12;  // a filter takes at most this fraction of its block beyond BITS_A_WORD for each word
constexpr uint64_t FOLD_CASE = 0x2020202020202020;
constexpr int BITS_SET = 6;
constexpr size_t LENGTHS = 64;  // that are told from each other

enum Class : uint8_t { NONE = 0, DIGIT = 1, HEX_LETTER = 2, LETTER = 4 };
constexpr std::array<uint8_t, 256> CLASSES = [] {
    std::array<uint8_t, 256> out{};
    for (size_t c = 0; c < out.size(); ++c) {
        const size_t small = c | 0x20;
        if (c >= '0' && c <= '9') out[c] = DIGIT;
        if (small >= 'a' && small <= 'z' && c < 0x80) out[c] = small <= 'f' ? HEX_LETTER : LETTER;
        if (c == '_' || c >= 0x80) out[c] = LETTER;
    }
    return out;
}();
uint8_t class_of(char c) {
    return CLASSES[static_cast<unsigned char>(c)];
}
bool is_letter(char c) {
    return (class_of(c) & (HEX_LETTER | LETTER)) != 0;
}

__extension__ using Product = unsigned __int128;

uint64_t fold(uint64_t a, uint64_t b) {
    const Product product = static_cast<Product>(a) * b;
    return static_cast<uint64_t>(product) ^ static_cast<uint64_t>(product >> 64);
}

/// Stable on disk; never 0.
uint64_t hash_word(std::string_view word, uint64_t set_bits = 0) {
    constexpr uint64_t FIRST = 0x9E3779B97F4A7C15;
    constexpr uint64_t SECOND = 0xD6E8FEB86659FD93;
    const char* p = word.data();
    size_t left = word.size();
    uint64_t hash = left * FIRST;
    for (; left > 8; left -= 8, p += 8)
        hash = fold(hash ^ (get_le<uint64_t>(p) | set_bits), SECOND);
    uint64_t rest = 0;
    if (left >= 4)
        rest = static_cast<uint64_t>(get_le<uint32_t>(p)) << 32 | get_le<uint32_t>(p + left - 4);
    else
        for (size_t i = 0; i < left; ++i)
            rest = rest << 8 | static_cast<unsigned char>(p[i]);
    return fold(hash ^ (rest | set_bits), FIRST) | 1;
}

/// Stable on disk; never 0.
uint64_t hash_address(const AddressToken& token) {
    return fold(fold(token.packed, 0xD6E8FEB86659FD93), 0x9E3779B97F4A7C15) | 1;
}

/// `f(word, classes of its characters)`.
template <typename F>
void for_each_word(std::string_view text, F&& f) {
    const char* p = text.data();
    const char* const end = p + text.size();
    while (p != end) {
        uint8_t all = class_of(*p);
        if (all == NONE) {
            ++p;
            continue;
        }
        const char* const begin = p;
        for (++p; p != end && class_of(*p) != NONE; ++p)
            all |= class_of(*p);
        f(std::string_view(begin, static_cast<size_t>(p - begin)), all);
    }
}

/// `f(run)` for each run of letters in a word.
template <typename F>
void for_each_run(std::string_view word, F&& f) {
    for (size_t at = 0; at < word.size(); ++at) {
        const size_t begin = at;
        while (at < word.size() && is_letter(word[at]))
            ++at;
        if (begin < at) f(word.substr(begin, at - begin));
    }
}

bool is_hex_number(uint8_t classes) {
    return (classes & DIGIT) != 0 && (classes & LETTER) == 0;
}

bool is_short(std::string_view word, uint8_t classes) {
    constexpr size_t CHARACTERS = 6;
    return word.size() <= (classes == DIGIT ? WordSet::SHORT_NUMBER_DIGITS : CHARACTERS);
}

/// `f(byte of the 64-bit word, bit)` for all that a word sets.
template <typename F>
void for_each_bit(uint64_t hash, size_t lines, F&& f) {
    const size_t line = ((hash >> 32) * lines) >> 32;
    uint64_t bits = hash * 0xA24BAED4963EE407;
    for (int i = 0; i < BITS_SET; ++i, bits >>= 9) {
        const uint64_t bit = bits >> 10 & (LINE_BITS - 1);
        f(line * LINE_BYTES + bit / 64 * 8, uint64_t{1} << (bit % 64));
    }
}

bool may_have_hash(const FilterView& filter, uint64_t hash) {
    if (filter.lines == 0) return false;
    const char* line = nullptr;
    bool all = true;
    for_each_bit(hash, filter.lines, [&](size_t at, uint64_t bit) {
        if (line == nullptr) line = filter.read_line(at / LINE_BYTES);
        all = all && (line == nullptr || (get_le<uint64_t>(line + at % LINE_BYTES) & bit) != 0);
    });
    return all;
}

bool is_since_version_6(const FilterView& filter) {
    return filter.trailer.size() % sizeof(uint64_t) == 1;
}

bool may_have_token(const FilterView& filter, const WantedWords::Word& word) {
    if (filter.lines == 0) return false;
    if (word.part_of > 0) {
        const bool has_lengths = filter.trailer.size() >= sizeof(uint64_t);
        const uint64_t lengths = has_lengths ? get_le<uint64_t>(filter.trailer.data()) : ~uint64_t{0};
        if (lengths >> std::min(word.part_of, LENGTHS - 1) != 0) return true;  // it may stand in a longer one
        if (lengths >> (std::min(word.part_of, LENGTHS) - 1) == 0) return false;
    }
    const uint64_t hash = is_since_version_6(filter) ? word.folded_hash : word.hash;
    return hash == 0 || may_have_hash(filter, hash);
}

bool may_have_token(const FilterView& filter, const AddressToken& address) {
    const unsigned digits = is_since_version_6(filter) ? static_cast<unsigned char>(filter.trailer.back()) : 0U;
    if (digits == 0 || may_have_hash(filter, hash_address(address.truncated(digits)))) return true;
    for (char digit = '0'; address.last_digits == 1 && digit <= '9'; ++digit)  // 10.0.0.1 is a part of 10.0.0.17
        if (may_have_hash(filter, hash_address(address.followed_by(digit)))) return true;
    return false;
}

}  // namespace

FilterView FilterView::of(std::string_view filter) {
    const size_t count = filter.size() / LINE_BYTES;
    return {count, filter.substr(count * LINE_BYTES),
            [filter](size_t line) { return filter.data() + line * LINE_BYTES; }};
}

bool WordSet::insert(uint64_t hash) {
    if (count_ * 2 >= slots_.size()) grow();
    const size_t mask = slots_.size() - 1;
    size_t i = hash >> 7 & mask;
    while (slots_[i] != 0 && slots_[i] != hash)
        i = (i + 1) & mask;
    if (slots_[i] == hash) return false;
    slots_[i] = hash;
    ++count_;
    return true;
}

void WordSet::grow() {
    std::vector<uint64_t> old(slots_.size() * 2);
    old.swap(slots_);
    count_ = 0;
    for (const uint64_t hash : old)
        if (hash != 0) static_cast<void>(insert(hash));
}

void WordSet::add_letters(std::string_view word) {
    for_each_run(word, [this](std::string_view run) {
        if (letters_.size() < LETTERS_MAX)
            letters_.emplace(run);
        else
            is_complete_ = is_complete_ && letters_.contains(std::string(run));
    });
}

void WordSet::add(std::string_view text) {
    for_each_word(text, [this](std::string_view word, uint8_t classes) {
        if (classes == DIGIT && is_short(word, classes)) return;
        const bool is_hex = is_hex_number(classes);  // the letters of other words are listed in each spelling
        const uint64_t hash = hash_word(word, is_hex ? FOLD_CASE : 0);
        if (!insert(hash)) return;
        if ((classes & DIGIT) != 0 && !is_short(word, classes)) {
            with_digits_.push_back(is_hex ? hash : hash_word(word, FOLD_CASE));
            lengths_ |= uint64_t{1} << (std::min(word.size(), LENGTHS) - 1);
        }
        if (!is_hex) add_letters(word);
    });
}

void WordSet::add(std::string_view text, std::string_view part) {
    const char* begin = part.data();
    const char* end = begin + part.size();
    while (begin != text.data() && class_of(begin[-1]) != NONE)
        --begin;
    while (end != text.data() + text.size() && class_of(*end) != NONE)
        ++end;
    add({begin, static_cast<size_t>(end - begin)});
}

void WordSet::add_numeric(std::string_view text, std::string_view part) {
    const auto begin = static_cast<size_t>(part.data() - text.data());
    const size_t end = begin + part.size();
    if ((begin > 0 && class_of(text[begin - 1]) != NONE) || (end < text.size() && class_of(text[end]) != NONE))
        add(text, part);
}

void WordSet::add_addresses(std::string_view text) {
    find_address_tokens(text, addresses_);
    knows_addresses_ = true;
}

void WordSet::hash_addresses(unsigned last_digits) {
    for (const AddressToken& address : addresses_)
        if (const uint64_t hash = hash_address(address.truncated(last_digits)); insert(hash))
            with_digits_.push_back(hash);
}

std::string WordSet::make_filter(size_t block_bytes) {
    constexpr size_t FEW_ADDRESSES = 512;  // probably of a few subnets, in which only the last digit tells hosts apart
    const auto lines_for = [this](size_t bits) { return (with_digits_.size() * bits + LINE_BITS - 1) / LINE_BITS; };
    const size_t words = with_digits_.size();
    const size_t lines_max = lines_for(BITS_A_WORD) + block_bytes / BLOCK_SHARE / LINE_BYTES;
    uint8_t address_digits = 0;
    for (uint8_t digits = 2; knows_addresses_ && digits <= AddressToken::DIGITS_MAX; ++digits) {
        const size_t before = with_digits_.size();
        if (before - words > FEW_ADDRESSES) break;
        hash_addresses(digits);
        if (lines_for(address_digits == 0 ? TOKEN_BITS_MIN : BITS_A_WORD) > lines_max) {
            with_digits_.resize(before);
            break;
        }
        address_digits = digits;
    }
    const size_t lines = std::min(lines_for(TOKEN_BITS_MAX), lines_max);
    std::string out(lines * LINE_BYTES, '\0');
    for (const uint64_t hash : with_digits_)
        for_each_bit(hash, lines, [&](size_t at, uint64_t bit) {
            set_le(out.data() + at, get_le<uint64_t>(out.data() + at) | bit);
        });
    if (lines > 0) put_le(out, lengths_);
    put_le(out, address_digits);
    return out;
}

BlockWords WordSet::take(size_t block_bytes) {
    BlockWords out{make_filter(block_bytes), {letters_.begin(), letters_.end()}, is_complete_};
    std::sort(out.letters.begin(), out.letters.end());
    std::fill(slots_.begin(), slots_.end(), 0);
    count_ = 0;
    with_digits_.clear();
    lengths_ = 0;
    letters_.clear();
    is_complete_ = true;
    addresses_.clear();
    knows_addresses_ = false;
    return out;
}

bool WantedWords::Letters::found_in(std::string_view run) const {
    if (is_escape) {
        constexpr size_t HEX_DIGITS = 4;
        const std::string_view digits = run.substr(1, HEX_DIGITS);
        return run[0] == 'u' &&
               std::all_of(digits.begin(), digits.end(), [](char c) { return class_of(c) == HEX_LETTER; });
    }
    // some letters beyond ASCII are the same as one of ASCII in another case
    if (in_any_case) return !is_ascii(run) || Letters{text, begins, ends, false}.found_in(lower(run));
    if (begins && ends) return run == text;
    if (begins) return run.starts_with(text);
    return ends ? run.ends_with(text) : run.find(text) != std::string_view::npos;
}

// What has other letters than those of hexadecimal numbers is in no value. Only _ and letters beyond ASCII may stand beside
// one, so that a run goes on in it.
bool WantedWords::Letters::may_be_in_text(std::string_view all) const {
    if (is_escape) return all.find("\\u") != std::string_view::npos;
    if (in_any_case) return !is_ascii(all) || Letters{text, begins, ends}.may_be_in_text(lower(all));
    const auto is_ascii_letter = [](char c) { return c != '_' && static_cast<unsigned char>(c) < 0x80; };
    for (auto end = text.begin(); end != text.end();) {
        const auto begin = std::find_if(end, text.end(), is_ascii_letter);
        end = std::find_if_not(begin, text.end(), is_ascii_letter);
        const bool is_in_no_value = std::any_of(begin, end, [](char c) { return class_of(c) == LETTER; });
        if (is_in_no_value && all.find(std::string_view(begin, end)) == std::string_view::npos) return false;
    }
    return true;
}

void WantedWords::add(const WantedWords& more) {
    words.insert(words.end(), more.words.begin(), more.words.end());
    letters.insert(letters.end(), more.letters.begin(), more.letters.end());
    addresses.insert(addresses.end(), more.addresses.begin(), more.addresses.end());
}

bool WantedWords::may_pass(const FilterView& filter) const {
    const auto may_have = [&](const auto& token) { return may_have_token(filter, token); };
    return std::ranges::all_of(words, may_have) && std::ranges::all_of(addresses, may_have);
}

bool WantedWords::may_be_in(const BlockWords& block) const {
    return may_pass(FilterView::of(block.filter)) &&
           (!block.is_complete || std::all_of(letters.begin(), letters.end(), [&](const Letters& wanted) {
               return std::any_of(block.letters.begin(), block.letters.end(),
                                  [&](const std::string& run) { return wanted.found_in(run); });
           }));
}

WantedWords words_of(std::string_view part) {
    WantedWords out;
    const char* const begin = part.data();
    const char* const end = begin + part.size();
    for_each_word(part, [&](std::string_view word, uint8_t classes) {
        const bool is_whole = word.data() != begin && word.data() + word.size() != end;
        if ((classes & DIGIT) != 0 && !is_short(word, classes))
            out.words.push_back({hash_word(word), is_whole ? 0 : word.size(), hash_word(word, FOLD_CASE)});
        for_each_run(word, [&](std::string_view run) {
            // what is of hexadecimal letters alone may stand in a number that is not listed
            const bool listed = std::any_of(run.begin(), run.end(), [](char c) { return (class_of(c) & LETTER) != 0; });
            if (listed) out.letters.push_back({std::string(run), run.data() != begin, run.data() + run.size() != end});
        });
    });
    find_address_tokens(part, out.addresses);
    return out;
}

WantedWords words_in_any_case(std::string_view part) {
    WantedWords out;
    const std::string lowered = lower(part);
    WantedWords exact = words_of(lowered);
    out.addresses = std::move(exact.addresses);
    for_each_word(lowered, [&](std::string_view word, uint8_t /*classes*/) {
        // k and s also match letters beyond ASCII, which the hash does not fold
        if (!is_ascii(word) || word.find_first_of("ks") != std::string_view::npos) return;
        const auto found = std::ranges::find(exact.words, hash_word(word), &WantedWords::Word::hash);
        if (found != exact.words.end()) out.words.push_back({0, found->part_of, found->folded_hash});
    });
    for (WantedWords::Letters& letters : exact.letters) {
        letters.in_any_case = true;
        if (is_ascii(letters.text)) out.letters.push_back(std::move(letters));
    }
    return out;
}

const WantedWords& words_of_escape() {
    static const WantedWords out{.words = {}, .letters = {{.text = {}, .is_escape = true}}};
    return out;
}

bool may_have_word(std::string_view filter, const WantedWords::Word& word) {
    return may_have_token(FilterView::of(filter), word);
}

}  // namespace belfry::store
