//! Tests the rights of callers where scripts have no verbs.

use super::binding_verbs;
use super::runner::Runner;
use super::words::{Words, session_id};
use crate::access_policy::{
    AccessPolicy, AccessPolicyCommand, Applications, PolicyName, PolicyState, SHORTEST_MAX_AGE,
};
use crate::access_request::settings::MAX_ACTIVATION;
use crate::access_request::{AccessRequestCommand, Eligible, RequestRef, RequestSettings};
use crate::authority::{self, Caller, Me, permission};
use crate::credential::Basis;
use crate::openid::OpenIdCommand;
use crate::openid::access::AccessChanges;
use crate::openid::claimed::ClaimedGrants;
use crate::openid::client::{ClientId, ClientSetting};
use crate::openid::options::ClientOption;
use crate::openid::session::ClientSession;
use crate::tests::growth::count_rows;
use crate::{AccessRequestId, Action, Actor, Command, Context, Origin, Rejection, Timestamp, level, session};

/// Returns the number of rows that the command has touched.
fn execute(runner: &mut Runner, by: Actor, action: Action) -> usize {
    let command =
        Command { account: runner.account, by, origin: Origin::default(), expect: Vec::new(), action };
    runner.rows.revision += 1;
    let revision = runner.rows.revision;

    let (result, count) = count_rows(&mut runner.rows, runner.at, revision, &command);
    result.unwrap();
    count
}

fn find_caller(runner: &mut Runner, user: &str, session: &str) -> Caller {
    let by = Actor::SignedIn { principal: runner.labels.principal(user), session: session_id(session) };
    authority::caller(&runner.rows, runner.account, &by, None, runner.at).unwrap()
}

fn parse_action(runner: &mut Runner, line: &str) -> Action {
    let words = Words::new(line);
    let binding = binding_verbs::action(&words, &mut runner.labels);
    binding.or_else(|| words.action(&mut runner.labels, 0)).unwrap()
}

#[test]
fn self_service_is_no_administration() {
    let mut runner = Runner::start("[root r1] create-user ann -> Done");
    let root = find_caller(&mut runner, "root", "r1");

    for (line, expected) in [("set-password root new", false), ("set-password ann new", true)] {
        let action = parse_action(&mut runner, line);
        assert_eq!(
            authority::needs_administration(&runner.rows, runner.account, &root, &action),
            expected,
            "{line}"
        );
    }
}

#[test]
fn withheld_rights_stay_withheld_within_the_command() {
    let mut runner = Runner::start("");
    let caller = Caller::SignedIn {
        principal: runner.labels.principal("root"),
        session: session_id("r1"),
        is_root: true,
        withheld: Some(Rejection::DeniedByPolicy(PolicyName::parse("office-only").unwrap())),
    };

    runner.call("root", |context| {
        let context = Context { rows: &mut *context.rows, caller: &caller, ..*context };
        let me = Me::of_caller(&context).unwrap().unwrap();
        assert_eq!(me.holds(permission::WRITE_USERS), Ok(false));
    });
}

#[test]
fn an_application_requests_access_only_with_all_rights_of_that_user() {
    for (limit, user, is_allowed) in [("*", "ann", true), ("iam:users:*", "ann", false), ("*", "root", false)]
    {
        let mut runner = Runner::start(&format!(
            "[root r1] create-user ann -> Done
            open a1 ann -> SessionOpened
            limit a1 {limit}"
        ));
        let caller = find_caller(&mut runner, "ann", "a1");
        let request = RequestRef {
            id: AccessRequestId::new(uuid::Uuid::nil()),
            user: runner.labels.user(user),
            group: runner.labels.group("wiki"),
        };
        let create =
            AccessRequestCommand::Create { request, reason: "Incident".to_owned(), duration: MAX_ACTIVATION };

        let decision = authority::may(&runner.rows, runner.account, &caller, &Action::AccessRequest(create));

        assert_eq!(decision.is_ok(), is_allowed, "{limit} for {user}: {decision:?}");
    }
}

#[test]
fn access_to_an_application_protects_a_user_from_its_level_on() {
    let mut runner = Runner::start(
        "[root r1] create-role desk has=iam:users:* -> Done
        [root r1] create-user hal roles=desk -> Done
        [root r1] create-user ann -> Done
        [root r1] create-job wiki -> Done
        [root r1] strict-delegation on -> Changed
        open h1 hal -> SessionOpened",
    );
    let users = Some(vec![runner.labels.user("ann")]);
    let access = AccessChanges { everyone: Some(false), users, ..AccessChanges::default() };
    let update = OpenIdCommand::UpdateClient {
        client: ClientId::parse("wiki").unwrap(),
        settings: vec![ClientSetting::Option(ClientOption::Access(Some(access)))],
    };
    execute(&mut runner, Actor::System, Action::OpenId(update));
    let hal = find_caller(&mut runner, "hal", "h1");
    let take_over = parse_action(&mut runner, "set-password ann mine");

    for (level, is_allowed) in [(level::GUARDS - 1, true), (level::GUARDS, false)] {
        runner.play(&format!("level {level}"));
        assert_eq!(authority::may(&runner.rows, runner.account, &hal, &take_over).is_ok(), is_allowed);
    }
}

#[test]
fn a_new_maximum_age_ends_an_older_session_of_an_application() {
    let mut runner = Runner::start(
        "[root r1] create-job wiki -> Done
        [root r1] create-user ann -> Done
        open a1 ann -> SessionOpened",
    );
    let session = session::live(&runner.rows, runner.account, session_id("a1"), runner.at).unwrap().session;
    let own = ClientSession {
        client: ClientId::parse("wiki").unwrap(),
        parent: None,
        scopes: Vec::new(),
        resources: Vec::new(),
        authenticated_at: runner.at,
        void_until: Timestamp(0),
        key: None,
        is_delegated: false,
        claimed: ClaimedGrants::default(),
    };
    let policy = AccessPolicy {
        name: PolicyName::parse("fresh").unwrap(),
        applications: Applications::All,
        administration: false,
        except_groups: [].into(),
        outside: None,
        require: None,
        max_age: Some(SHORTEST_MAX_AGE),
        state: PolicyState::Enforced,
    };

    execute(&mut runner, Actor::System, Action::AccessPolicy(AccessPolicyCommand::SetPolicy(policy)));

    let basis = Basis::of_client_session(&runner.rows, runner.account, &session, &own, [None; 2]).unwrap();
    assert_eq!(basis.holds(&runner.rows, runner.account, runner.at), Ok(true));
    runner.play("at +301s");
    assert_eq!(basis.holds(&runner.rows, runner.account, runner.at), Ok(false));
}

#[test]
fn changes_of_another_group_cost_a_transaction_no_second_walk() {
    let [grouped, interrupted] = [1, 4].map(|position| {
        let mut runner = Runner::start(
            "[root r1] create-role badge -> Done
            [root r1] create-role lead has=iam:groups:write,iam:roles:assign -> Done
            [root r1] create-user lena roles=lead -> Done
            repeat 2 [root r1] create-user u% -> Done
            [root r1] create-group team -> Done
            [root r1] create-group staff -> Done
            [root r1] create-group wiki -> Done
            [root r1] nest staff team -> Changed
            repeat 30 [root r1] create-group g% -> Done
            repeat 30 [root r1] nest g% staff -> Changed
            open l1 lena -> SessionOpened",
        );
        let eligible = Eligible::Groups([runner.labels.group("staff")].into());
        let settings =
            Some(RequestSettings { eligible, needs_approval: false, max_duration: MAX_ACTIVATION });
        let configure = AccessRequestCommand::Configure { group: runner.labels.group("wiki"), settings };
        execute(&mut runner, Actor::System, Action::AccessRequest(configure));

        let mut lines =
            vec!["add-to-group team u1", "create-group new", "nest g1 new", "bind group:new badge *"];
        lines.insert(position, "add-to-group team u2");
        let actions = lines.into_iter().map(|line| parse_action(&mut runner, line)).collect();
        let lena = find_caller(&mut runner, "lena", "l1").actor();
        execute(&mut runner, lena, Action::Transaction(actions))
    });
    assert!(interrupted < grouped + 15, "{grouped} and {interrupted} rows");
}
