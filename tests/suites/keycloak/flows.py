"""Creates the realm's own authentication flows."""

from admin import Admin
from wire import Json

FLOWS = "/authentication/flows"


def require_otp(admin: Admin) -> None:
    alias = "browser with OTP"
    create_flow(admin, alias)
    add_sign_in(admin, alias)
    admin.call("PUT", "", {"browserFlow": alias})


def create_role_flow(admin: Admin, role: str) -> str:
    """Returns the ID of a flow that denies users without the role, also those with a session."""
    alias = f"only {role}"
    flow_id = create_flow(admin, alias)
    add_sign_in(admin, add_subflow(admin, alias, "sign-in", "REQUIRED"))

    check = add_subflow(admin, alias, "check", "CONDITIONAL")
    condition = add_step(admin, check, "conditional-user-role", "REQUIRED")
    config = {"alias": f"lacks {role}", "config": {"condUserRole": role, "negate": "true"}}
    admin.call("POST", f"/authentication/executions/{condition['id']}/config", config)
    add_step(admin, check, "deny-access-authenticator", "REQUIRED")
    return flow_id


def create_flow(admin: Admin, alias: str) -> str:
    admin.call("POST", FLOWS, {"alias": alias, "providerId": "basic-flow", "topLevel": True, "builtIn": False})
    return admin.find(FLOWS, "alias", alias)["id"]


def add_sign_in(admin: Admin, parent: str) -> None:
    add_step(admin, parent, "auth-cookie", "ALTERNATIVE")
    forms = add_subflow(admin, parent, "forms", "ALTERNATIVE")
    add_step(admin, forms, "auth-username-password-form", "REQUIRED")
    add_step(admin, forms, "auth-otp-form", "REQUIRED")


def add_subflow(admin: Admin, parent: str, name: str, requirement: str) -> str:
    alias = f"{parent} {name}"
    admin.call("POST", f"{FLOWS}/{parent}/executions/flow", {"alias": alias, "type": "basic-flow"})
    set_last_requirement(admin, parent, requirement)
    return alias


def add_step(admin: Admin, parent: str, provider: str, requirement: str) -> Json:
    admin.call("POST", f"{FLOWS}/{parent}/executions/execution", {"provider": provider})
    return set_last_requirement(admin, parent, requirement)


def set_last_requirement(admin: Admin, parent: str, requirement: str) -> Json:
    path = f"{FLOWS}/{parent}/executions"
    execution = admin.call("GET", path)[-1]
    admin.call("PUT", path, execution | {"requirement": requirement})
    return execution
