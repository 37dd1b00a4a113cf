//! Access rules: who may use an application, and with which assurance.
//!
//! [`denial`] also asks the [access policies](crate::access_policy).
//! It decides at the sign-in and again at each use of a session. So leaving a group invalidates tokens and cookies at once,
//! on every node. The root user is no exception.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::assurance::Assurance;
use super::client::{self, Client, ClientId};
use super::keycloak;
use super::resource::{self, ResourceOwner};
use crate::access_policy::{Case, Circumstances, Target, Unmet, Violation};
use crate::group::nested;
use crate::rows::tables;
use crate::{
    AccountId, GroupId, Label, Lifetime, Principal, Read, Rejection, RoleName, Stored, UserId, effective,
    membership,
};

/// One match admits. Empty lists admit nobody; a client without a rule admits everyone.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Access {
    pub everyone: bool,
    pub groups: Vec<GroupId>,
    pub roles: Vec<RoleName>,
    pub users: Vec<UserId>,
    /// A requirement, unlike `acr_values`.
    pub assurance: Assurance,
}

/// `None` keeps a value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AccessChanges {
    pub everyone: Option<bool>,
    pub groups: Option<Vec<GroupId>>,
    pub roles: Option<Vec<RoleName>>,
    pub users: Option<Vec<UserId>>,
    pub assurance: Option<Assurance>,
}

/// The entry of a rule that admits a principal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Match {
    Everyone,
    User(UserId),
    Group(GroupId),
    Role(RoleName),
}

/// Why a principal may not use a client: the requesting one, or one that owns a requested resource.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Denial {
    NotAdmitted(ClientId),
    /// The principal is admitted everywhere, but the session is too weak.
    Assurance(ClientId, Assurance),
    Policy(ClientId, Violation),
    /// Never for its assurance, which is [`Denial::Assurance`].
    Organization(ClientId, crate::organization::access::Obstacle),
}

/// A principal for which any number of rules are tried. Its groups and their roles are read at most once.
pub struct Applicant<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    who: Principal,
    groups: Option<nested::Reached>,
    group_roles: Option<BTreeSet<RoleName>>,
}

impl Denial {
    /// What the principal lacks.
    pub const fn unmet(&self) -> Unmet {
        match self {
            Self::NotAdmitted(_) | Self::Organization(..) => Unmet::Deny,
            Self::Assurance(_, required) => Unmet::Assurance(*required),
            Self::Policy(_, violation) => violation.unmet,
        }
    }

    pub(super) const fn rank(&self) -> (u8, Reverse<Assurance>, Lifetime) {
        self.unmet().rank()
    }
}

impl<'r> Applicant<'r> {
    pub const fn new(rows: &'r dyn Read, account: AccountId, who: Principal) -> Self {
        Self { rows, account, who, groups: None, group_roles: None }
    }

    /// The first entry of the rule that admits the principal. Only roles on `*` count.
    pub fn find_match(&mut self, rule: &Access) -> Result<Option<Match>, Rejection> {
        let Self { rows, account, who, .. } = *self;
        if rule.everyone {
            return Ok(Some(Match::Everyone));
        }
        if let Some(user) = rule.users.iter().find(|user| Principal::User(**user) == who) {
            return Ok(Some(Match::User(*user)));
        }

        if !rule.groups.is_empty() {
            let known = self.groups.take().map_or_else(|| nested::all_groups_of(rows, account, &who), Ok)?;
            let groups = self.groups.insert(known);
            if let Some(group) = rule.groups.iter().find(|group| groups.contains(**group)) {
                return Ok(Some(Match::Group(*group)));
            }
        }

        let direct = rule.roles.iter().find(|role| membership::is_member(rows, account, &who, role));
        if direct.is_some() || rule.roles.is_empty() {
            return Ok(direct.cloned().map(Match::Role));
        }

        let known =
            self.group_roles.take().map_or_else(|| effective::through_groups(rows, account, &who), Ok)?;
        let roles = self.group_roles.insert(known);
        Ok(rule.roles.iter().find(|role| roles.contains(*role)).cloned().map(Match::Role))
    }
}

impl Access {
    /// Decides without regard to assurance.
    pub fn admits(
        &self,
        rows: &dyn Read,
        account: AccountId,
        who: &Principal,
    ) -> Result<Option<Match>, Rejection> {
        Applicant::new(rows, account, *who).find_match(self)
    }

    /// Whether the rule names one of these groups or roles. For lists of what a user could get: it admits nobody.
    pub(crate) fn names_any(&self, groups: &nested::Reached, roles: &BTreeSet<RoleName>) -> bool {
        self.groups.iter().any(|group| groups.contains(*group))
            || self.roles.iter().any(|role| roles.contains(role))
    }

    /// All entries, in the order in which they are tried.
    pub fn entries(&self) -> impl Iterator<Item = Match> + '_ {
        let everyone = self.everyone.then_some(Match::Everyone);
        let users = self.users.iter().copied().map(Match::User);
        let groups = self.groups.iter().copied().map(Match::Group);
        let roles = self.roles.iter().cloned().map(Match::Role);
        everyone.into_iter().chain(users).chain(groups).chain(roles)
    }

    /// The rule of a client that has none.
    pub fn open() -> Self {
        Self { everyone: true, ..Self::default() }
    }

    /// Whether this rule may admit a session that `before` does not.
    pub fn is_wider_than(&self, before: &Self) -> bool {
        let names_more = self.everyone
            || self.groups.iter().any(|one| !before.groups.contains(one))
            || self.roles.iter().any(|one| !before.roles.contains(one))
            || self.users.iter().any(|one| !before.users.contains(one));
        self.assurance < before.assurance || (names_more && !before.everyone)
    }
}

impl AccessChanges {
    /// A list without `everyone` restricts the client: that is what its author means.
    pub fn applied_to(&self, before: Option<Access>) -> Access {
        let before = before.unwrap_or_else(Access::open);
        let has_list = self.groups.is_some() || self.roles.is_some() || self.users.is_some();
        Access {
            everyone: self.everyone.unwrap_or(before.everyone && !has_list),
            groups: self.groups.as_deref().map_or(before.groups, distinct),
            roles: self.roles.as_deref().map_or(before.roles, distinct),
            users: self.users.as_deref().map_or(before.users, distinct),
            assurance: self.assurance.unwrap_or(before.assurance),
        }
    }
}

fn distinct<T: Clone + PartialEq>(list: &[T]) -> Vec<T> {
    let is_first = |(at, one): &(usize, &T)| list.iter().position(|other| other == *one) == Some(*at);
    list.iter().enumerate().filter(is_first).map(|(_, one)| one.clone()).collect()
}

/// The rule of a client, if it has one.
pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Option<Access>, Rejection> {
    Ok(tables::CLIENT_ACCESS.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// Whether the rule and the policies of one client admit a principal.
pub fn admits_at(
    rows: &dyn Read,
    account: AccountId,
    who: &Principal,
    client: &ClientId,
    circumstances: Circumstances,
) -> Result<bool, Rejection> {
    let case = Case { who: *who, target: Target::Application(client), circumstances };
    Ok(denial_at(rows, account, who, client, circumstances.assurance)?.is_none()
        && case.find_violation(rows, account)?.is_none())
}

/// Applies the rule of one client. A service account has no factors to show.
pub(crate) fn denial_at(
    rows: &dyn Read,
    account: AccountId,
    who: &Principal,
    client: &ClientId,
    reached: Assurance,
) -> Result<Option<Denial>, Rejection> {
    let Some(rule) = of(rows, account, client)? else { return Ok(None) };
    if rule.admits(rows, account, who)?.is_none() {
        return Ok(Some(Denial::NotAdmitted(client.clone())));
    }

    let is_weak = matches!(who, Principal::User(_)) && reached < rule.assurance;
    Ok(is_weak.then(|| Denial::Assurance(client.clone(), rule.assurance)))
}

/// The enabled clients that admit a user, ordered by name.
pub fn clients_admitting(
    rows: &dyn Read,
    account: AccountId,
    user: UserId,
) -> Result<Vec<Stored<Client>>, Rejection> {
    let mut applicant = Applicant::new(rows, account, Principal::User(user));
    let mut admitting = Vec::new();
    for row in client::list(rows, account, None, usize::MAX)?.into_iter().filter(|row| row.value.is_enabled) {
        let rule = of(rows, account, &row.value.id)?.unwrap_or_else(Access::open);
        if applicant.find_match(&rule)?.is_some() {
            admitting.push(row);
        }
    }
    admitting.sort_by_cached_key(|row| row.value.name.as_str().to_lowercase());
    Ok(admitting)
}

/// The highest assurance that `client` and the owners of `resources` require.
pub fn required_assurance(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    resources: &[Label],
) -> Result<Assurance, Rejection> {
    let apis = apis_of(rows, account, client, resources)?;
    let mut required = Assurance::Password;
    for id in apis.iter().chain([client]) {
        required = required.max(of(rows, account, id)?.map_or_default(|access| access.assurance));
    }
    Ok(required)
}

/// The clients in the audience of a token: the owners of its resources, else those that the token format names.
pub(super) fn apis_of(
    rows: &dyn Read,
    account: AccountId,
    client: &ClientId,
    resources: &[Label],
) -> Result<Vec<ClientId>, Rejection> {
    if resources.is_empty() {
        return keycloak::audience_clients(rows, account, client);
    }
    let mut apis = Vec::new();
    for one in resources {
        let owner = resource::owner_of(rows, account, one.as_str())?;
        apis.extend(owner.iter().flat_map(ResourceOwner::clients).cloned());
    }
    Ok(apis)
}

/// The client, and then the others in the audience of its tokens.
pub fn list_guarding(
    rows: &dyn Read,
    account: AccountId,
    (client, resources): (&ClientId, &[Label]),
) -> Result<Vec<ClientId>, Rejection> {
    let mut guarding = apis_of(rows, account, client, resources)?;
    guarding.insert(0, client.clone());
    Ok(distinct(&guarding))
}

/// Applies the rules and the enforced policies of `client`, and of all clients in the audience of its tokens. Of several denials, it
/// returns the gravest.
pub fn denial(
    rows: &dyn Read,
    account: AccountId,
    who: &Principal,
    (client, resources): (&ClientId, &[Label]),
    circumstances: Circumstances,
) -> Result<Option<Denial>, Rejection> {
    let apis = apis_of(rows, account, client, resources)?;
    let mut gravest = apply_rules(rows, account, who, (client, &apis), circumstances.assurance)?;

    for id in std::iter::once(client).chain(apis.iter().filter(|api| *api != client)) {
        let case = Case { who: *who, target: Target::Application(id), circumstances };
        let found =
            case.find_violation(rows, account)?.map(|violation| Denial::Policy(id.clone(), violation));
        gravest = gravest.into_iter().chain(found).min_by_key(Denial::rank);
    }
    Ok(gravest)
}

/// The same without the policies. No way in may decide by it.
pub fn denial_by_rules(
    rows: &dyn Read,
    account: AccountId,
    who: &Principal,
    (client, resources): (&ClientId, &[Label]),
    reached: Assurance,
) -> Result<Option<Denial>, Rejection> {
    let apis = apis_of(rows, account, client, resources)?;
    apply_rules(rows, account, who, (client, &apis), reached)
}

/// A service account that acts through its own client needs no admission there.
fn apply_rules(
    rows: &dyn Read,
    account: AccountId,
    who: &Principal,
    (client, apis): (&ClientId, &[ClientId]),
    reached: Assurance,
) -> Result<Option<Denial>, Rejection> {
    let own = matches!(who, Principal::User(_)).then_some(client);

    let mut denial: Option<Denial> = None;
    for id in own.into_iter().chain(apis.iter().filter(|api| *api != client)) {
        let found = denial_at(rows, account, who, id, reached)?;
        denial = denial.into_iter().chain(found).min_by_key(Denial::rank);
    }
    Ok(denial)
}
