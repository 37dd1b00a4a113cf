//! The rows that make the company large. With each user, everything else grows too that has no limit, apart from applications
//! and roles: also what a single user, group, service account or subject has.

use std::sync::LazyLock;

use uuid::Uuid;

use crate::apply::dispatch;
use crate::audit::{self, Trail};
use crate::authority::Caller;
use crate::binding::{BindingKey, Grantee, Target};
use crate::directory::{self, DirectoryCommand};
use crate::federation::identity::{self, AddedBy};
use crate::federation::{Provider, ProviderId, Via, provider};
use crate::group::{self, NewGroup};
use crate::import::report::{Line, Position, Reason, Tally};
use crate::import::{self, Import, Plan, Source, State};
use crate::ldap::app_password::{self, AppPassword};
use crate::mail::ItemId;
use crate::mail::invitation::Invitation;
use crate::mail::link::Purpose;
use crate::openid::OpenIdCommand;
use crate::openid::assurance::Assurance;
use crate::openid::claimed::ClaimedGrants;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::consent::Consent;
use crate::openid::session::{ClientSession, OFFLINE_ACCESS};
use crate::openid::{expiry, logout};
use crate::provisioning::{
    Entry, Progress, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, Record, Token, UserLink,
};
use crate::role::{self, NewRole};
use crate::rows::overlay::{Changes, Overlay};
use crate::rows::tables;
use crate::service::{self, NewApiKey};
use crate::session::{self, Grant, Method, NewRefresh, Opening, TokenProfile};
use crate::subject_key::NewSubjectKey;
use crate::tests::properties::guards::recording::{Stage, set_stage};
use crate::tests::properties::resources;
use crate::user::NewUser;
use crate::user::deletion::Deletion;
use crate::{
    Action, ApiKeyId, AppPasswordId, Context, Email, GroupId, ImportId, Label, Lifetime, Origin,
    PasswordHash, Principal, ProvisioningId, Read, RoleName, Sealed, SecretHash, ServiceId, SessionId,
    Timestamp, UserId, UserName, level, membership,
};

pub(super) struct World {
    pub(super) stage: Stage,
    pub(super) small: Changes,
    pub(super) large: Changes,
}

/// The numbers of users. Both fill two of the largest pages, and leave the same rest of every page.
pub(super) const SMALL: usize = 2_100;
pub(super) const LARGE: usize = 3_100;
pub(super) const PAGE: usize = 500;
/// Of all rows of the ballast.
pub(super) const REVISION: u64 = 1;

pub(super) static WORLD: LazyLock<World> = LazyLock::new(build);

/// Has a session for each user, and as many revoked keys. So has the subject [`ROTATING`].
pub(super) const ROBOT: ServiceId = ServiceId::new(Uuid::from_u128(0xb0));
pub(super) const ROTATING: &str = "rotating";
/// Has a record for each user.
pub(super) const FOLDER: &str = "folder/ballast";
/// An expired import with a line for each user.
pub(super) const IMPORT: ImportId = ImportId::new(Uuid::from_u128(0xb1));
/// Of the application `crm`, where the deactivation of each user is overdue.
const PROVISIONING: ProvisioningId = ProvisioningId::new(Uuid::from_u128(0xb2));
pub(super) const MONTH: Lifetime = Lifetime::from_secs(30 * 86_400);

/// The first byte of the IDs.
#[derive(Clone, Copy)]
pub(super) enum Kind {
    User = 0xb0,
    Team,
    Session,
    EmployeeSession,
    RobotSession,
    Browser,
    RobotKey,
    SubjectKey,
    New,
}

/// What all users of the ballast share.
struct Shared {
    employee: UserId,
    employee_via: Via,
    group: GroupId,
    groups: Vec<GroupId>,
    roles: Vec<RoleName>,
    providers: Vec<Provider>,
    directories: Vec<ServiceId>,
    inviter: Principal,
}

pub(super) fn id(kind: Kind, n: usize) -> Uuid {
    Uuid::from_u64_pair((kind as u64) << 56, n as u64)
}

pub(super) fn hash_of(id: Uuid) -> SecretHash {
    SecretHash::new(id.as_bytes().repeat(2).try_into().unwrap())
}

pub(super) fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}

pub(super) fn name(text: &str) -> UserName {
    UserName::parse(text).unwrap()
}

pub(super) fn client(id: &str) -> ClientId {
    ClientId::parse(id).unwrap()
}

/// It has no permissions, so the help desk may give it.
pub(super) fn everybody() -> RoleName {
    RoleName::parse("everybody").unwrap()
}

/// The key that owns the account.
pub(super) fn holder_key() -> SecretHash {
    SecretHash::new([0xb0; 32])
}

pub(super) fn find_provider(rows: &dyn Read, stage: &Stage, id: &str) -> Provider {
    provider::find(rows, stage.account, &ProviderId::parse(id).unwrap()).unwrap().unwrap().value
}

pub(super) fn new_user(id: Uuid, login: &str) -> NewUser {
    NewUser {
        id: UserId::new(id),
        name: Some(name(login)),
        email: Email::parse(&format!("{login}@ballast")).ok(),
        first_name: None,
        last_name: None,
        password: PasswordHash::new("first".to_owned()),
        roles: Vec::new(),
    }
}

pub(super) fn new_api_key(id: Uuid) -> NewApiKey {
    NewApiKey { id: ApiKeyId::new(id), hash: hash_of(id), label: None, lifetime: MONTH }
}

pub(super) fn new_subject_key(id: Uuid) -> NewSubjectKey {
    NewSubjectKey {
        id: ApiKeyId::new(id),
        hash: hash_of(id),
        prefix: label("key"),
        label: None,
        expires_at: None,
    }
}

pub(super) fn invitation_id(n: usize) -> ItemId {
    ItemId { revision: REVISION, number: u16::try_from(n).unwrap() }
}

/// Provisions the application `crm` at this URL.
pub(super) fn provision(id: ProvisioningId, url: &str) -> Action {
    let url = ProvisioningUrl::parse(url).unwrap();
    let token = Token { url: url.clone(), sealed: Sealed::new(vec![1]) };
    let changes =
        ProvisioningChanges { url: Some(url), token: Some(token), ..ProvisioningChanges::default() };
    Action::Provisioning(ProvisioningCommand::Set { client: client("crm"), id, changes })
}

pub(super) fn link_user(user: UserId) -> Action {
    let progress = Progress::Deactivating { since: Timestamp(0) };
    let link = UserLink { remote_id: Some(user.to_string()), progress, ..UserLink::new(user.to_string()) };
    let users = vec![Entry { id: user, revision: None, link: Some(link) }];
    let record = Record { client: client("crm"), id: PROVISIONING, users, groups: Vec::new(), status: None };
    Action::Provisioning(ProvisioningCommand::Record(record))
}

/// Writes rows without the checks and records of `apply`, which would take several times as long.
pub(super) fn write<T>(stage: &Stage, changes: &mut Changes, write: impl FnOnce(&mut Context<'_>) -> T) -> T {
    write(&mut Context {
        rows: &mut Overlay { base: &stage.rows, changes, revision: REVISION },
        level: level::LEVEL,
        account: stage.account,
        at: stage.at,
        revision: REVISION,
        caller: &Caller::System,
        origin: &Origin::default(),
        address: None,
    })
}

fn build() -> World {
    let stage = set_stage();
    let mut changes = Changes::default();
    let shared = write(&stage, &mut changes, |context| add_shared(context, &stage));

    let [small, large] = [0..SMALL, SMALL..LARGE].map(|numbers| {
        write(&stage, &mut changes, |context| numbers.for_each(|n| shared.add_user(context, n)));

        // The histories change the rows of the company, which the ballast must not cover.
        let mut added = Changes::default();
        for (key, value) in
            changes.below(&[]).filter(|(key, value)| value.is_some() && stage.rows.get(key).is_none())
        {
            added.keep_first(key, || value.map(<[u8]>::to_vec));
        }
        added
    });
    World { stage, small, large }
}

fn add_shared(context: &mut Context<'_>, stage: &Stage) -> Shared {
    let account = context.account;
    let role = NewRole { name: everybody(), description: None, permissions: [].into() };
    role::create(context, &role).unwrap();
    service::create_without_key(context, ROBOT, &name("ballast"), &[], None).unwrap();
    tables::HOLDER_KEY.put(context.rows, holder_key().as_bytes(), &account).unwrap();
    add_import(context, stage);
    add_provisioning(context);

    // Identities are in the order of a hash. This one is on the last page at both sizes.
    let sso = find_provider(context.rows, stage, "sso");
    let is_last =
        |subject: &String| identity::id_of(sso.uid, subject).uuid().as_bytes().starts_with(&[0xff, 0xff]);
    let subject = (0..u32::MAX).map(|n| n.to_string()).find(is_last).unwrap();
    identity::add(context, stage.employee, &sso, &subject, AddedBy::Source).unwrap();

    let rows = &*context.rows;
    let ldap = find_provider(rows, stage, "ad");
    Shared {
        employee: stage.employee,
        employee_via: Via { provider: sso.uid, identity: identity::id_of(sso.uid, &subject), epoch: 0 },
        group: stage.group,
        groups: group::list(rows, account, None, 100).unwrap().iter().map(|row| row.value.id).collect(),
        roles: role::list(rows, account, None, 100).unwrap().into_iter().map(|row| row.value.name).collect(),
        directories: vec![
            directory::list(rows, account).unwrap()[0].value.id,
            directory::ldap::directory_id(ldap.uid),
        ],
        providers: vec![sso, ldap],
        inviter: Principal::User(stage.root),
    }
}

fn add_provisioning(context: &mut Context<'_>) {
    let settings = vec![ClientSetting::Name(label("CRM"))];
    let new = NewClient { id: client("crm"), client_type: ClientType::Confidential, settings, secret: None };
    dispatch(context, &Action::OpenId(OpenIdCommand::CreateClient(new))).unwrap();
    dispatch(context, &provision(PROVISIONING, "https://crm.example/scim")).unwrap();
}

fn add_import(context: &mut Context<'_>, stage: &Stage) {
    let plan = Plan {
        source: Source { format: label("csv"), name: None },
        is_dry_run: true,
        mode: import::Mode::default(),
        files: Vec::new(),
        total: 0,
        hashes: Vec::new(),
        notes: Vec::new(),
        expected: Lifetime(0),
    };
    let expired = Import {
        id: IMPORT,
        plan,
        by: Principal::User(stage.root),
        state: State::Finished,
        steps: 1,
        tally: Tally::default(),
        started_at: Timestamp(0),
        updated_at: Timestamp(0),
    };
    tables::IMPORT.put(context.rows, context.account, IMPORT.uuid().as_bytes(), &expired).unwrap();
}

impl Shared {
    fn add_user(&self, context: &mut Context<'_>, n: usize) {
        let new = new_user(id(Kind::User, n), &format!("ballast-{n}"));
        let user = new.id;
        dispatch(context, &Action::CreateUser(new)).unwrap();
        self.add_grants(context, user, n);
        dispatch(context, &resources::set(&format!("record/{n}"), &[FOLDER])).unwrap();

        let manage = DirectoryCommand::SetUserManager { user, directory: Some(self.directories[n % 2]) };
        dispatch(context, &Action::Directory(manage)).unwrap();
        let subject = format!("subject-{n}");
        for provider in &self.providers {
            identity::add(context, user, provider, &subject, AddedBy::Source).unwrap();
        }

        let via = Via { identity: identity::id_of(self.providers[0].uid, &subject), ..self.employee_via };
        add_sign_in(context, user, via, Kind::Session, n);
        add_sign_in(context, self.employee, self.employee_via, Kind::EmployeeSession, n);
        open_session(context, Principal::Service(ROBOT), Method::ClientSecret, id(Kind::RobotSession, n));

        add_credentials(context, user, n);
        dispatch(context, &link_user(user)).unwrap();
        self.add_leftovers(context, user, n);
    }

    fn add_grants(&self, context: &mut Context<'_>, user: UserId, n: usize) {
        let member = Principal::User(user);
        let team = NewGroup {
            id: GroupId::new(id(Kind::Team, n)),
            name: label(&format!("team-{n}")),
            description: None,
        };
        group::create(context, &team).unwrap();
        for group in self.groups.iter().chain([&team.id]) {
            group::add_member(context, *group, &member).unwrap();
        }
        for role in &self.roles {
            membership::add(context, &member, role).unwrap();
        }

        let record = Target::parse(&format!("record/{n}")).unwrap();
        for (grantee, on) in [
            (Grantee::Group(team.id), Target::all()),
            (Grantee::Group(team.id), Target::parse("record/0").unwrap()),
            (Grantee::Group(self.group), record.clone()),
            (Grantee::Principal(Principal::User(self.employee)), record),
        ] {
            dispatch(context, &BindingKey { grantee, on, role: everybody() }.create(None).unwrap()).unwrap();
        }
        dispatch(context, &Action::AddMember { user: name(&format!("subject-{n}")), role: everybody() })
            .unwrap();
    }

    fn add_leftovers(&self, context: &mut Context<'_>, user: UserId, n: usize) {
        let account = context.account;
        let deletion = Deletion { due: Timestamp(u64::MAX), by: Some(Principal::User(user)) };
        tables::DELETION.put(context.rows, account, user.uuid().as_bytes(), &deletion).unwrap();

        let created_at = Timestamp(context.at.0 - Lifetime::from_secs(2 * 86_400).0);
        let invitation = Invitation {
            id: invitation_id(n),
            email: Email::parse(&format!("invited-{n}@ballast")).unwrap(),
            roles: vec![everybody()],
            by: Some(self.inviter),
            language: None,
            created_at,
            expires_at: created_at.plus(Purpose::Invitation.lifetime()),
        };
        tables::INVITATION.put(context.rows, account, &invitation.id.to_bytes(), &invitation).unwrap();

        let line = Line { position: Position::default(), login: String::new(), reason: Reason::NameTaken };
        let key = [*IMPORT.uuid().as_bytes(), *user.uuid().as_bytes()].concat();
        tables::IMPORT_LINE.put(context.rows, account, &key, &line).unwrap();

        // Beyond the records that the histories write.
        let record = audit::list(context.rows, account, Trail::Acts, 0, 1).unwrap().remove(0);
        let key = [Trail::Acts.key().as_slice(), &((1_u64 << 32) + n as u64).to_be_bytes()].concat();
        tables::AUDIT.put(context.rows, account, &key, &record).unwrap();
    }
}

/// An offline session at the application `portal`, whose browser's session is gone.
fn add_sign_in(context: &mut Context<'_>, user: UserId, via: Via, kind: Kind, n: usize) {
    let browser = id(Kind::Browser, n);
    let own = ClientSession {
        client: client("portal"),
        parent: Some(SessionId::new(browser)),
        scopes: vec![label(OFFLINE_ACCESS)],
        resources: Vec::new(),
        authenticated_at: context.at,
        void_until: Timestamp(0),
        key: None,
        is_delegated: false,
        claimed: ClaimedGrants::default(),
    };
    tables::CLIENT_SESSION.put(context.rows, context.account, id(kind, n).as_bytes(), &own).unwrap();
    open_session(context, Principal::User(user), Method::Provider(via), id(kind, n));

    let target = logout::Target {
        revision: REVISION,
        expires_at: context.at.plus(MONTH),
        offline_until: Timestamp(0),
        is_signed_out: false,
        terms: None,
    };
    let key = [user.uuid().as_bytes().as_slice(), browser.as_bytes(), b"portal"].concat();
    expiry::put(context, &tables::LOGOUT_TARGET, &key, &target).unwrap();
}

pub(super) fn open_session(context: &mut Context<'_>, principal: Principal, method: Method, id: Uuid) {
    let profile = if method.via().is_some() { TokenProfile::OpenId } else { TokenProfile::Native };
    let opening = Opening {
        id: SessionId::new(id),
        principal,
        method,
        epoch: principal.standing(context.rows, context.account).unwrap().epoch,
        expires_at: context.at.plus(MONTH),
        grant: Grant { profile, ..Grant::native(MONTH) },
    };
    session::open_as(context, opening, &NewRefresh::Fixed(hash_of(id))).unwrap();
}

fn add_credentials(context: &mut Context<'_>, user: UserId, n: usize) {
    let password = AppPassword {
        id: AppPasswordId::new(*user.uuid()),
        client: client("mail"),
        label: label("Phone"),
        hash: hash_of(*user.uuid()),
        assurance: Assurance::Password,
        created_at: context.at,
        via: None,
        is_by_provider_mfa: None,
    };
    app_password::save(context, user, &password).unwrap();

    let consent = Consent {
        client_name: label("Portal"),
        scopes: Vec::new(),
        resources: Vec::new(),
        given_at: context.at,
        together: Vec::new(),
    };
    let key = [user.uuid().as_bytes().as_slice(), b"portal"].concat();
    tables::CONSENT.put(context.rows, context.account, &key, &consent).unwrap();

    let of_robot = new_api_key(id(Kind::RobotKey, n));
    let of_subject = new_subject_key(id(Kind::SubjectKey, n));
    for action in [
        Action::AddApiKey { service: ROBOT, key: of_robot.clone() },
        Action::RevokeApiKey { service: ROBOT, key: of_robot.id },
        Action::AddSubjectKey { user: name(ROTATING), key: of_subject.clone() },
        Action::RevokeSubjectKey { user: name(ROTATING), key: of_subject.id },
    ] {
        dispatch(context, &action).unwrap();
    }
}
