"""Which changes of the OpenAPI specification keep the released signatures."""

import unittest
from unittest import mock

import model
import python
import released
import typescript
from model import Json

TEXT: Json = {"type": "string"}


def record(*required: str, **fields: Json) -> Json:
    return {"type": "object", "properties": fields, "required": list(required)}


def choice(*values: str) -> Json:
    return {"enum": list(values)}


def content(schema: Json) -> Json:
    return {"content": {"application/json": {"schema": schema}}}


REQUEST = record("name", name=TEXT, kind=choice("a", "b"))
RESPONSE = record("id", id=TEXT, state=choice("on", "off"))


def generate(
    name: str = "setThing",
    path: tuple[str, ...] = ("type", "id"),
    query: Json | None = None,
    request: Json = REQUEST,
    response: Json = RESPONSE,
) -> dict[str, str]:
    """`query` says for each parameter whether it is required."""
    parameters = [{"name": one, "in": "path", "required": True, "schema": TEXT} for one in path]
    parameters += [{"name": one, "in": "query", "required": required, "schema": TEXT} for one, required in (query or {}).items()]
    put: Json = {"operationId": name, "tags": [""], "summary": "", "parameters": parameters, "security": []}
    put |= {"requestBody": content(request), "responses": {"200": content(response)}}
    api = model.load({"info": {"version": "1"}, "paths": {"/v1/things": {"put": put}}, "components": {"schemas": {}}})
    return typescript.emit(api) | python.emit(api)


def release(*versions: dict[str, str]) -> released.Record:
    declarations = [released.read_declarations(files) for files in versions]
    return {kind: [("1", line) for one in declarations for line in one[kind]] for kind in released.SOURCES}


class Releases(unittest.TestCase):
    def test_additions_move_nothing(self) -> None:
        first = release(generate())
        with mock.patch.object(released, "load", return_value=first):
            files = generate(
                query={"strict": False},
                request=record(name=TEXT, kind=choice("a", "b", "c"), note=TEXT),
                response=record("id", "note", id=TEXT, state=choice("on", "off", "held"), note=TEXT),
            )

        self.assertEqual(list(released.find_breaks(first, files)), [])
        self.assertRegex(released.read_declarations(files)["typescript"][0], r"options\?: c.CallOptions, query\?: ")

    def test_two_released_orders_become_overloads(self) -> None:
        both = release(generate(), generate(query={"strict": False}))
        with mock.patch.object(released, "load", return_value=both):
            files = generate(query={"dry_run": False, "strict": False})

        self.assertEqual(list(released.find_breaks(both, files)), [])
        self.assertEqual(len(released.read_declarations(files)["typescript"]), 2)

    def test_each_break_is_named(self) -> None:
        first = release(generate())
        cases = {
            "typescript: setThing: it is gone": generate(name="putThing"),
            "typescript: setThing: (type, id, body, options) has become": generate(query={"strict": False}),
            "python: set_thing: (type, id, body) has become (id, type, body)": generate(path=("id", "type")),
            "python: set_thing: `strict` is new and required": generate(query={"strict": True}),
            "`note` is new and required": generate(request=record("note", name=TEXT, kind=TEXT, note=TEXT)),
            "`kind` has become required": generate(request=record("kind", name=TEXT, kind=TEXT)),
            "`kind` no longer accepts": generate(request=record(name=TEXT, kind=choice("a"))),
            "`name` no longer accepts": generate(request=record(name={"type": "array", "items": TEXT}, kind=TEXT)),
            "`state` is gone": generate(response=record("id", id=TEXT)),
            "`id` has become optional": generate(response=record(id=TEXT, state=TEXT)),
            "`id` has become nullable": generate(response=record("id", id={"type": ["string", "null"]}, state=TEXT)),
            "`id` is no longer string": generate(response=record("id", id={"type": "integer"}, state=TEXT)),
        }
        for problem, files in cases.items():
            with self.subTest(problem):
                self.assertIn(problem, "\n".join(released.find_breaks(first, files)))


if __name__ == "__main__":
    unittest.main()
