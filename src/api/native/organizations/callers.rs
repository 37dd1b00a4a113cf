//! The callers of the routes below one organization: the account's staff by a permission, and its own administrators.
//!
//! Everybody else gets the response for an organization that does not exist.

use std::ops::Deref;

use conclave_cluster::state::View;

use crate::Api;
use crate::access::{Access, Authorized, Need};
use crate::app::{App, Caller, Done};
use crate::call::Call;
use crate::domain::authority::permission;
use crate::domain::organization::authority::{self, Standing};
use crate::domain::organization::{self, Change, Organization, members};
use crate::domain::{AccountId, GroupId, Noun, Principal, Rejection, Stored};
use crate::http::problem::Problem;
use crate::native::named_in_path;
use crate::signed::{AnyWriter, Signed, Varied, Writer};

/// A caller that may read the organization in the path.
pub(super) struct OrganizationReader {
    pub(super) signed: Signed,
    /// As it is in the rows of the response.
    pub(super) organization: Stored<Organization>,
}

/// A caller that may change the organization in the path. The command decides which changes are allowed.
pub(super) struct OrganizationWriter {
    writer: Writer<Varied>,
    /// The newest rows, or for a retry those that its first attempt has seen.
    pub(super) rows: View,
    pub(super) organization: Organization,
}

/// An [`OrganizationWriter`], or the member in the path, who may leave.
pub(super) struct MemberRemover(pub(super) OrganizationWriter);

impl OrganizationReader {
    pub(super) const fn rows(&self) -> &View {
        &self.signed.rows
    }

    pub(super) fn revision(&self) -> u64 {
        self.rows().revision()
    }

    pub(super) const fn account(&self) -> AccountId {
        self.signed.caller.account()
    }

    pub(super) const fn id(&self) -> GroupId {
        self.organization.value.id
    }
}

impl OrganizationWriter {
    pub(super) const fn id(&self) -> GroupId {
        self.organization.id
    }

    pub(super) async fn change(&self, change: Change) -> Result<Done, Problem> {
        self.execute(change.to(self.id())).await
    }

    /// The path of something that the organization has.
    pub(super) fn location(&self, collection: &str, id: &dyn std::fmt::Display) -> String {
        crate::native::location(self.account(), &format!("organizations/{}/{collection}", self.id()), id)
    }

    /// Authenticates the caller and finds the organization, without deciding about either.
    async fn resolve(api: &Api, call: &Call) -> Result<Self, Problem> {
        let writer = Writer::<Varied>::authorize(api, call).await?;
        let rows = writer.read_rows().await?;
        let organization = find_in_path(&rows, &writer.caller, call)?.value;
        Ok(Self { writer, rows, organization })
    }

    fn must_administer(&self) -> Result<(), Rejection> {
        let found = self.caller.look_up(&self.rows, self.app.now(&self.rows))?;
        let standing = authority::may_administer(&self.rows, self.account(), &found, self.id());
        apply_policies(&self.caller, &self.rows, standing)
    }
}

impl Deref for OrganizationWriter {
    type Target = AnyWriter;

    fn deref(&self) -> &AnyWriter {
        &self.writer
    }
}

impl Authorized for OrganizationReader {
    const ACCESS: Access = Access::Bearer(Need::InOrganization(permission::READ_ORGANIZATIONS));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let signed = Signed::authorize(api, call).await?;
        let id = find_in_path(&signed.now, &signed.caller, call)?.value.id;
        must_read(&api.app, &signed, id)?;

        let organization = organization::find(&signed.rows, signed.caller.account(), id)?.ok_or(MISSING)?;
        Ok(Self { signed, organization })
    }
}

impl Authorized for OrganizationWriter {
    const ACCESS: Access = Access::Bearer(Need::InOrganization(permission::WRITE_ORGANIZATIONS));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let by = Self::resolve(api, call).await?;
        by.must_administer()?;
        Ok(by)
    }
}

impl Authorized for MemberRemover {
    const ACCESS: Access = OrganizationWriter::ACCESS;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let by = OrganizationWriter::resolve(api, call).await?;
        let me = by.caller.principal();
        let is_leaving = named_in_path(&by.rows, &by.caller, call).is_ok_and(|named| named == me)
            && matches!(me, Principal::User(user) if members::is_member(&by.rows, by.account(), by.id(), user))
            && by.caller.must_act_in_person().is_ok();
        if !is_leaving {
            by.must_administer()?;
        }
        Ok(Self(by))
    }
}

const MISSING: Rejection = Rejection::NotFound(Noun::Organization);

fn find_in_path(rows: &View, caller: &Caller, call: &Call) -> Result<Stored<Organization>, Rejection> {
    match organization::resolve(rows, caller.account(), call.parameter("organization"))? {
        Some(found) => Ok(found),
        None => Err(explain_missing(caller, rows)?),
    }
}

fn must_read(app: &App, signed: &Signed, id: GroupId) -> Result<(), Rejection> {
    let Signed { caller, now, .. } = signed;
    let found = caller.look_up(now, app.now(now))?;
    apply_policies(caller, now, authority::may_read(now, caller.account(), &found, id))
}

/// Access policies for administration apply to the staff, and not to an organization's administrators.
fn apply_policies(
    caller: &Caller,
    rows: &View,
    standing: Result<Standing, Rejection>,
) -> Result<(), Rejection> {
    match standing {
        Ok(Standing::Staff) => caller.must_pass_policies(rows),
        Ok(Standing::Administrator) => Ok(()),
        Err(Rejection::NotFound(Noun::Organization)) => Err(explain_missing(caller, rows)?),
        Err(other) => Err(other),
    }
}

/// Staff whose rights a policy withholds learn that, whether the organization exists or not.
fn explain_missing(caller: &Caller, rows: &View) -> Result<Rejection, Rejection> {
    for needed in [permission::READ_ORGANIZATIONS, permission::WRITE_ORGANIZATIONS] {
        let denial = caller.explain_denial(rows, needed)?;
        if denial.is_by_policy() {
            return Ok(denial);
        }
    }
    Ok(MISSING)
}
