"""Validates events against OCSF's published schema, which the package ocsf-json-schema carries."""

from functools import cache
from typing import Any

from jsonschema import Draft202012Validator
from ocsf_json_schema import OcsfJsonSchemaEmbedded, get_ocsf_schema

VERSION = "1.3.0"
PUBLISHED = get_ocsf_schema(version=VERSION)
CLASSES = {one["uid"]: one for one in PUBLISHED["classes"].values()}
CAPTIONS = {
    "category_uid": "category_name",
    "class_uid": "class_name",
    "activity_id": "activity_name",
    "type_uid": "type_name",
    "status_id": "status",
    "severity_id": "severity",
}
OTHER = 99


@cache
def build_validator(name: str, *profiles: str) -> Draft202012Validator:
    return Draft202012Validator(
        OcsfJsonSchemaEmbedded(PUBLISHED).get_class_schema(name, list(profiles))
    )


def validate(event: dict[str, Any]) -> None:
    definition = CLASSES[event["class_uid"]]
    validator = build_validator(definition["name"], *event["metadata"]["profiles"])
    errors = [
        f"{error.json_path}: {error.message}" for error in validator.iter_errors(event)
    ]
    assert not errors, (errors, event)

    # JSON Schema does not express these rules.
    assert event["metadata"]["version"] == VERSION, event
    assert event["type_uid"] == event["class_uid"] * 100 + event["activity_id"], event
    for number, caption in CAPTIONS.items():
        if event.get(number, OTHER) != OTHER:
            assert (
                event[caption]
                == definition["attributes"][number]["enum"][str(event[number])][
                    "caption"
                ]
            ), event
