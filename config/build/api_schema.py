"""Compiles src/api/schema/*.api to the schemas and operations of OpenAPI 3.1: api_schema.py OUTPUT.

The server joins them with its routes (src/api/belfry/openapi.cpp). docs/internals/api.md describes the notation.
"""

import json
import re
import sys
from http import HTTPStatus
from pathlib import Path
from typing import Any, NoReturn

Json = dict[str, Any]

ROOT = Path(__file__).resolve().parents[2]
PREFIX = "/api/v1/belfry/"
REF = "#/components/schemas/"
METHOD = r"(?:GET|POST|PUT|PATCH|DELETE) "
TOKEN = re.compile(rf"/\*\*.*?\*/|//[^\n]*|^{METHOD}\S+|'[^'\n]*'|\"[^\"\n]*\"|-?\w+|\S", re.S | re.M)
PRIMITIVES = ("string", "number", "integer", "boolean", "null")
GENERICS = ("Record", "Partial", "Pick", "Omit")


class Parser:
    """Adds the declarations of one file to `schemas` and `operations`."""

    def __init__(self, path: Path, schemas: Json, operations: Json) -> None:
        self.path, self.schemas, self.operations = path, schemas, operations
        self.text = path.read_text(encoding="utf-8")
        self.tokens = [token for token in TOKEN.finditer(self.text) if not token[0].startswith("//")]
        self.at = 0

    def fail(self, message: str) -> NoReturn:
        line = self.text.count("\n", 0, self.tokens[self.at - 1].start()) + 1
        sys.exit(f"{self.path}:{line}: error: {message}")

    def peek(self) -> str:
        return self.tokens[self.at][0] if self.at < len(self.tokens) else ""

    def next(self) -> str:
        token = self.peek()
        if not token:
            self.fail("unexpected end of file")
        self.at += 1
        return token

    def accept(self, *choices: str) -> bool:
        return self.peek() in choices and bool(self.next())

    def expect(self, wanted: str) -> None:
        if (found := self.next()) != wanted:
            self.fail(f"expected {wanted}, found {found}")

    def comment(self, key: str = "description") -> Json:
        if not self.peek().startswith("/**"):
            return {}
        return {key: re.sub(r"\s*\n\s*\*? *", " ", self.next()[3:-2]).strip()}

    def declarations(self) -> None:
        while self.peek():
            comment = self.comment()
            self.accept("export")
            word = self.next()
            if re.match(METHOD, word):
                method, path = word.split()
                path = path if path.startswith("/") else PREFIX + path
                table, name, value = self.operations, f"{method} {path}", self.operation(path)
            elif word == "interface":
                table, name, value = self.schemas, self.next(), self.interface()
            elif word == "type":
                table, name = self.schemas, self.next()
                self.expect("=")
                value = self.union()
            else:
                self.fail(f"expected interface, type or an HTTP method, found {word}")
            self.accept(";")
            if name in table:
                self.fail(f"{name} is already declared")
            table[name] = {**value, **comment}

    def interface(self) -> Json:
        parts = []
        while self.accept("extends", ","):
            parts.append(self.primary())
        return {"allOf": [*parts, self.primary()]} if parts else self.primary()

    def union(self) -> Json:
        self.accept("|")
        choices = [self.intersection()]
        while self.accept("|"):
            choices.append(self.intersection())
        if all("enum" in choice for choice in choices):
            return {"enum": [value for choice in choices for value in choice["enum"]]}
        return {"anyOf": choices} if len(choices) > 1 else choices[0]

    def intersection(self) -> Json:
        parts = [self.array()]
        while self.accept("&"):
            parts.append(self.array())
        return {"allOf": parts} if len(parts) > 1 else parts[0]

    def array(self) -> Json:
        immutable = {"x-immutable": True} if self.accept("readonly") else {}
        out = self.primary()
        while self.accept("["):
            self.expect("]")
            out = {"type": "array", "items": out}
        return {**out, **immutable}

    def list_until(self, end: str) -> list[Json]:
        out = []
        while not self.accept(end):
            out.append(self.union())
            self.accept(",")
        return out

    def primary(self) -> Json:
        word = self.next()
        if word == "{":
            return self.fields()
        if word == "(":
            inner = self.union()
            self.expect(")")
            return inner
        if word == "[":
            items = self.list_until("]")
            return {"type": "array", "prefixItems": items, "minItems": len(items), "maxItems": len(items)}
        if word in GENERICS:
            self.expect("<")
            return {"$generic": [word, *self.list_until(">")]}
        if word[0] in "'\"":
            return {"enum": [word[1:-1]]}
        if re.fullmatch(r"true|false|-?\d+", word):
            return {"enum": [json.loads(word)]}
        if word in PRIMITIVES:
            return {"type": word}
        if word == "unknown":
            return {}
        if not word[0].isupper():
            self.fail(f"expected a type, found {word}")
        return {"$ref": REF + word}

    def fields(self) -> Json:
        out: Json = {"type": "object", "properties": {}, "required": []}
        while not self.accept("}"):
            comment = self.comment()
            self.accept("readonly")
            if self.accept("["):
                self.next()
                for token in (":", "string", "]", ":"):
                    self.expect(token)
                out["additionalProperties"] = self.union()
            else:
                name = self.next().strip("'\"")
                if name in out["properties"]:
                    self.fail(f"field {name} is already declared")
                if not self.accept("?"):
                    out["required"].append(name)
                self.expect(":")
                out["properties"][name] = {**self.union(), **comment}
            self.accept(";", ",")
        return out

    def content(self) -> Json:
        out: Json = {} if self.peek() == "media" else {"application/json": {"schema": self.union()}}
        while self.accept("media"):
            out[self.next()[1:-1]] = {}
        return {"content": out}

    def operation(self, path: str) -> Json:
        out: Json = {"tags": [self.path.stem], "responses": {"default": {"$ref": "#/components/responses/Error"}}}
        out["parameters"] = [
            {"name": name, "in": "path", "required": True, "schema": {"type": "string"}}
            for name in re.findall(r"/[:*](\w+)", path)
        ]
        if self.accept("query"):
            out["query"] = self.union()
        if self.accept("body"):
            out["requestBody"] = self.content()
        if self.peek() != "returns":
            self.fail("expected query, body or returns, in this order")
        while self.accept("returns"):
            codes = []
            while self.peek().isdigit():
                codes.append(int(self.next()))
            is_empty = bool(codes) and all(code in (101, 204) or 300 <= code < 400 for code in codes)
            content = {} if is_empty else self.content()
            for code in codes or [200]:
                out["responses"][str(code)] = {"description": HTTPStatus(code).phrase, **content}
        return out


def named(reference: str, schemas: Json) -> Any:
    name = reference.removeprefix(REF)
    if name not in schemas:
        sys.exit(f"src/api/schema: error: unknown type {name}")
    return schemas[name]


def flatten(schema: Json, schemas: Json) -> Json:
    """Follows a reference, and merges the parts of an intersection of objects."""
    if "$ref" in schema:
        return flatten(expand(named(schema["$ref"], schemas), schemas), schemas)
    if "allOf" not in schema:
        return schema
    parts = [flatten(part, schemas) for part in schema["allOf"]]
    return {
        "type": "object",
        "properties": {name: field for part in parts for name, field in part["properties"].items()},
        "required": sorted({name for part in parts for name in part["required"]}),
    }


def instantiate(generic: str, arguments: list[Json], schemas: Json) -> Json:
    first = flatten(arguments[0], schemas)
    if generic == "Record" and "enum" not in first:
        return {"type": "object", "additionalProperties": arguments[1]}
    if generic == "Record":
        return {"type": "object", "properties": dict.fromkeys(first["enum"], arguments[1]), "required": first["enum"]}
    if generic == "Partial":
        return {**first, "required": []}
    listed = flatten(arguments[1], schemas)["enum"]
    kept = {name: field for name, field in first["properties"].items() if (name in listed) == (generic == "Pick")}
    return {"type": "object", "properties": kept, "required": [name for name in first["required"] if name in kept]}


def expand(node: Any, schemas: Json) -> Any:
    """Replaces generic types, and checks references."""
    if isinstance(node, list):
        return [expand(item, schemas) for item in node]
    if not isinstance(node, dict):
        return node
    out = {key: expand(value, schemas) for key, value in node.items()}
    if out.get("$ref", "").startswith(REF):
        named(out["$ref"], schemas)
    if "$generic" not in out:
        return out
    generic, *arguments = out.pop("$generic")
    return {**instantiate(generic, arguments, schemas), **out}


def compile_api() -> Json:
    """`schemas` by name, and `operations` by method and route pattern."""
    schemas: Json = {}
    operations: Json = {}
    for path in sorted((ROOT / "src/api/schema").glob("*.api")):
        Parser(path, schemas, operations).declarations()
    operations = expand(operations, schemas)
    for operation in operations.values():
        query = flatten(operation.pop("query", {}), schemas)
        for name, field in query.get("properties", {}).items():
            operation["parameters"].append(
                {"name": name, "in": "query", "required": name in query["required"], "schema": field}
            )
    return {"schemas": expand(schemas, schemas), "operations": operations}


if __name__ == "__main__":
    Path(sys.argv[1]).write_text(json.dumps(compile_api(), separators=(",", ":")), encoding="utf-8")
