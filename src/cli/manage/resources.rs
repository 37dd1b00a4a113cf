//! `conclave resource`.

use std::fmt;
use std::str::FromStr;

use clap::Subcommand;
use conclave_client::native::{Request, ResourceId};
use hyper::Method;
use serde_json::{Value, json};

use super::connection::{Confirmation, Connection, Limit, get, items};
use super::fields::{Body, SetArgs};
use super::print::{self, Columns, text};
use crate::Failure;
use crate::domain::Rejection;
use crate::domain::binding::Target;
use crate::terminal::printable;

#[derive(Debug, Subcommand)]
pub(crate) enum ResourceCommand {
    /// List the registered resources of a type.
    #[command(alias = "ls")]
    List {
        /// Resource type, such as `record`.
        #[arg(value_name = "TYPE", value_parser = parse_type)]
        kind: String,
        /// Only the direct children of this resource.
        #[arg(long, value_name = "TYPE/ID")]
        parent: Option<ResourceArg>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Show the parents and attributes of a resource.
    #[command(visible_alias = "get", alias = "view")]
    Show {
        /// Resource, such as `record/42`.
        #[arg(value_name = "TYPE/ID")]
        resource: ResourceArg,
    },
    /// Register a resource, or replace all its parents and attributes.
    Set {
        /// Resource, such as `record/42`.
        #[arg(value_name = "TYPE/ID")]
        resource: ResourceArg,
        /// Parent, whose role bindings also apply to this resource. Can be repeated.
        #[arg(long = "parent", value_name = "TYPE/ID")]
        parents: Vec<ResourceArg>,
        #[command(flatten)]
        set: SetArgs,
    },
    /// Delete a resource that has no children.
    Delete {
        /// Resource, such as `record/42`.
        #[arg(value_name = "TYPE/ID")]
        resource: ResourceArg,
        /// Also delete all role bindings on it. Otherwise they apply to the next resource with this ID.
        #[arg(long)]
        delete_bindings: bool,
        #[command(flatten)]
        confirmation: Confirmation,
    },
}

/// `TYPE/ID`. The ID may contain further slashes.
#[derive(Clone, Debug)]
pub(crate) struct ResourceArg(pub(super) ResourceId);

pub(super) const EXAMPLES: &str = "Examples:
  conclave resource set record/42 --parent folder/7 --set attributes.status=draft
  conclave resource show record/42
  conclave resource list record --parent folder/7
  conclave resource delete record/42";

const COLUMNS: Columns =
    &[("RESOURCE", name), ("PARENTS", list_parents), ("UPDATED", |resource| text(resource, "updated_at"))];

pub(super) async fn run(api: &mut Connection, command: ResourceCommand) -> Result<(), Failure> {
    match command {
        ResourceCommand::List { kind, parent, limit } => {
            api.list(get(&["resources", &kind]).query("parent", parent), limit, COLUMNS).await
        }
        ResourceCommand::Show { resource } => show(api, &resource.0).await,
        ResourceCommand::Set { resource, parents, set } => {
            let parents: Vec<Value> = parents.iter().map(|parent| json!(parent.0)).collect();
            let body = Body::default().with("parents", Some(parents)).finish(&set)?;
            save(api, &resource.0, body).await
        }
        ResourceCommand::Delete { resource, delete_bindings, confirmation } => {
            delete(api, &resource.0, delete_bindings, confirmation).await
        }
    }
}

async fn show(api: &mut Connection, resource: &ResourceId) -> Result<(), Failure> {
    let mut found = read(api, resource).await?;
    if !api.prints_json {
        let parents = list_parents(&found);
        crate::http::json::set(&mut found, "parents", parents);
    }
    api.show(&found)
}

/// The filter takes any ID, unlike a path.
async fn read(api: &mut Connection, resource: &ResourceId) -> Result<Value, Failure> {
    let page = api.send(get(&["resources", &resource.kind]).query("id", Some(&resource.id))).await?;
    let unknown = || printable(&format!("the resource {resource} is not registered")).into();
    items(&page).first().cloned().ok_or_else(unknown)
}

async fn save(api: &mut Connection, resource: &ResourceId, body: Value) -> Result<(), Failure> {
    let message = format!("Saved the resource {resource}");
    if resource.fits_path() {
        return api.change(request_by_path(Method::PUT, resource).json(body), &message).await;
    }

    api.send(request_by_transaction("set_resource", resource, body)).await?;
    if api.prints_json { print::json(&read(api, resource).await?) } else { print::line(&message) }
}

async fn delete(
    api: &mut Connection,
    resource: &ResourceId,
    with_bindings: bool,
    confirmation: Confirmation,
) -> Result<(), Failure> {
    let bindings = if with_bindings { " and its role bindings" } else { "" };
    api.confirm(confirmation, &format!("Delete the resource {resource}{bindings}")).await?;

    let request = if with_bindings {
        // An older node rejects the option in a transaction, but would ignore it in a query.
        request_by_transaction("delete_resource", resource, json!({"delete_bindings": true}))
    } else if resource.fits_path() {
        request_by_path(Method::DELETE, resource)
    } else {
        request_by_transaction("delete_resource", resource, json!({}))
    };
    api.change(request, &format!("Deleted the resource {resource}{bindings}")).await
}

fn request_by_path(method: Method, resource: &ResourceId) -> Request {
    Request::new(method, &["resources", &resource.kind, &resource.id])
}

fn request_by_transaction(action: &str, resource: &ResourceId, mut step: Value) -> Request {
    for (field, value) in [("action", action), ("type", resource.kind.as_str()), ("id", resource.id.as_str())]
    {
        crate::http::json::set(&mut step, field, value);
    }
    Request::new(Method::POST, &["transactions"]).json(json!({"actions": [step]}))
}

/// `record/42`.
pub(super) fn name(resource: &Value) -> String {
    format!("{}/{}", text(resource, "type"), text(resource, "id"))
}

fn list_parents(resource: &Value) -> String {
    let parents = resource.get("parents").and_then(Value::as_array).into_iter().flatten();
    parents.map(name).collect::<Vec<_>>().join(", ")
}

pub(super) fn parse_type(text: &str) -> Result<String, String> {
    validate_resource(text, "*")?;
    Ok(text.to_owned())
}

/// A search does not reject an invalid name: it finds nothing.
fn validate_resource(kind: &str, id: &str) -> Result<(), String> {
    match Target::resource(kind, id) {
        // The type `user` is reserved, but a question may name it.
        Err(Rejection::Invalid { rule, .. }) if kind != "user" => Err(rule),
        _ => Ok(()),
    }
}

impl FromStr for ResourceArg {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let parts = text.split_once('/').filter(|(kind, id)| !kind.is_empty() && !id.is_empty());
        let (kind, id) = parts.ok_or("a resource is TYPE/ID, such as record/42")?;
        validate_resource(kind, id)?;
        Ok(Self(ResourceId::new(kind, id)))
    }
}

impl fmt::Display for ResourceArg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_is_validated() {
        for (text, is_valid) in
            [("Shop::Order", true), ("user", true), ("record/1", false), ("my-doc", false)]
        {
            assert_eq!(parse_type(text).is_ok(), is_valid, "{text}");
        }
    }

    #[test]
    fn only_the_first_slash_ends_the_type() {
        let resource: ResourceArg = "file//etc/hosts".parse().unwrap();
        assert_eq!(resource.0, ResourceId::new("file", "/etc/hosts"));
        for bad in ["", "record", "record/", "/42", "my-doc/1", "group/1"] {
            assert!(bad.parse::<ResourceArg>().is_err(), "{bad}");
        }
    }
}
