"""Finds the names that a C++ source file keeps to itself, which decide whether two files can share a unity unit."""
import re
from dataclasses import dataclass, field

# Comments, literals and preprocessor lines match without a group and are dropped.
TOKEN = re.compile(
    r"""//[^\n]*|/\*.*?\*/|^[ \t]*\#(?:\\\n|[^\n])*|R"(?P<tag>\w*)\(.*?\)(?P=tag)"|"(?:\\.|[^"\\])*"|\d[\w.']*"""
    r"""|'(?:\\.|[^'\\])*'|(?P<token>\w+|::|->|\S)""",
    re.S | re.M,
)
TYPE_KEYWORDS = {"struct", "class", "enum", "union"}
ATTRIBUTES = {"__attribute__", "alignas", "decltype", "requires"}


def reaches(outer: set[str], inner: set[str]) -> bool:
    """Is a name that is declared in one of the outer namespaces visible in one of the inner ones?"""
    return any(f"{i}::".startswith(f"{o}::") for o in outer for i in inner)


@dataclass
class Names:
    """The names of one file, or of all files in a unit. A namespace is written as `::belfry::store`."""

    private: dict[str, set[str]] = field(default_factory=dict)  # name -> namespaces that declare it
    used: dict[str, set[str]] = field(default_factory=dict)  # called or capitalized name -> namespaces that use it
    declared: set[tuple[str, str]] = field(default_factory=set)  # (namespace, name) of every declaration
    directives: set[tuple[str, str]] = field(default_factory=set)  # (namespace, what `using namespace` names there)
    namespaces: set[str] = field(default_factory=set)  # namespaces that contain a declaration

    def add(self, other: "Names") -> None:
        self.directives |= other.directives
        self.namespaces |= other.namespaces
        for mine, theirs in ((self.private, other.private), (self.used, other.used)):
            for name, namespaces in theirs.items():
                mine.setdefault(name, set()).update(namespaces)

    def leak_into(self, later: "Names") -> bool:
        """Would one of these names redefine, overload or hide a name of a file that is included later?"""
        if any(reaches({outer}, later.namespaces) for outer, _ in self.directives - later.directives):
            return True
        for names in (later.private, later.used):
            for name in self.private.keys() & names.keys():
                if reaches(self.private[name], names[name]):
                    return True
        return False


def declared_name(head: list[str]) -> str | None:
    """The name that a declaration introduces, given its tokens up to the body. None for out-of-line members."""
    outside: list[str] = []
    depth = 0
    for i, token in enumerate(head):
        if token == "operator":
            return None
        attribute = token == "[" and head[i + 1 : i + 2] == ["["]
        if depth == 0 and token in ("(", "[", "=", ":") and not attribute:
            if not outside or outside[-1] not in ATTRIBUTES:
                break
        depth += (token in ("<", "(", "[")) - (token in (">", ")", "]"))
        if depth == 0 and token not in (">", ")", "]", "final"):
            outside.append(token)
    if len(outside) < 2 or (outside[-2] in ("::", "~") and outside[0] != "using"):
        return None
    return outside[-1]


def scan(text: str) -> Names:
    tokens = [m["token"] for m in TOKEN.finditer(text) if m["token"]]
    names = Names()
    scopes: list[str] = []  # open namespaces; "" is an anonymous one
    namespace = ""
    head: list[str] = []
    depth = 0  # of braces inside a declaration
    in_enum = False  # an unscoped one, whose enumerators belong to the namespace
    for i, token in enumerate(tokens):
        if token[0].isupper() or (token.isidentifier() and tokens[i + 1 : i + 2] == ["("]):
            if tokens[i - 1] not in (".", "->") and tokens[i - 2 : i] != ["std", "::"]:
                names.used.setdefault(token, set()).add(namespace)
        if depth:
            if in_enum and tokens[i - 1] in ("{", ",") and token.isidentifier():
                names.declared.add((namespace, token))
                names.private.setdefault(token, set()).add(namespace)
            depth += (token == "{") - (token == "}")
        elif token == "}":
            del scopes[-1:]
            namespace = "".join(f"::{s}" for s in scopes if s)
        elif token == "{" and (head[:1] == ["namespace"] or head == ["extern"]):
            scopes.append("".join(head[1:]))
            namespace = "".join(f"::{s}" for s in scopes if s)
            head = []
        elif token in ("{", ";"):
            private = "" in scopes or not {"static", "constexpr", "using", "namespace"}.isdisjoint(head)
            names.namespaces.add(namespace)
            if head[:2] == ["using", "namespace"]:
                names.directives.add((namespace, "".join(head[2:])))
            elif name := declared_name(head):
                names.declared.add((namespace, name))
                if private or TYPE_KEYWORDS.intersection(head[:1]):
                    names.private.setdefault(name, set()).add(namespace)
            in_enum = head[:1] == ["enum"] and "class" not in head
            depth, head = int(token == "{"), []
        else:
            head.append(token)
    return names
