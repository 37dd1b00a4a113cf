//! Random commands. Values that depend on the current rows (the owner of a session, the revision of a password)
//! are placeholders, which [`super::world`] replaces.

use std::collections::BTreeSet;

use proptest::option::weighted;
use proptest::prelude::*;

use super::mails::any_mail;
use super::pools::{
    ACCOUNTS, any_device, any_email, any_factor, any_group, any_group_name, any_name, any_of_family,
    any_password, any_permission, any_principal, any_role, any_service, any_session, any_token, any_user,
    api_key, service, user,
};
use crate::account::NewAccount;
use crate::cluster::ClusterSecrets;
use crate::factor::{FactorCommand, Passkey, TotpSecret};
use crate::group::{GroupChanges, GroupCommand, NewGroup};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::lockout::{Lockout, RefusedSignIn, Why};
use crate::reseal::{Resealed, SealedSecret};
use crate::role::{NewRole, RoleChanges};
use crate::service::{NewApiKey, NewServiceAccount};
use crate::session::{
    Factors, First, Grant, NewFactor, NewKind, NewRefresh, NewSession, Proof, Rotation, Second, Succession,
    UsedPasskey,
};
use crate::settings::SettingsChanges;
use crate::sign_in::SignInSetting;
use crate::upkeep::Leftovers;
use crate::user::{Login, NewUser, UserChanges, UserStatus};
use crate::{
    Action, Label, Lifetime, Permission, Principal, Resource, RoleName, Sealed, SessionId, Timestamp, UserId,
};

/// A command with placeholders.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) account: u8,
    pub(super) by: By,
    pub(super) wait_ms: u64,
    pub(super) action: Action,
    /// The expected resource, and whether the expected revision is the correct one.
    pub(super) expect: Option<(Resource, bool)>,
}

/// The caller of a command.
#[derive(Clone, Debug)]
pub(super) enum By {
    System,
    Anonymous,
    /// The principal of this session.
    Session(SessionId),
    /// A caller who claims to be this principal in this session.
    Claimed(Principal, SessionId),
}

/// In a proof, the placeholder for the current revision of the password. Most other proofs and tokens are
/// replaced by existing ones: see [`super::world`].
pub(super) const AS_IT_IS: u64 = u64::MAX;

pub(super) fn step() -> impl Strategy<Value = Step> {
    let by = prop_oneof![
        8 => Just(By::System),
        1 => Just(By::Anonymous),
        9 => any_session().prop_map(By::Session),
        1 => (any_principal(), any_session()).prop_map(|(principal, session)| By::Claimed(principal, session)),
    ];
    let wait = prop_oneof![
        12 => Just(0_u64),
        4 => Just(1_000),
        2 => Just(6_000),
        2 => Just(3_600_000),
        1 => Just(20_000_000),
    ];
    let action = prop_oneof![
        12 => action(),
        1 => prop::collection::vec(action(), 0..4).prop_map(Action::Transaction),
    ];
    let account = prop_oneof![6 => Just(0), 3 => Just(1), 1 => 2..ACCOUNTS];
    (account, by, wait, action, weighted(0.15, (resource(), prop::bool::weighted(0.7))))
        .prop_map(|(account, by, wait_ms, action, expect)| Step { account, by, wait_ms, action, expect })
}

/// Commands that open, end and enable, for a few principals of one account.
pub(super) fn lives() -> impl Strategy<Value = Step> {
    let user = || (1..3_u8).prop_map(user);
    let service = || Just(service(0));
    let status = prop_oneof![Just(UserStatus::Active), Just(UserStatus::Disabled)];
    let everyone = prop_oneof![user().prop_map(Principal::User), service().prop_map(Principal::Service)];
    let action = prop_oneof![
        8 => session_action(),
        2 => (user(), status).prop_map(|(user, status)| Action::SetUserStatus { user, status }),
        1 => (user(), any_password()).prop_map(|(user, password)| Action::SetPassword { user, password, history: 2 }),
        1 => (service(), any::<bool>())
            .prop_map(|(service, active)| Action::SetServiceStatus { service, active }),
        1 => service().prop_map(|service| Action::DeleteServiceAccount { service }),
        2 => (service(), any_name(), new_key()).prop_map(|(id, name, key)| {
            Action::CreateServiceAccount(NewServiceAccount { id, name, roles: Vec::new(), key, client: None })
        }),
        1 => (service(), new_key()).prop_map(|(service, key)| Action::AddApiKey { service, key }),
        1 => (service(), (0..4_u8).prop_map(api_key))
            .prop_map(|(service, key)| Action::RevokeApiKey { service, key }),
        1 => (everyone, weighted(0.6, any_session()))
            .prop_map(|(principal, except)| Action::EndSessions { principal, except }),
    ];
    let wait = prop_oneof![20 => Just(0_u64), 4 => Just(2_000), 2 => Just(6_000), 1 => Just(3_600_000)];
    (wait, action).prop_map(|(wait_ms, action)| Step {
        account: 0,
        by: By::System,
        wait_ms,
        action,
        expect: None,
    })
}

fn resource() -> impl Strategy<Value = Resource> {
    prop_oneof![
        1 => Just(Resource::Account),
        2 => any_user().prop_map(Resource::User),
        2 => any_user().prop_map(Resource::Password),
        1 => any_service().prop_map(Resource::ServiceAccount),
        1 => any_role().prop_map(Resource::Role),
        1 => any_group().prop_map(Resource::Group),
    ]
}

/// An action of any kind except a transaction.
pub(super) fn action() -> impl Strategy<Value = Action> {
    prop_oneof![
        9 => user_action(),
        6 => service_action(),
        9 => role_action(),
        18 => session_action(),
        3 => rare_action(),
        5 => group_action(),
        5 => factor_action(),
        12 => super::mails::action(),
        4 => super::console::action(),
    ]
}

fn rare_action() -> impl Strategy<Value = Action> {
    prop_oneof![
        any_token().prop_map(|hash| {
            let sealed = Sealed::new(hash.as_bytes().to_vec());
            Action::InstallSecrets(ClusterSecrets { mint_key: sealed })
        }),
        (any_token(), any_token()).prop_map(|(was, now)| {
            let [was, now] = [was, now].map(|hash| Sealed::new(hash.as_bytes().to_vec()));
            Action::Reseal(Resealed { secret: SealedSecret::MintKey, was, now })
        }),
        (signing_key(), any_token()).prop_map(|(key, now)| {
            let now = Sealed::new(now.as_bytes().to_vec());
            Action::Reseal(Resealed { secret: SealedSecret::SigningKey(key.id), was: key.private, now })
        }),
        (new_user(), signing_key()).prop_map(|(root, key)| Action::CreateAccount(NewAccount { root, key })),
        (signing_key(), lifetime())
            .prop_map(|(key, retire_after)| Action::RotateSigningKey { key, retire_after }),
        (any::<bool>(), 0..3_u32).prop_map(|(strict, failures)| {
            let lockout = Lockout { failures, lock_for: Lifetime(900_000) };
            let (lockout, strict_users) = (Some(lockout), Some(strict));
            Action::ChangeSettings(SettingsChanges { lockout, strict_users, ..SettingsChanges::default() })
        }),
        any_user().prop_map(|user| Action::Unlock { user }),
        weighted(0.5, any_role()).prop_map(|role| {
            let demand = |role| SignInSetting::Demand { roles: vec![role], grace: Lifetime(0) };
            Action::ChangeSignIn(vec![role.map_or(SignInSetting::DemandNothing, demand)])
        }),
        (any_service(), (0..4_u8).prop_map(api_key)).prop_map(|(service, key)| {
            let key = [service.uuid().as_bytes().as_slice(), key.uuid().as_bytes()].concat();
            Action::ClearUp(Leftovers { api_keys: vec![key], ..Leftovers::default() })
        }),
    ]
}

pub(super) fn user_action() -> impl Strategy<Value = Action> {
    let status = prop_oneof![
        3 => Just(UserStatus::Active),
        3 => Just(UserStatus::Disabled),
        1 => Just(UserStatus::Deleted),
    ];
    prop_oneof![
        4 => new_user().prop_map(Action::CreateUser),
        4 => (any_user(), weighted(0.4, any_name()), weighted(0.4, any_email()), weighted(0.3, label()))
            .prop_map(|(user, name, email, first_name)| {
                let changes = UserChanges { name, email, first_name, last_name: None };
                Action::UpdateUser { user, changes }
            }),
        1 => (any_user(), prop_oneof![Just(Login::Name), Just(Login::Email)])
            .prop_map(|(user, login)| Action::RemoveLogin { user, login }),
        2 => (any_user(), status).prop_map(|(user, status)| Action::SetUserStatus { user, status }),
        2 => (any_user(), any_password()).prop_map(|(user, password)| Action::SetPassword { user, password, history: 2 }),
        1 => (any_user(), any_password())
            .prop_map(|(user, password)| Action::RehashPassword { user, password }),
        1 => any_user().prop_map(|user| Action::DeleteUser { user }),
        4 => any_user().prop_map(|user| {
            Action::RefuseSignIn(RefusedSignIn::new(Some(user), "login", Why::WrongPassword))
        }),
    ]
}

pub(super) fn service_action() -> impl Strategy<Value = Action> {
    prop_oneof![
        3 => (any_service(), any_name(), roles(), new_key()).prop_map(|(id, name, roles, key)| {
            Action::CreateServiceAccount(NewServiceAccount { id, name, roles, key, client: None })
        }),
        2 => any_service().prop_map(|service| Action::DeleteServiceAccount { service }),
        1 => (any_service(), any::<bool>())
            .prop_map(|(service, active)| Action::SetServiceStatus { service, active }),
        2 => (any_service(), new_key()).prop_map(|(service, key)| Action::AddApiKey { service, key }),
        1 => (any_service(), (0..4_u8).prop_map(api_key))
            .prop_map(|(service, key)| Action::RevokeApiKey { service, key }),
    ]
}

pub(super) fn role_action() -> impl Strategy<Value = Action> {
    prop_oneof![
        3 => (any_role(), weighted(0.3, label()), permissions()).prop_map(|(name, description, permissions)| {
            Action::CreateRole(NewRole { name, description, permissions })
        }),
        3 => (any_role(), weighted(0.3, label()), permissions(), permissions()).prop_map(
            |(role, description, add, remove)| {
                Action::UpdateRole { role, changes: RoleChanges { description, add, remove } }
            }
        ),
        1 => any_role().prop_map(|role| Action::DeleteRole { role }),
        4 => (any_principal(), any_role())
            .prop_map(|(principal, role)| Action::AssignRole { principal, role }),
        2 => (any_principal(), any_role())
            .prop_map(|(principal, role)| Action::UnassignRole { principal, role }),
        2 => (any_principal(), roles())
            .prop_map(|(principal, roles)| Action::SetRoles { principal, roles }),
    ]
}

/// Boxed, because the stack of a test is small.
fn group_action() -> BoxedStrategy<Action> {
    let command = prop_oneof![
        4 => (any_group(), any_group_name(), weighted(0.3, label())).prop_map(|(id, name, description)| {
            GroupCommand::Create(NewGroup { id, name, description })
        }),
        2 => (any_group(), weighted(0.6, any_group_name()), weighted(0.4, label())).prop_map(
            |(group, name, description)| {
                GroupCommand::Update { group, changes: GroupChanges { name, description } }
            }
        ),
        4 => any_group().prop_map(|group| GroupCommand::Delete { group }),
        6 => (any_group(), any_principal())
            .prop_map(|(group, member)| GroupCommand::AddMember { group, member }),
        16 => (any_group(), any_principal())
            .prop_map(|(group, member)| GroupCommand::RemoveMember { group, member }),
        5 => (any_group(), prop::collection::vec(any_principal(), 0..3))
            .prop_map(|(group, members)| GroupCommand::SetMembers { group, members }),
    ];
    command.prop_map(Action::Group).boxed()
}

/// In most cases, the user who has a factor from the beginning.
fn careful_user() -> impl Strategy<Value = UserId> {
    prop_oneof![3 => Just(user(3)), 1 => any_user()]
}

/// Boxed, because the stack of a test is small.
pub(super) fn factor_action() -> BoxedStrategy<Action> {
    let owned = || (careful_user(), any_factor());
    let command = prop_oneof![
        4 => (owned(), label()).prop_map(|((user, factor), label)| {
            FactorCommand::AddTotp { user, factor, label, secret: TotpSecret::new([7; 20]) }
        }),
        4 => (owned(), 1..9_u64)
            .prop_map(|((user, factor), step)| FactorCommand::ConfirmTotp { user, factor, step }),
        3 => owned().prop_map(|(user, factor)| FactorCommand::NewRecoveryCodes { user, factor }),
        1 => (owned(), label())
            .prop_map(|((user, factor), label)| FactorCommand::Rename { user, factor, label }),
        1 => owned().prop_map(|(user, factor)| FactorCommand::Remove { user, factor }),
        1 => careful_user().prop_map(|user| FactorCommand::Reset { user }),
        6 => careful_user()
            .prop_map(|user| FactorCommand::Refuse { user, proven_at: Timestamp(u64::MAX) }),
        2 => (owned(), label(), 0..3_u8, any::<bool>()).prop_map(
            |((user, factor), label, credential, is_security_key)| {
                let passkey = Passkey { is_security_key, ..passkey(credential) };
                FactorCommand::AddPasskey { user, factor, label, passkey }
            }
        ),
        2 => (careful_user(), any_device(), label(), any_token()).prop_map(
            |(user, device, label, secret)| FactorCommand::RememberDevice { user, device, label, secret }
        ),
        1 => (careful_user(), weighted(0.5, any_device()))
            .prop_map(|(user, device)| FactorCommand::RemoveDevices { user, device }),
    ];
    command.prop_map(Action::Factor).boxed()
}

pub(super) fn passkey(credential: u8) -> Passkey {
    Passkey {
        credential: vec![credential; 16],
        public_key: vec![credential; 77],
        host: Label::parse("id.example.com").unwrap(),
        counter: 0,
        is_syncable: true,
        is_backed_up: false,
        transports: Vec::new(),
        aaguid: [0; 16],
        is_security_key: false,
    }
}

fn used_passkey() -> impl Strategy<Value = UsedPasskey> {
    let said = (any_factor(), 0..9_u32, any::<bool>(), any::<bool>());
    said.prop_map(|(factor, counter, is_backed_up, is_verified)| UsedPasskey {
        factor,
        counter,
        is_backed_up,
        is_verified,
    })
}

/// A first factor. `proven_at` is the time since the password matched.
fn new_factor() -> impl Strategy<Value = NewFactor> {
    let kind = prop_oneof![
        2 => (1..9_u64).prop_map(|step| NewKind::Totp { secret: TotpSecret::new([7; 20]), step }),
        1 => (0..9_u8).prop_map(|credential| NewKind::Passkey(passkey(credential))),
    ];
    (any_user(), any_factor(), label(), kind).prop_map(|(user, factor, label, kind)| NewFactor {
        user,
        epoch: AS_IT_IS,
        proven_at: Timestamp(0),
        factor,
        label,
        kind,
        first: First::Password,
        mail: None,
    })
}

/// A second step. The time step of a code counts from the last one; `proven_at` is the time since the password
/// matched.
fn shown_factors() -> BoxedStrategy<Factors> {
    let second = prop_oneof![
        (any_factor(), 0..4_u64).prop_map(|(factor, step)| Second::Totp { factor, step }),
        (any_factor(), 0..11_u8).prop_map(|(factor, number)| Second::RecoveryCode { factor, number }),
        used_passkey().prop_map(Second::Passkey),
        any_device().prop_map(|device| Second::Device { device }),
    ];
    let ago = prop_oneof![4 => Just(0_u64), 1 => Just(700_000)];
    let shown = (careful_user(), ago, second).prop_map(|(user, ago, second)| Factors {
        user,
        epoch: AS_IT_IS,
        proven_at: Timestamp(ago),
        second,
        first: First::Password,
    });
    shown.boxed()
}

/// Boxed, because the stack of a test is small.
pub(super) fn session_action() -> BoxedStrategy<Action> {
    let proof = prop_oneof![
        6 => (0..4_u8).prop_map(|n| Proof::Password { user: user(n), revision: AS_IT_IS }),
        1 => any_user().prop_map(|user| Proof::Password { user, revision: AS_IT_IS }),
        1 => any_user().prop_map(|user| Proof::Password { user, revision: 7 }),
        1 => any_user().prop_map(|user| Proof::PasswordAndMore { user, revision: AS_IT_IS }),
        4 => any_token().prop_map(|hash| Proof::ApiKey { hash }),
        2 => shown_factors().prop_map(Proof::Factors),
        1 => new_factor().prop_map(|new| Proof::NewFactor(Box::new(new))),
        1 => (careful_user(), used_passkey()).prop_map(|(user, used)| Proof::Passkey { user, used }),
        1 => (any_user(), any_mail(), any::<bool>())
            .prop_map(|(user, link, wants_more)| Proof::MailCode { user, link, wants_more }),
    ];
    let refresh = prop_oneof![
        1 => Just(NewRefresh::None),
        1 => any_token().prop_map(NewRefresh::Fixed),
        3 => any_token().prop_map(NewRefresh::Rotating),
        3 => any_of_family().prop_map(NewRefresh::Family),
    ];
    let action = prop_oneof![
        6 => (any_session(), proof, refresh, lifetime()).prop_map(|(id, proof, refresh, lifetime)| {
            let grant = Grant::native(Lifetime(900_000));
            Action::OpenSession(NewSession { id, proof, refresh, lifetime, grant })
        }),
        6 => (any_token(), any_token())
            .prop_map(|(presented, next)| Action::RefreshSession(Rotation { presented, next })),
        6 => (any_of_family(), any_token())
            .prop_map(|(presented, next)| Action::ContinueSession(Succession { presented, next })),
        1 => any_session().prop_map(|session| Action::EndSession { session }),
        1 => (any_principal(), weighted(0.6, any_session()))
            .prop_map(|(principal, except)| Action::EndSessions { principal, except }),
    ];
    action.boxed()
}

pub(super) fn new_user() -> impl Strategy<Value = NewUser> {
    (any_user(), weighted(0.8, any_name()), weighted(0.6, any_email()), any_password(), roles()).prop_map(
        |(id, name, email, password, roles)| NewUser {
            id,
            name,
            email,
            first_name: None,
            last_name: None,
            password,
            roles,
        },
    )
}

fn new_key() -> impl Strategy<Value = NewApiKey> {
    (0..4_u8, any_token(), lifetime()).prop_map(|(id, hash, lifetime)| NewApiKey {
        id: api_key(id),
        hash,
        label: None,
        lifetime,
    })
}

fn signing_key() -> impl Strategy<Value = NewSigningKey> {
    (0..4_u8).prop_map(|n| NewSigningKey {
        id: format!("key-{n}"),
        algorithm: KeyAlgorithm::EdDsa,
        public: vec![n; 32],
        private: Sealed::new(service(n).uuid().as_bytes().to_vec()),
    })
}

fn lifetime() -> impl Strategy<Value = Lifetime> {
    prop_oneof![
        1 => Just(Lifetime(0)),
        1 => Just(Lifetime(5_000)),
        3 => Just(Lifetime(3_600_000)),
        6 => Just(Lifetime(90_000_000)),
        1 => Just(Lifetime(u64::MAX)),
    ]
}

fn roles() -> impl Strategy<Value = Vec<RoleName>> {
    prop::collection::vec(any_role(), 0..3)
}

fn permissions() -> impl Strategy<Value = BTreeSet<Permission>> {
    prop::collection::btree_set(any_permission(), 0..4)
}

fn label() -> impl Strategy<Value = Label> {
    (0..3_usize).prop_map(|n| Label::parse(["", "one", "two"][n]).unwrap())
}
