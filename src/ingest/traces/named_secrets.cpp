#include "ingest/traces/named_secrets.h"

#include "ingest/traces/header_lists.h"

#include <algorithm>

namespace belfry::ingest {
namespace {

constexpr size_t SCRUBBED_BYTES_MAX = 256ULL << 20;
constexpr size_t STATEMENT_NAME_BYTES_MIN = std::string_view("db.statement").size();

struct FormText {
    /// WORDS stands for SECRET_WORDS, NAME for names that end with one of them, "token" and "pass". Of the groups only the value is
    /// left out. COLOR stands for terminal escape sequences, BARE for the names that count only as whole words.
    std::string_view regex;
    std::string_view replacement;
};
/// A backslash in a value takes the next character with it, but no quote: around the text there may be one of JSON.
constexpr FormText FORMS[] = {
    {R"re(("NAME"\s*(?::|=>)\s*")(?:[^"\\]|\\.)+)re", "$1[token]"},
    {R"re((\\"NAME\\"\s*:\s*\\")(?:[^"\\]|\\\\(?:\\["\\]|[^"\\]))+)re", "$1[token]"},
    {R"re((\\{3}"NAME\\{3}"\s*:\s*\\{3}")(?:[^"\\]|\\{4}(?:\\{3}"|\\{4}|[^"\\]))+)re", "$1[token]"},
    {R"re(("NAME"\s*:\s*)\{(?:QUOTED|[^{}"]|\{(?:QUOTED|[^{}"])*\})+\})re", R"($1"[token]")"},
    {R"re(("NAME"\s*:\s*\[\]string\{)[^}]+)re", R"($1"[token]")"},  // Go
    {R"re((\\"NAME\\"\s*:\s*\[\]string\{)[^}]+)re", "$1[token]"},
    {R"re(("NAME"\s*:\s*)(?:-?[0-9][\w.+-]*|\[[^\]]+\]))re", R"($1"[token]")"},
    {R"re(((?:'NAME'\s*(?::|=>)|\(b?'NAME',)\s*[bu]?')(?:[^'\\]|\\.)+)re", "$1[token]"},
    {R"re(('NAME'\s*(?::|=>)\s*")(?:[^"\\]|\\.)+)re", "$1[token]"},
    // A plural names secrets only if it has strings, unlike "max_tokens": 100.
    {R"re(("NAMEs"\s*:\s*)[\[{]\s*QUOTED(?:\s*[,:]\s*QUOTED)*\s*[\]}])re", R"($1"[token]")"},
    // Python's tuples, and long strings that pprint has wrapped
    {R"re(('NAME'\s*:\s*)(?:\((?:\s*STRING,?)+\s*\)|STRING(?:\n +STRING)+))re", "$1'[token]'"},
    {R"re((""NAME""\s*:\s*"")(?:\\""|\\[^"]|[^"\\])+)re", "$1[token]"},  // JSON in CSV
    // A quoted name, and a string in a constructor: SQL, Rust and Erlang
    {R"re(((?:["`\[]NAME["`\]] *= *|"NAME": *(?:\w+\()+|<<"NAME">> *(?:=>|,) *<<))STRING)re", "$1[token]"},
    // Objects as Node.js, Python, Ruby, Go and PHP print them
    {R"re(((?:\bNAME|'NAME'|"NAME")(?: *=> *| ?: *|=))(?:\[\s*STRING(?:\s*,\s*STRING)*,?\s*\]|OBJECT))re", "$1[token]"},
    {R"re(('NAME'\s*:\s*)(?:\[[^\]]+\]|[0-9]+))re", "$1'[token]'"},
    // Name-value pairs. A lone ["password","email"] is more likely a list of field names.
    {R"re((PAIR"NAME"\s*,\s*(?:\[\s*)?b?")(?:[^"\\]|\\.)+)re", "$1[token]"},
    {R"re((PAIR'NAME'\s*,\s*(?:\[\s*)?b?')(?:[^'\\]|\\.)+)re", "$1[token]"},
    {R"re((PAIR\\"NAME\\"\s*,\s*(?:\[\s*)?\\")(?:[^"\\]|\\\\(?:\\["\\]|[^"\\])|\\/)+)re", "$1[token]"},
    {R"re(("(?:name|key|path|type)"\s*:\s*"(?:[^"]*/)?NAME"\s*,\s*"value"\s*:\s*(?:\{\s*"stringValue"\s*:\s*)?")(?:[^"\\]|\\.)+)re",
     "$1[token]"},
    {R"re((\{\s*"value"\s*:\s*")(?:[^"\\]|\\.)+("\s*,\s*"(?:name|key)"\s*:\s*"NAME"))re", "$1[token]$2"},
    {R"re(((?:name|key)=NAME&[\w.]*value=)[^\s&"'\\]+)re", "$1[token]"},
    // A database statement as a field within the text.
    {R"re((STATEMENT\\?"?\s*[:=]\s*\\?"(?:[^"]*?(?:\\n|; ?))??REDIS)UNMASKED(?:[^"\\]|\\.)*)re", "$1[token]"},
    {R"re((STATEMENT'?\s*[:=]\s*'(?:[^']*?(?:\\n|; ?))??REDIS)UNMASKED(?:[^'\\]|\\.)*)re", "$1[token]"},
    {R"re((\\x22NAME\\x22\s*:\s*\\x22)(?:\\x5C\\x..|\\x(?:[^2].|2[^2])|[^"\\])+)re", "$1[token]"},  // nginx's escapes
    {R"re(((?:(?:WORDS|BARE)[=:]|WORDS(?:: | ?=> ?))\\")[^\s"\\>](?:[^"\\]|\\\\(?:\\["\\]|[^"\\]))*)re",
     "$1[token]"},                                                           // logfmt within JSON
    {R"re((\bauth\\?["']?: ?\\?["'][^\s:"'\\]*:)[^"'\\]+)re", "$1[token]"},  // Node.js's user:password
    {R"re((\bCookie\([^()]*?\bvalue=)STRING)re", "$1[token]"},
    // Before the previous header's value can absorb the escaped line ending and the name
    {R"re((\\r\\+nNAME: )[^\s"'\\\[][^\r\n"'\\]*)re", "$1[token]"},
    // YAML's block scalars, also within JSON. RE2 has no backreferences, hence the list of indentations.
    {R"re(BLOCK(?:(?:[\r\n]+ {12}[^\r\n]*)+|(?:[\r\n]+ {10}[^\r\n]*)+|(?:[\r\n]+ {8}[^\r\n]*)+)re"
     R"re(|(?:[\r\n]+ {6}[^\r\n]*)+|(?:[\r\n]+ {4}[^\r\n]*)+|(?:[\r\n]+ {1}[^\r\n]*)+))re",
     "$1[token]"},
    {R"re(BLOCK(?:(?:\\[rn])+ (?:[^"\\]|\\[^rn])*)+)re", "$1[token]"},
    {R"re(([{,]\s*token: +)STRING)re", "$1[token]"},
    {R"re((ENTRY')(?:[^'\\]|\\.)+)re", "$1[token]"},
    {R"re((ENTRY")(?:[^"\\]|\\.)+)re", "$1[token]"},
    {R"re((ENTRY)[^\s"',}\\]+)re", "$1[token]"},
    {R"re((\["NAME"(?::[^\]\s]+)?\]=>\s*string\([0-9]+\) ")[^\r\n]+")re", R"($1[token]")"},
    {R"re((cookie ?: *)(?:="\w[^"]*"|[^\s"'`\\\[]|\[(?:[^t"'\\]|t[\w.-]*=)|\\[^"'])(?:="\w[^"]*"|[^\s"'\\]|\\[^"']| )*)re",
     "$1[token]"},
    {R"re((authorization ?: ?)[a-z][\w-]* +(?:PARAMETER(?:, *PARAMETER)*|[^\s"',\\\]]+))re", "$1[token]"},
    {R"re((WORDS *[=!]==? *)STRING)re", "$1[token]"},  // a comparison
    {R"re(((?:[\w.-]*WORDSCOLOR(?:\]? *=> *| ?:=?[ \t]*| += +|\]?=)|BARECOLOR(?: *=> *|=))COLOR)VALUE)re", "$1[token]"},
    {R"re((WORDS= +)[^\s="']+(\s|$))re", "$1[token]$2"},  // not logfmt's empty value before the next field
    {R"re(((?m:^) *:?token: +)VALUE)re", "$1[token]"},    // YAML, but not "Unexpected token: }"
    // YAML, objects and Go's structs, but not "first pass: done" or a test's "PASS: name"
    {R"re(((?:(?:(?m:^)[ -]*|[{,] *)(?-i:pass): +|\b(?-i:[Pp]ass):|[:\[]pass\]? *=> *)COLOR)VALUE)re", "$1[token]"},
    {R"re(([ {\[]token:)VALUE)re", "$1[token]"},  // Go's structs and maps
    {R"re((\btoken: +)[\w.~+/=-]{20,})re", "$1[token]"},
    {R"re((--(?:[\w-]*WORDS|token|pass) +)(?:"[^"]*"|'[^']*'|[^\s"'-][^\s"']*))re", "$1[token]"},
    {R"re((\b(?:password|identified(?: with \w+)? by) +')(?:[^']|'')+)re", "$1[token]"},  // SQL
    {R"re(("--?NAME"\s*,\s*")(?:[^"\\-]|\\.)(?:[^"\\]|\\.)*)re", "$1[token]"},
    {R"re(('--?NAME'\s*,\s*')(?:[^'\\-]|\\.)(?:[^'\\]|\\.)*)re", "$1[token]"},
    {R"re(((?:\b|_)pwd ?= ?)(?:\{[^}]*\}|"[^"]*"|'[^']*'|[^\s"'&;/\\][^\s"'&;\\]*))re",
     "$1[token]"},  // not the shell's PWD=/home
    {R"re((<(?:[\w.-]+:)?(?:NAME|pwd)TAG_END)(?:\s*<!\[CDATA\[.*?\]\]>\s*|[^<]+)(<\\?/))re", "$1[token]$2"},
    // Name-value pairs of XML-RPC, SOAP, Spring and Java's properties
    {R"re(((?:<(?:\w+:)?(?:name|key)TAG_ENDNAME</[\w:]+>|\s(?:name|key)=["']NAME["']TAG_END)\s*)re"
     R"re((?:<(?:\w+:)?(?:value|string|int|i4)TAG_END\s*)+)[^<\s][^<]*)re",
     "$1[token]"},
    {R"re((<(?:\w+:)?(?:entry|prop|property|param|parameter|string|value|field)\s(?:[^<>]*\s)?)re"
     R"re((?:name|key)=["']NAME["']TAG_END\s*)[^<\s][^<]*)re",
     "$1[token]"},
    // XML in Go's JSON, or in other XML
    {R"re(((?:\\u003c|&lt;)(?:[\w.-]+:)?(?:NAME|pwd)(?:\\u003e|&gt;))[^"<]+?((?:\\u003c|&lt;)\\?/))re", "$1[token]$2"},
    {R"re((\b(?:key|name)=\\?["']NAME\\?["']\s+value=\\?["'])(?:[^"'\\]|\\[^"'])+)re", "$1[token]"},
    {R"re((; ?name=(?:"(?:[^"]*WORDS\]?|token|pass)"|NAME)\r?\n(?:[^\r\n]+\r?\n)*\r?\n)[^\r\n]+)re",
     "$1[token]"},  // multipart
    {R"re(([?&;](?:(?:x-amz-|x-goog-)?signature|sig)=)[^\s"'&<\\]+)re", "$1[token]"},
    {R"re((hooks\.slack\.com/services/\w+/\w+/|discord(?:app)?\.com/api/webhooks/[0-9]+/)[\w-]+)re", "$1[token]"},
    {R"re((api\.telegram\.org/(?:file/)?bot[0-9]+:)[\w-]+)re", "$1[token]"},
    {R"re((NAME\\?";s:[0-9]+:\\?").+?(\\?";(?:[sibdaO]:|\}|$)))re", "$1[token]$2"},  // PHP's serialize()
    {R"re((NAME\|s:[0-9]+:\\?")(?:[^"\\]|\\[^"]|\\?"[^;])+)re", "$1[token]"},        // PHP's sessions
    // Their values are not escaped, so only the `";` before the next name ends one.
    {R"re((NAME\|s:[0-9]+:\\?")(?:\[token\])?\\?";(?:[^|\r\n]*[^|\r\n\\])?(\\?";))re", "$1[token]$2"},
    {R"re((;jsessionid=)[^\s"'&<\\?;#]+)re", "$1[token]"},
    {R"re((\bcurl[ "](?:[^\n|;&]*?[ "])??(?-i:-u|--user)[ =",']+[^\s:"']*:)[^\s"'\\]+)re", "$1[token]"},
    {R"re((\bmysql(?:dump|admin)?(?: [^\n|;&"]*?)?? (?-i:-p))(?:'[^']*'|[^\s"'\\]+))re", "$1[token]"},
    {R"re((\bsshpass +(?-i:-p) *)(?:'[^']*'|"[^"]*"|[^\s"'\\]+))re", "$1[token]"},
    // PHP's JSON escapes slashes. SMTP and Azure user names contain an `@`.
    {R"re((:\\*/\\*/[^/\s:"']*:)[^/\s"']+@)re", "$1[token]@"},
    {R"re((\w:)[^\s:"']+(@(?:tcp|unix)\())re", "$1[token]$2"},  // Go's MySQL driver
};
constexpr std::string_view NAME = R"((?:[\w.-]*WORDS|token|\bpass|(?-i:[Pp]wd)))";
/// The `m` that ends a color sequence is no word boundary for `\b`.
constexpr std::string_view BARE = R"((?:\b|\[[0-9;]*m)(?:token|pass))";
constexpr std::string_view VALUE = R"re((?:(?:basic|bearer|digest|token|apikey) +)?)re"
                                   R"re((?:STRING|\w+\(STRING\)|UNQUOTED(?:\[[^\]"\n]*\]|[^\s"'&,;\\]|\\[^\s"'])*))re";
/// The start of an unquoted value that is not an SQL placeholder: `?` or `$1`, possibly before a closing bracket or a `::` cast.
constexpr std::string_view UNQUOTED =
    R"re((?:\[[^\]"\n]*\]|[^\s"'&,;\\$?]|\\[^\s"'])re"
    R"re(|[$?](?:[0-9]{4}|[0-9]*(?:[)\]}]*[^\s"'&,;\\)\]}0-9:]|[)\]}]+[0-9:]|:[^\s"'&,;\\:]))))re";
constexpr std::string_view QUOTED = R"re("(?:[^"\\]|\\.)*")re";
constexpr std::string_view STRING = R"re((?:QUOTED|[bnue]?'(?:[^'\\]|\\.)*'|`[^`]*`))re";
/// Up to two levels deep, with at least one string. Node.js prints the class first.
constexpr std::string_view OBJECT =
    R"re((?:\[Object: null prototype\] )?\{(?:[^{}"'`]*(?:STRING|\{(?:STRING|[^{}"'`])*\}))+[^{}"'`]*\})re";
/// A name-value pair outside JSON, up to its value.
constexpr std::string_view ENTRY = R"re(\b(?:name|key)'? ?[:=] *['"]?NAME['"]?[,\s]+'?value'? ?[:=] *)re";
/// Its group ends before the indicator.
constexpr std::string_view BLOCK = R"re((\bNAME["']?: +|ENTRY)[|>][0-9+-]{0,2} *)re";
constexpr std::string_view PARAMETER = R"re([\w-]+=(?:"\w[^"]*"|[^\s"',\\]+))re";
/// The attributes and the bracket of an XML start tag that is not self-closing.
constexpr std::string_view TAG_END = R"((?:\s[^<>]*[^<>/])?\s*>)";
constexpr std::string_view COLOR = R"((?:(?:\x1b|\\u001b)\[[0-9;]*m)*)";
/// The start of a pair in a list of pairs: [[...], [...]], [(...), (...)] or Elixir's [{...}, {...}].
constexpr std::string_view PAIR = R"((?:\[|[\])}]\s*,)\s*[\[({]\s*b?)";
/// Names of attributes and log fields that hold a database statement, also nested: {"db": {"statement": ...}}.
constexpr std::string_view STATEMENT =
    R"re((?:db(?:[._]|"\s*:\s*\{[^{}]*")(?:statement|query[._]text)|redis[._]raw_command))re";
/// A Redis command, up to its credentials. Each alternative needs a keyword in secret_prefilter.cpp.
constexpr std::string_view REDIS =
    R"re((?:(?:auth|(?:hello|migrate) [^\n]*? auth2?|config set (?:[^\n]*? )??(?:requirepass|masterauth)) +)re"
    R"re(|acl setuser [^\n]*? [<>#!]))re";
/// The start of arguments other than the placeholders of instrumentation: `? ?` and `[2 other arguments]`.
constexpr std::string_view UNMASKED = R"re((?:;|[? ]*(?:[^?;\s\["'\\]|\\[^n"]|\[[0-9]*[^0-9 "'\\])))re";
/// In a statement or a pipeline of them. A password can contain spaces and quotes, so the rest of the line is redacted.
constexpr std::string_view REDIS_CREDENTIALS = R"re(((?:^ *|\n|; ?)REDIS)(?:\\?["']|UNMASKED)[^\r\n]*)re";
constexpr std::string_view HINT =
    R"(WORDS|BARE["'\\=>:\x1b]|[<:]token\s|\bpass\b|(?:\b|_)pwd|[?&;-]sig(?:nature)?=|:\\*/\\*/[^/\s@]*@|@(?:tcp|unix)\(|identified )"
    R"(|\bauth\\?["']?:|hooks[./]|telegram\.org/|;jsessionid=|\bcurl[ "]|\bmysql\w* |\bsshpass |&lt;token|u003ctoken|"tokens"|>token<)"
    R"(|STATEMENT.*(?:auth2?|requirepass|setuser) )";

/// Anchored at the end, so RE2 reads the text backwards. The groups hold what precedes the secret.
constexpr std::string_view TRUNCATED =
    R"re((?:(NAME\]? *(?:=>|[:=]) *")(?:[^"\\}\],]|\\.)(?:[^"\\]|\\.)*\\?)re"  // an open quote
    R"re(|(NAME\]? *(?:=>|[:=]) *')(?:[^'\\]|\\.)+\\?)re"
    R"re(|(--NAME +["'])[^"']+)re"
    R"re(|(<(?:[\w.-]+:)?NAME(?:\s[^<>]*)?>)(?:<!\[CDATA\[[^>]*|[^<]+<?\.*))re"  // an open XML element
    R"re(|(:\\*/\\*/[^/\s:@"']*:)[^/\s"'@]+)re"                                  // a URL before its @
    R"re(|\b(?-i:eyJ|gh[pousr]_|github_pat_|glpat-|xox[abposr]-|AKIA|ASIA|AIza|[sr]k_live_|sk-|[Bb]earer |Basic )re"
    R"re(|bf_[ailr]_))re"
    R"re([\w.~+/-]+)re"
    R"re(|\b[2-6](?:[ -]?[0-9]){8,17}[ -]?(?:\.\.\.)?)$)re";  // more than the issuer's digits of a card number

/// A regular expression that knows no capitals, with the words filled in.
Result<model::Pattern> make_pattern(std::string_view regex, std::string_view words = SECRET_WORDS) {
    std::string out = "(?is)" + std::string(regex);
    const std::pair<std::string_view, std::string_view> meanings[] = {
        {"BLOCK", BLOCK},    {"OBJECT", OBJECT},       {"ENTRY", ENTRY},         {"NAME", NAME},
        {"VALUE", VALUE},    {"STRING", STRING},       {"PARAMETER", PARAMETER}, {"COLOR", COLOR},
        {"PAIR", PAIR},      {"STATEMENT", STATEMENT}, {"REDIS", REDIS},         {"UNMASKED", UNMASKED},
        {"WORDS", words},    {"UNQUOTED", UNQUOTED},   {"QUOTED", QUOTED},       {"BARE", BARE},
        {"TAG_END", TAG_END}};
    for (const auto& [word, meaning] : meanings)
        for (size_t at = out.find(word); at != std::string::npos; at = out.find(word, at + meaning.size()))
            out.replace(at, word.size(), meaning);
    return model::Pattern::make(out);
}

}  // namespace

Result<NamedSecrets> NamedSecrets::make(std::string_view words) {
    NamedSecrets out(TRY(make_pattern(HINT, words)), TRY(make_pattern("^NAME$", words)),
                     TRY(make_pattern("STATEMENT$")), {TRY(make_pattern(REDIS_CREDENTIALS)), "$1[token]"});
    for (const FormText& form : FORMS)
        out.forms_.push_back({TRY(make_pattern(form.regex, words)), form.replacement});
    return out;
}

std::optional<std::string> NamedSecrets::scrub(std::string_view text, std::string_view name) const {
    std::optional<std::string> out;
    const auto apply = [&](const Form& form) {
        const std::string_view now = out ? std::string_view(*out) : text;
        if (!form.pattern.found_in(now)) return;
        const Result<std::string> changed = form.pattern.replace_all(now, form.replacement, SCRUBBED_BYTES_MAX);
        out = changed.ok() ? *changed : "[token]";
    };
    if (name.size() >= STATEMENT_NAME_BYTES_MIN && statement_names_.found_in(name)) apply(redis_credentials_);
    if (hint_.found_in(text)) {
        if (auto clean = redact_header_lists(out ? std::string_view(*out) : text, names_)) out = std::move(clean);
        std::for_each(forms_.begin(), forms_.end(), apply);
    }
    if (out && *out == text) out.reset();  // it was redacted before
    return out;
}

Result<TruncatedSecrets> TruncatedSecrets::make(std::string_view words) {
    return TruncatedSecrets(TRY(make_pattern(TRUNCATED, words)));
}

std::optional<std::string> TruncatedSecrets::scrub(std::string_view text) const {
    if (!pattern_.found_in(text)) return std::nullopt;
    const Result<std::string> changed = pattern_.replace_all(text, "$1$2$3$4$5[token]", SCRUBBED_BYTES_MAX);
    return changed.ok() ? *changed : "[token]";
}

}  // namespace belfry::ingest
