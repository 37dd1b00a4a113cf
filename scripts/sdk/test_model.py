"""How schemas become types."""

import unittest

import python
import typescript
from model import ANY, NULL, Array, Map, Primitive, Ref, Union, load

TEXT = {"type": "string"}


def ref(name):
    return {"$ref": f"#/components/schemas/{name}"}


def record(**fields):
    return {"type": "object", "properties": fields, "required": list(fields)}


def api(body, **schemas):
    responses = {"200": {"content": {"application/json": {"schema": ref("Body")}}}}
    get = {"operationId": "get", "tags": [""], "summary": "", "parameters": [], "security": [], "responses": responses}
    components = {"schemas": {"Body": body, **schemas}}
    return load({"info": {"version": "1"}, "paths": {"/v1/thing": {"get": get}}, "components": components})


class Schemas(unittest.TestCase):
    def test_maps_free_values_and_recursion(self):
        body = record(
            free={},
            roles={"type": ["null", "object"], "additionalProperties": record(name=TEXT)},
            children={"oneOf": [TEXT, {"type": "array", "items": ref("Body")}]},
        )
        definitions = api(body, Unused=TEXT).definitions
        self.assertEqual(list(definitions), ["Body", "BodyRolesValue"])
        self.assertEqual(
            [field.type for field in definitions["Body"].fields],
            [ANY, Union((Map(Ref("BodyRolesValue")), NULL)), Union((Primitive("string"), Array(Ref("Body"))))],
        )

    def test_flattened_variants_get_the_common_fields(self):
        kinds = {"oneOf": [record(kind={"enum": [kind]}) for kind in ("http", "twilio")]}
        optional = record(secret=TEXT) | {"required": []}
        definitions = api({"allOf": [ref("Kinds"), record(url=TEXT), optional]}, Kinds=kinds).definitions
        self.assertEqual(definitions["Body"].type, Union((Ref("BodyHttp"), Ref("BodyTwilio"))))
        required = {field.name: field.required for field in definitions["BodyTwilio"].fields}
        self.assertEqual(required, {"kind": True, "url": True, "secret": False})

    def test_an_unsupported_schema_is_named(self):
        with self.assertRaisesRegex(ValueError, "BodyName"):
            api(record(name={"allOf": [TEXT, TEXT]}))

    def test_any_field_name_and_description_is_valid_python(self):
        odd = TEXT | {"description": 'a \\N and """ and "'}
        compile(python.types_module(api(record(inner=record(**{"$env": odd, "from": odd}), odd=odd))), "types", "exec")


class Operations(unittest.TestCase):
    def test_a_list_with_csv_becomes_two_methods(self):
        page = record(items={"type": "array", "items": TEXT}, next=TEXT)
        content = {"application/json": {"schema": page}, "text/csv": {"schema": TEXT}}
        query = [{"name": name, "in": "query", "schema": TEXT} for name in ("search", "format", "limit", "cursor")]
        get = {"operationId": "listThings", "tags": [""], "summary": "", "parameters": query, "security": []}
        paths = {"/v1/things": {"get": get | {"responses": {"200": {"content": content}}}}}
        operations = load({"info": {"version": "1"}, "paths": paths, "components": {"schemas": {}}}).operations
        self.assertEqual(
            [(one.id, one.response.format, [field.name for field in one.query]) for one in operations],
            [("exportThings", "bytes", ["format", "search"]), ("listThings", "json", ["search", "limit", "cursor"])],
        )

    def test_a_search_gets_an_iterator_in_each_language(self):
        def content(schema):
            return {"content": {"application/json": {"schema": schema}}}

        found = record(results={"type": "array", "items": TEXT}, page=record(next_token=TEXT))
        post = {"operationId": "searchActions", "tags": [""], "summary": "", "parameters": [], "security": []}
        post |= {"requestBody": content(record(subject=TEXT)), "responses": {"200": content(found)}}
        paths = {"/access/v1/search/action": {"post": post}}
        loaded = load({"info": {"version": "1"}, "paths": paths, "components": {"schemas": {}}})

        self.assertTrue(loaded.operations[0].repeatable)
        self.assertRegex(python.client_module(loaded, is_async=True), r"def iter_search_actions\([^)]*\) -> AsyncIterator\[str\]")
        self.assertRegex("".join(typescript.emit(loaded).values()), r"iterSearchActions\(.*AsyncGenerator<string,")


if __name__ == "__main__":
    unittest.main()
