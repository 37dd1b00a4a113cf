//! The schemas of actions. They are written by hand: the derived schemas of a user and a role refuse unknown members, and so
//! would refuse `action`.

use utoipa::PartialSchema;
use utoipa::openapi::schema::{AdditionalProperties, OneOfBuilder, Type};
use utoipa::openapi::{Object, Ref, RefOr, Schema};

use crate::native::bindings::NewBinding;
use crate::native::new_user::NewUser;
use crate::native::resources::{DeleteResource, SetResource};
use crate::native::roles::NewRole;

/// A required member of an action.
type Field = (&'static str, RefOr<Schema>);

/// The actions of a transaction.
pub(super) fn of_transaction() -> RefOr<Schema> {
    let user = || text("user", "The user's ID, username or email address.");
    let about_users = [
        with_body("create_user", NewUser::schema()),
        with_fields("update_user", &[user(), changes("UserPatch")]),
        with_fields("disable_user", &[user()]),
        with_fields("enable_user", &[user()]),
        with_fields("delete_user", &[user()]),
    ];
    let end_sessions = with_fields("end_sessions", &[principal()]);

    let actions = about_users.into_iter().chain(about_roles()).chain([end_sessions]).chain(about_grantees());
    one_of(actions.chain(about_resources()))
}

/// The actions that a preview shares with a transaction.
pub(in crate::native) fn about_access() -> impl Iterator<Item = Object> {
    about_roles().into_iter().chain(about_grantees())
}

fn about_roles() -> [Object; 5] {
    [
        with_body("create_role", NewRole::schema()),
        with_fields("update_role", &[role(), changes("RolePatch")]),
        with_fields("delete_role", &[role()]),
        with_fields("assign_role", &[principal(), role()]),
        with_fields("unassign_role", &[principal(), role()]),
    ]
}

fn about_grantees() -> [Object; 4] {
    let grantee = |name| text(name, "`users/{user}`, `service-accounts/{service}` or `groups/{group}`.");
    [
        with_body("create_binding", NewBinding::schema()),
        with_fields("delete_binding", &[grantee("principal"), role(), text("on", "The binding's `on`.")]),
        with_fields("add_group_member", &[group(), grantee("member")]),
        with_fields("remove_group_member", &[group(), grantee("member")]),
    ]
}

fn about_resources() -> [Object; 2] {
    [with_body("set_resource", SetResource::schema()), with_body("delete_resource", DeleteResource::schema())]
}

pub(in crate::native) fn one_of(actions: impl Iterator<Item = Object>) -> RefOr<Schema> {
    let about = "One action. `principal` is `users/{user}` or `service-accounts/{service}`.";
    actions.fold(OneOfBuilder::new().description(Some(about)), OneOfBuilder::item).into()
}

pub(in crate::native) fn with_fields(name: &str, fields: &[Field]) -> Object {
    let action = Object::builder().property("action", constant(name)).required("action");
    let action = fields
        .iter()
        .fold(action, |action, (field, schema)| action.property(*field, schema.clone()).required(*field));
    action.additional_properties(Some(AdditionalProperties::FreeForm(false))).build()
}

/// An action with all members of a request body.
fn with_body(name: &str, body: RefOr<Schema>) -> Object {
    let RefOr::T(Schema::Object(mut object)) = body else { return Object::new() };
    object.properties.insert("action".to_owned(), constant(name));
    object.required.insert(0, "action".to_owned());
    object
}

pub(in crate::native) fn text(name: &'static str, about: &str) -> Field {
    (name, Object::builder().schema_type(Type::String).description(Some(about)).into())
}

pub(in crate::native) fn changes(schema: &str) -> Field {
    let mut changes = Ref::from_schema_name(schema);
    "The changes, as in a `PATCH` request.".clone_into(&mut changes.description);
    ("changes", RefOr::Ref(changes))
}

pub(in crate::native) fn group() -> Field {
    text("group", "The group's ID or name.")
}

fn role() -> Field {
    text("role", "The role's name.")
}

fn principal() -> Field {
    text("principal", "`users/{user}` or `service-accounts/{service}`.")
}

fn constant(name: &str) -> RefOr<Schema> {
    Object::builder()
        .schema_type(Type::String)
        .enum_values(Some([name]))
        .description(Some("The kind of action."))
        .into()
}
