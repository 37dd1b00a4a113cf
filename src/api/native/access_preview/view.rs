//! A preview as the API shows it.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use crate::app::Caller;
use crate::domain::authority::permission;
use crate::domain::effective::preview::{Difference, Preview, Privilege, Tally, Way};
use crate::domain::{AccountId, Principal, Rejection, group, service, user};
use crate::fields::UuidText;
use crate::http::problem::Problem;

/// Who would gain and lose what.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessPreview)]
pub(super) struct PreviewView {
    /// `false` if the change is too large to compare: more than 100,000 users, 100 roles on resources or 2 seconds. Then each
    /// number is a lower bound, and entries may be missing.
    complete: bool,
    /// `false` if applications are left out, because the caller may not read them.
    includes_applications: bool,
    /// What somebody gains, loses, or keeps only in another way, ordered by `kind` as it is listed there.
    differences: Vec<DifferenceView>,
}

/// What happens to one application, role or permission.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessDifference)]
struct DifferenceView {
    /// `administration` (being an administrator), `credentials` (those, and an email address, that a lesser administrator has set, which new
    /// administrative rights revoke), `exemption` (from an access policy; listed only with `iam:settings:read`), `application`, `provisioned_account` (an active account in a
    /// provisioned application: those who lose it are deactivated there), `role`, `permission`, or `resource_permission` for
    /// a permission on at least one type or resource.
    kind: &'static str,
    /// The client ID of an application.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<String>,
    /// The name of the access policy, the application, the role or the permission.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// Where a role applies: `*`, a type such as `record/*`, or a resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    on: Option<String>,
    /// Those who do not have it now, and would have it.
    gained: TallyView,
    /// Those who have it now, and would not.
    lost: TallyView,
    /// Users who would not have it, but could newly get it by activating a group. Missing if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    gained_eligibility: Option<TallyView>,
    /// Users who can get it now by activating a group, and then could not. Missing if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    lost_eligibility: Option<TallyView>,
    /// Those who would lose one way to it, by a way that remains.
    kept: Vec<KeptView>,
}

/// Those who keep something in the same way.
#[derive(Serialize, ToSchema)]
#[schema(as = KeptAccess)]
struct KeptView {
    /// `group`, `role`, `direct`, or `everyone` for an application that admits every user.
    through: &'static str,
    /// The ID of the group. They are its direct members.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    id: Option<UuidText>,
    /// The name of the group or the role.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// Who they are.
    by: TallyView,
}

/// A number of users and service accounts.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessTally)]
struct TallyView {
    /// The number of users.
    users: usize,
    /// The number of service accounts.
    service_accounts: usize,
    /// At most 5 of them.
    first: Vec<NamedView>,
}

/// A user or service account in a preview.
#[derive(Serialize, ToSchema)]
#[schema(as = AffectedPrincipal)]
struct NamedView {
    /// `user` or `service_account`.
    kind: &'static str,
    /// Its ID.
    id: UuidText,
    /// The username, else the email address, or the name of the service account. Missing if the caller may not read it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
}

/// Looks up names for a caller who may read users, groups and roles.
struct Names<'r> {
    rows: &'r View,
    account: AccountId,
    reads_services: bool,
}

impl PreviewView {
    pub(super) fn new(rows: &View, caller: &Caller, preview: &Preview) -> Result<Self, Problem> {
        let reads_services = caller.holds(rows, permission::READ_SERVICES)?;
        let names = Names { rows, account: caller.account(), reads_services };
        let differences = preview.differences.iter().map(|(privilege, one)| names.describe(privilege, one));

        Ok(Self {
            complete: preview.is_complete,
            includes_applications: caller.holds(rows, permission::READ_CLIENTS)?,
            differences: differences.collect::<Result<_, _>>()?,
        })
    }
}

impl Names<'_> {
    fn describe(&self, privilege: &Privilege, difference: &Difference) -> Result<DifferenceView, Rejection> {
        let (kind, id, name, on) = match privilege {
            Privilege::Administration => ("administration", None, None, None),
            Privilege::Credentials => ("credentials", None, None, None),
            Privilege::Exemption(policy) => ("exemption", None, Some(policy.as_str()), None),
            Privilege::Application { name, id } => {
                ("application", Some(id.as_str()), Some(name.as_str()), None)
            }
            Privilege::ProvisionedAccount { name, id } => {
                ("provisioned_account", Some(id.as_str()), Some(name.as_str()), None)
            }
            Privilege::Role { on, name } => ("role", None, Some(name.as_str()), Some(on.as_str())),
            Privilege::Permission(name) => ("permission", None, Some(name.as_str()), None),
            Privilege::ResourcePermission(name) => ("resource_permission", None, Some(name.as_str()), None),
        };
        let kept = difference.kept.iter().map(|(way, tally)| self.describe_kept(way, tally));
        let describe_any =
            |tally: &Tally| (tally.count() > 0).then(|| self.describe_tally(tally)).transpose();

        Ok(DifferenceView {
            kind,
            id: id.map(str::to_owned),
            name: name.map(str::to_owned),
            on: on.map(str::to_owned),
            gained: self.describe_tally(&difference.gained)?,
            lost: self.describe_tally(&difference.lost)?,
            gained_eligibility: describe_any(&difference.gained_eligibility)?,
            lost_eligibility: describe_any(&difference.lost_eligibility)?,
            kept: kept.collect::<Result<_, _>>()?,
        })
    }

    fn describe_kept(&self, way: &Way, tally: &Tally) -> Result<KeptView, Rejection> {
        let (through, id, name) = match way {
            Way::Everyone => ("everyone", None, None),
            Way::Direct => ("direct", None, None),
            Way::Group(id) => {
                let name =
                    group::find_any(self.rows, self.account, *id)?.map(|row| row.value.name.to_string());
                ("group", Some(UuidText::new(id)), name)
            }
            Way::Role(name) => ("role", None, Some(name.to_string())),
        };
        Ok(KeptView { through, id, name, by: self.describe_tally(tally)? })
    }

    fn describe_tally(&self, tally: &Tally) -> Result<TallyView, Rejection> {
        let first = tally.first.iter().map(|principal| self.name(principal)).collect::<Result<_, _>>()?;
        Ok(TallyView { users: tally.users, service_accounts: tally.services, first })
    }

    fn name(&self, principal: &Principal) -> Result<NamedView, Rejection> {
        let (kind, name) = match principal {
            Principal::User(id) => {
                ("user", user::find(self.rows, self.account, *id)?.map(|row| row.value.login()))
            }
            Principal::Service(id) => {
                let found = service::find(self.rows, self.account, *id)?.filter(|_| self.reads_services);
                ("service_account", found.map(|row| row.value.name.to_string()))
            }
            Principal::Subject(_) => ("user", None),
        };
        Ok(NamedView { kind, id: UuidText::new(principal.id()), name })
    }
}
