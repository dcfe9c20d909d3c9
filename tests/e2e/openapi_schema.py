"""Validates responses against Belfry's OpenAPI description, for the keywords that config/build/api_schema.py emits."""
import json
import re

TYPES = {
    "object": [dict],
    "array": [list],
    "string": [str],
    "boolean": [bool],
    "null": [type(None)],
    "integer": [int],
    "number": [int, float],
}


class Description:
    """Stricter than JSON Schema: a field that is not described is a problem, except `warnings` at the top level."""

    def __init__(self, document):
        self.document = document

    def resolve(self, node):
        """Follows a reference, and merges the parts of an intersection of objects."""
        if "$ref" in node:
            _, _, section, name = node["$ref"].split("/")
            return self.resolve(self.document["components"][section][name])
        if "allOf" not in node:
            return node
        out = {"properties": {}, "required": []}
        for part in map(self.resolve, node["allOf"]):
            out = {
                **out,
                **part,
                "properties": out["properties"] | part.get("properties", {}),
                "required": out["required"] + part.get("required", []),
            }
        return out

    def problems(self, schema, value, where="$"):
        schema = self.resolve(schema)
        if "anyOf" in schema:
            choices = [self.problems(choice, value, where) for choice in schema["anyOf"]]
            return min(choices, key=lambda found: (any(one.startswith(where + ":") for one in found), len(found)))
        if value not in schema.get("enum", [value]):
            return {f"{where}: {value!r} is not in {schema['enum']}"}
        if "type" not in schema:
            return set()
        if type(value) not in TYPES[schema["type"]]:
            return {f"{where}: expected {schema['type']}, found {type(value).__name__}"}
        out = set()
        if isinstance(value, list):
            items = schema.get("prefixItems") or [schema["items"]] * len(value)
            if len(items) != len(value):
                return {f"{where}: expected {len(items)} items"}
            for item, element in zip(items, value):
                out |= self.problems(item, element, where + "[]")
        if isinstance(value, dict):
            out |= {f"{where}.{name}: missing" for name in schema.get("required", []) if name not in value}
            for name, element in value.items():
                field = schema.get("properties", {}).get(name, schema.get("additionalProperties"))
                if field is not None:
                    out |= self.problems(field, element, f"{where}.{name}")
                elif (where, name) != ("$", "warnings"):
                    out.add(f"{where}.{name}: undescribed {type(element).__name__}")
        return out

    def template_of(self, path):
        """A literal segment wins over a parameter."""
        matches = lambda template: re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", template), path.split("?")[0])
        return min(filter(matches, self.document["paths"]), default=None)

    def response_problems(self, method, path, status, body, headers):
        template = self.template_of(path)
        responses = self.document["paths"][template][method.lower()]["responses"]
        response = responses.get(str(status), responses["default"] if status >= 400 else None)
        content = self.resolve(response or {}).get("content", {})
        media = content.get(headers.get("content-type", "").split(";")[0], content.get("*/*"))
        if response is None or (content and media is None):
            found = {f"undescribed response {status} {headers.get('content-type')}"}
        else:
            found = self.problems(media["schema"], json.loads(body)) if media else set()
        return {f"{method} {template} {problem}" for problem in found}
