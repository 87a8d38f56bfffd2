#!/usr/bin/env python3
"""Generates docs/http-reference.md from the sources of the OpenAPI document; needs no build."""
import argparse
import json
import re
import sys
from collections.abc import Iterator
from typing import Any

from generated_page import ROOT, write_or_check
from links import slug

Object = dict[str, Any]

PLUGIN = ROOT / "plugins/api_http"
ROUTE = re.compile(r'\{Method::(\w+),\s+"([^"]+)",\s+Needs::(\w+),\s+(?:"([^"]*)"|(\w+)),')
BOUNDS = {"minimum": "from", "maximum": "up to", "default": "default"}
HEAD = """# HTTP reference

Generated from the OpenAPI descriptions by `tests/docs/http_docs.py`; do not edit.
The [HTTP API guide](http-api.md) has examples and the [error codes](http-api.md#errors).
Routes omit the errors that any request can get, such as 400, 401 and 403."""


def merge(source: Object, into: Object) -> None:
    for name, value in source.items():
        if name in into:
            merge(value, into[name])
        else:
            into[name] = value


def read_descriptions() -> Object:
    """The merged files. The route table gives the operations' order, `permission` and `query`."""
    api: Object = {}
    for file in sorted(PLUGIN.glob("openapi/*.json")):
        merge(json.loads(file.read_text("utf-8")), api)
    table = (PLUGIN / "route_table.cc").read_text("utf-8")
    constants = dict(re.findall(r'(k\w+) =\s+"([^"]*)";', table))
    for method, path, permission, query, constant in ROUTE.findall(table):
        if not path.startswith("/ui"):
            name = f"{method.replace('erase', 'delete').upper()} {path}"
            api["operations"][name] = api["operations"].pop(name) | {
                "permission": permission,
                "query": (constants[constant] if constant else query).split()}
    return api


def link(heading: str) -> str:
    return f"[{heading}](#{slug(heading)})"


def referenced_name(reference: Object) -> str:
    return str(reference["$ref"]).rpartition("/")[2]


def literal(value: Any) -> str:
    return f"`{value if isinstance(value, str) else json.dumps(value)}`"


def type_of(schema: Object) -> str:
    if "$ref" in schema:
        return link(referenced_name(schema))
    if "enum" in schema or "const" in schema:
        text = ", ".join(map(literal, schema.get("enum") or [schema["const"]]))
    elif "type" in schema:
        text = schema["type"] if isinstance(schema["type"], str) else " or ".join(schema["type"])
    else:
        text = " or ".join(map(type_of, schema.get("anyOf", schema.get("oneOf", [])))) or "any"
    if "items" in schema:
        text = text.replace("array", f"array of {type_of(schema['items'])}")
    if isinstance(schema.get("additionalProperties"), dict):
        text = text.replace("object", f"map of {type_of(schema['additionalProperties'])}")
    if schema.get("format") == "binary":
        text = "bytes"
    return text + "".join(f", {label} {literal(schema[key])}"
                          for key, label in BOUNDS.items() if key in schema)


def item(name: str, schema: Object, description: str | None, required: bool = False) -> str:
    label = f"**`{name}`**" if required else f"`{name}`"
    return f"- {label} ({type_of(schema)})" + (f": {description}" if description else "")


def fields(schema: Object, indent: str = "") -> Iterator[str]:
    for name, field in schema.get("items", schema).get("properties", {}).items():
        required = name in schema.get("items", schema).get("required", [])
        yield indent + item(name, field, field.get("description"), required)
        yield from fields(field, indent + "  ")
    for alternative in schema.get("anyOf", schema.get("oneOf", [])):
        yield from fields(alternative, indent)


def parameters(described: Object) -> Iterator[str]:
    for name, each in described.items():
        yield item(name, each["schema"], each["description"], each.get("required", False))


def request(operation: Object) -> Iterator[str]:
    own = operation.get("parameters", {})
    yield from parameters(own)
    common = [name for name in operation["query"] + operation.get("headers", []) if name not in own]
    if common:
        yield f"- [Common](#common-parameters-and-headers): {', '.join(map(literal, common))}"
    if body := operation.get("body"):
        yield f"- {'Optional body' if body.get('optional') else 'Body'}: {type_of(body['schema'])}"
        yield from fields(body["schema"], "  ")


def responses(api: Object, operation: Object) -> Iterator[str]:
    for status, response in operation["responses"].items():
        if "$ref" in response:
            response = api["components"]["responses"][referenced_name(response)]
        bodies = [media["schema"] for media in response.get("content", {}).values()][:1]
        parts = ", ".join([*map(type_of, bodies), *map(literal, response.get("headers", {}))])
        label = "Other" if status == "default" else status
        yield f"- {label}{f' ({parts})' if parts else ''}: {response['description']}"
        for body in bodies:
            yield from fields(body, "  ")
    if errors := operation.get("errors"):
        yield f"- [Errors](http-api.md#errors): {', '.join(map(str, errors))}"


def route(api: Object, name: str, operation: Object) -> Iterator[str]:
    yield f"### {name}"
    yield f"**{operation['summary']}.** {operation.get('description', '')}"
    yield api["permissions"][operation["permission"]]
    for title, lines in ("Request", request(operation)), ("Responses", responses(api, operation)):
        if text := "\n".join(lines):
            yield f"{title}:\n\n{text}"


def paragraphs(api: Object) -> Iterator[str]:
    components = api["components"]
    yield HEAD
    yield api["info"]["description"] + " Required fields are in bold."
    yield "\n".join(f"- {link(tag['name'].capitalize())}" for tag in api["tags"])
    yield "## Common parameters and headers"
    yield "In requests:\n\n" + "\n".join(parameters(components["parameters"]))
    yield "In responses:\n\n" + "\n".join(parameters(components["headers"]))
    for tag in api["tags"]:
        yield f"## {tag['name'].capitalize()}\n\n{tag['description']}"
        for name, operation in api["operations"].items():
            if tag["name"] in operation["tags"]:
                yield from route(api, name, operation)
    yield "## Types"
    for name, schema in sorted(components["schemas"].items()):
        yield f"### {name}"
        yield schema.get("description", "")
        yield "\n".join(fields(schema)) or f"Values: {type_of(schema)}."


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="fail if the page is out of date")
    check = parser.parse_args().check
    page = "\n\n".join(text.strip() for text in paragraphs(read_descriptions()) if text) + "\n"
    sys.exit(write_or_check(ROOT / "docs/http-reference.md", page, check, sys.argv[0]))
