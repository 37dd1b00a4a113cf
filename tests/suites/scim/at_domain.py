"""Runs the `scim2` command with addresses at one domain, because an organization's SCIM client accepts no others.

at_domain.py DOMAIN ARGUMENT ...
"""

import sys
from typing import Any

from scim2_cli import cli
from scim2_tester import filling

domain = sys.argv.pop(1)
get_example = filling.get_random_example_value


def get_example_at_domain(context: Any, path: Any) -> Any:
    binding = path.resolve()
    is_email = binding and binding.target_field_name == "value" and "email" in binding.target_model.__name__.lower()
    if is_email or str(path).endswith(("userName", "emails.value")):
        return f"{context.random_uuid()}@{domain}"
    return get_example(context, path)


filling.get_random_example_value = get_example_at_domain
cli()
