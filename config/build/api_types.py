"""Writes web/src/api/types.ts from the OpenAPI schemas. With --check, fails if that file is out of date."""

import json
import sys

from api_schema import PREFIX, REF, ROOT, Json, compile_api

OUTPUT = ROOT / "web/src/api/types.ts"


def comment(schema: Json, indent: str) -> str:
    return f"{indent}/** {schema['description']} */\n" if "description" in schema else ""


def object_type(schema: Json, indent: str) -> str:
    inner = indent + "  "
    lines = []
    for name, field in schema.get("properties", {}).items():
        key = (name if name.isidentifier() else json.dumps(name)) + ("" if name in schema["required"] else "?")
        lines.append(f"{comment(field, inner)}{inner}{key}: {typescript(field, inner)};\n")
    if "additionalProperties" in schema:
        rest = f"[key: string]: {typescript(schema['additionalProperties'], inner)}"
        if not lines:
            return f"{{ {rest} }}"
        lines.append(f"{inner}{rest};\n")
    return "{\n" + "".join(lines) + indent + "}" if lines else "Record<string, never>"


def operand(schema: Json, indent: str) -> str:
    is_compound = any(key in schema for key in ("anyOf", "allOf", "enum", "x-immutable"))
    return f"({typescript(schema, indent)})" if is_compound else typescript(schema, indent)


def typescript(schema: Json, indent: str = "") -> str:
    readonly = "readonly " if "x-immutable" in schema else ""
    if "$ref" in schema:
        return str(schema["$ref"]).removeprefix(REF)
    if "enum" in schema:
        return " | ".join(json.dumps(value) for value in schema["enum"])
    if "anyOf" in schema:
        return " | ".join(typescript(choice, indent) for choice in schema["anyOf"])
    if "allOf" in schema:
        return " & ".join(operand(part, indent) for part in schema["allOf"])
    if "prefixItems" in schema:
        return f"{readonly}[{', '.join(typescript(item, indent) for item in schema['prefixItems'])}]"
    if "items" in schema:
        return f"{readonly}{operand(schema['items'], indent)}[]"
    kind = str(schema.get("type", "unknown"))
    return object_type(schema, indent) if kind == "object" else kind.replace("integer", "number")


def module(api: Json) -> str:
    bodies: Json = {}
    for name, operation in sorted(api["operations"].items()):
        for response in operation["responses"].values():
            if "schema" in (body := response.get("content", {}).get("application/json", {})):
                bodies.setdefault(name.replace(PREFIX, ""), body["schema"])
    types = {**api["schemas"], "Responses": {"type": "object", "properties": bodies, "required": list(bodies)}}
    return "// long file: generated from src/api/schema by `make api-types`. Do not edit.\n" + "".join(
        f"\n{comment(schema, '')}export type {name} = {typescript(schema)};\n" for name, schema in sorted(types.items())
    )


if __name__ == "__main__":
    text = module(compile_api())
    if "--check" not in sys.argv:
        OUTPUT.write_text(text, encoding="utf-8")
    elif OUTPUT.read_text(encoding="utf-8") != text:
        sys.exit("web/src/api/types.ts is out of date: run make api-types")
