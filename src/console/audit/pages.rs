//! Links from the names in audit records to their pages.

use crate::api::sentence::names::{Kind, Name, Names};

/// The page of an object, if it exists and the viewer may open it.
pub(super) fn page_of(names: &Names<'_>, name: &Name) -> Option<String> {
    let list = match name.kind {
        Kind::User => "users",
        Kind::Service => "service-accounts",
        Kind::Client => "applications",
        Kind::Directory => "directories",
        Kind::Provider => "identity-providers",
        Kind::Group => "groups",
        Kind::Organization => "organizations",
        Kind::Role => "roles",
        Kind::Webhook => "webhooks",
        Kind::Subject
        | Kind::Recipient
        | Kind::Node
        | Kind::System
        | Kind::AccountKey
        | Kind::Anonymous
        | Kind::Staff => {
            return None;
        }
    };
    let exists =
        name.text.is_some() && (!name.is_deleted || (name.kind == Kind::User && !name.is_kept_login));
    (exists && names.may_read(name.kind) && !names.is_of_organization(name))
        .then(|| format!("/console/{}/{list}/{}", names.account, name.id))
}
