use super::*;
use crate::testing::MemoryRows;
use crate::{Action, Actor, Command, Origin};

const HOUR: Lifetime = Lifetime::from_secs(3600);

#[derive(Default)]
struct World {
    rows: MemoryRows,
    at: u64,
}

impl World {
    fn execute(&mut self, order: NodeCommand) -> Result<Reply, Rejection> {
        self.by(Actor::System, AccountId::CLUSTER, order)
    }

    fn by(&mut self, by: Actor, account: AccountId, order: NodeCommand) -> Result<Reply, Rejection> {
        let action = Action::Node(order);
        let command = Command { account, by, origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply(Timestamp(self.at), &command)
    }

    fn token(&mut self, n: u8, replaces: Option<u64>) -> Result<Reply, Rejection> {
        self.execute(NodeCommand::CreateToken {
            token: id(n),
            secret: secret(n),
            good_for: HOUR,
            role: MemberRole::Voter,
            replaces: replaces.map(NodeNumber),
        })
    }

    fn admit(&mut self, token: u8, secret_of: u8, key: u8) -> Result<u64, Rejection> {
        let by = Admission::Token { token: id(token), secret: secret(secret_of) };
        self.execute(NodeCommand::Admit { by, key: [key; 32] })?;
        Ok(find_by_key(&self.rows, &[key; 32])?.unwrap().0.0)
    }
}

fn id(n: u8) -> JoinTokenId {
    JoinTokenId(Uuid::from_bytes([n; 16]))
}

fn secret(n: u8) -> SecretHash {
    SecretHash::new([n; 32])
}

/// A cluster whose first node is node 1.
fn founded() -> World {
    let mut world = World::default();
    world.execute(NodeCommand::Register { node: NodeNumber(1), role: MemberRole::Voter }).unwrap();
    world
}

#[test]
fn a_token_lets_one_node_in_and_that_one_again() {
    let mut world = founded();
    world.token(1, None).unwrap();
    let unknown = Err(Rejection::JoinToken(TokenFault::Unknown));
    assert_eq!(world.admit(1, 2, 10), unknown, "not its secret");
    assert_eq!(world.admit(2, 1, 10), unknown, "no such token");
    assert_eq!(world.admit(1, 1, 10), Ok(2));
    assert_eq!(world.admit(1, 1, 11), Err(Rejection::JoinToken(TokenFault::Used)));
    world.at += HOUR.0 + 1;
    assert_eq!(world.admit(1, 1, 10), Ok(2), "it got in, and asks once more for its answer");
    world.token(3, None).unwrap();
    assert_eq!(world.admit(3, 3, 11), Ok(3));
    assert_eq!(world.admit(1, 1, 10), Ok(2), "a new token takes only the place of those that nobody used");
}

#[test]
fn a_token_ends() {
    let mut world = founded();
    world.token(1, None).unwrap();
    world.at += HOUR.0;
    assert_eq!(world.admit(1, 1, 10), Err(Rejection::JoinToken(TokenFault::Expired)));
    world.token(2, None).unwrap();
    world.execute(NodeCommand::RevokeToken { token: id(2) }).unwrap();
    assert_eq!(world.admit(2, 2, 10), Err(Rejection::JoinToken(TokenFault::Unknown)));
    let again = world.execute(NodeCommand::RevokeToken { token: id(2) });
    assert_eq!(again, Err(Rejection::NotFound(Noun::JoinToken)));
    let lasting = |good_for: Lifetime| NodeCommand::CreateToken {
        token: id(9),
        secret: secret(9),
        good_for,
        role: MemberRole::Voter,
        replaces: None,
    };
    for refused in [Lifetime(0), Lifetime::from_secs(7 * 86_400 + 1)] {
        assert!(matches!(world.execute(lasting(refused)), Err(Rejection::Invalid { .. })));
    }
    world.execute(lasting(Lifetime::from_secs(7 * 86_400))).unwrap();
}

#[test]
fn whoever_comes_with_a_bad_token_is_told_what_is_wrong_with_it() {
    for (fault, said) in [
        (TokenFault::Unknown, "not known"),
        (TokenFault::Used, "used by another node"),
        (TokenFault::Expired, "expired"),
    ] {
        let text = Rejection::JoinToken(fault).to_string();
        assert!(text.contains(said), "{text}");
    }
}

#[test]
fn the_first_authority_stays() {
    let mut world = founded();
    assert_eq!(authority(&world.rows), Ok(None));
    let new = |pem: &str| NodeAuthority { certificate: pem.to_owned(), key: Sealed::new(vec![1]) };
    assert_eq!(world.execute(NodeCommand::InstallAuthority(new("one"))), Ok(Reply::Changed(true)));
    assert_eq!(world.execute(NodeCommand::InstallAuthority(new("other"))), Ok(Reply::Changed(false)));
    assert_eq!(authority(&world.rows).unwrap().unwrap().value, new("one"));
}

#[test]
fn a_cluster_made_anew_knows_no_node_token_or_authority_of_the_old() {
    let empty = World::default();
    let mut world = founded();
    world.token(1, None).unwrap();
    let new = NodeAuthority { certificate: "pem".to_owned(), key: Sealed::new(vec![1]) };
    world.execute(NodeCommand::InstallAuthority(new)).unwrap();
    forget_all(&mut world.rows).unwrap();
    assert!(list(&world.rows).unwrap().is_empty() && tokens(&world.rows).unwrap().is_empty());
    assert_eq!(authority(&world.rows), authority(&empty.rows));
}

/// Programs read the audit trail, so these names must not change.
#[test]
fn each_order_has_its_name_in_the_trail() {
    let node = NodeNumber(7);
    let by = Admission::Token { token: id(0), secret: secret(0) };
    let token = "join-token/00000000-0000-0000-0000-000000000000";
    let new = NodeAuthority { certificate: "pem".to_owned(), key: Sealed::new(vec![1]) };
    let create = NodeCommand::CreateToken {
        token: id(0),
        secret: secret(0),
        good_for: HOUR,
        role: MemberRole::Voter,
        replaces: None,
    };
    let issue = NodeCommand::IssueCertificate { node, serial: "0a".to_owned(), good_for: HOUR };
    for (order, name, target) in [
        (NodeCommand::InstallAuthority(new), "cluster.install-authority", ""),
        (create, "join-token.create", token),
        (NodeCommand::RevokeToken { token: id(0) }, "join-token.revoke", token),
        (NodeCommand::Admit { by, key: [1; 32] }, "node.admit", token),
        (
            NodeCommand::Admit { by: Admission::Authority { role: MemberRole::Voter }, key: [1; 32] },
            "node.admit",
            "authority",
        ),
        (NodeCommand::Register { node, role: MemberRole::Voter }, "node.register", "node/7"),
        (NodeCommand::SetRole { node, role: MemberRole::Voter }, "node.promote", "node/7"),
        (NodeCommand::SetRole { node, role: MemberRole::Learner }, "node.demote", "node/7"),
        (NodeCommand::Remove { node }, "node.remove", "node/7"),
        (issue, "certificate.issue", "node/7 certificate/0a"),
        (NodeCommand::RevokeCertificates { node, except: None }, "certificate.revoke", "node/7"),
    ] {
        assert_eq!(order.audit(&Reply::Done), (name, target.to_owned()));
    }
}

#[test]
fn a_node_has_a_number_that_can_be_one() {
    let mut world = World::default();
    for (number, is_good) in [(0, false), (1, true), (u64::MAX - 1, true), (u64::MAX, false)] {
        let order = NodeCommand::Register { node: NodeNumber(number), role: MemberRole::Voter };
        assert_eq!(world.execute(order).is_ok(), is_good, "{number}");
    }
}

#[test]
fn tokens_do_not_pile_up() {
    let mut world = founded();
    for n in 0..100 {
        world.token(n, None).unwrap();
    }
    assert!(matches!(world.token(100, None), Err(Rejection::LimitReached { limit: 100, .. })));
    world.at += HOUR.0;
    world.token(100, None).unwrap();
    assert_eq!(tokens(&world.rows).unwrap().len(), 1);
}

#[test]
fn an_id_is_never_given_again() {
    let mut world = founded();
    for n in 1..=3 {
        world.token(n, None).unwrap();
        assert_eq!(world.admit(n, n, n), Ok(u64::from(n) + 1));
        assert_eq!(
            world.execute(NodeCommand::Remove { node: NodeNumber(u64::from(n) + 1) }),
            Ok(Reply::Changed(true))
        );
    }
    assert_eq!(world.admit(3, 3, 3), Err(Rejection::NodeRemoved), "nor by the node that had it");
    let again = world.execute(NodeCommand::Remove { node: NodeNumber(4) });
    assert_eq!(again, Ok(Reply::Changed(false)));
    let by = Admission::Authority { role: MemberRole::Voter };
    world.execute(NodeCommand::Admit { by, key: [9; 32] }).unwrap();
    assert_eq!(find_by_key(&world.rows, &[9; 32]).unwrap().unwrap().0, NodeNumber(5));
}

#[test]
fn somebody_is_left_to_vote() {
    let mut world = founded();
    let one = NodeNumber(1);
    let refused = |outcome: Result<Reply, Rejection>| matches!(outcome, Err(Rejection::Misplaced(_)));
    assert!(refused(world.execute(NodeCommand::Remove { node: one })));
    assert!(refused(world.execute(NodeCommand::SetRole { node: one, role: MemberRole::Learner })));
    world.token(1, None).unwrap();
    world.admit(1, 1, 1).unwrap();
    world.execute(NodeCommand::SetRole { node: one, role: MemberRole::Learner }).unwrap();
    assert!(refused(world.execute(NodeCommand::Remove { node: NodeNumber(2) })));
    assert_eq!(world.execute(NodeCommand::Remove { node: one }), Ok(Reply::Changed(true)));
    let back = world.execute(NodeCommand::SetRole { node: one, role: MemberRole::Voter });
    assert_eq!(back, Err(Rejection::NodeRemoved));
    let unknown = world.execute(NodeCommand::Remove { node: NodeNumber(7) });
    assert_eq!(unknown, Err(Rejection::NotFound(Noun::Node)));
}

#[test]
fn certificates_are_revoked_all_but_one() {
    let mut world = founded();
    let node = NodeNumber(1);
    let issue =
        |serial: &str| NodeCommand::IssueCertificate { node, serial: serial.to_owned(), good_for: HOUR };
    for serial in ["a", "b", "c"] {
        world.execute(issue(serial)).unwrap();
    }
    let revoke = NodeCommand::RevokeCertificates { node, except: Some("c".to_owned()) };
    assert_eq!(world.execute(revoke.clone()), Ok(Reply::Changed(true)));
    assert_eq!(world.execute(revoke), Ok(Reply::Changed(false)));
    let stored = find(&world.rows, node).unwrap().unwrap().value.certificates;
    let revoked: Vec<_> = stored.iter().map(|issued| issued.revoked_at.is_some()).collect();
    assert_eq!(revoked, [true, true, false]);
    world.at += HOUR.0;
    world.execute(issue("d")).unwrap();
    let stored = find(&world.rows, node).unwrap().unwrap().value.certificates;
    let kept: Vec<_> = stored.iter().map(|issued| issued.serial.as_str()).collect();
    assert_eq!(kept, ["c", "d"], "one is kept that the node may still use");
    for n in 1..Node::MAX_CERTIFICATES {
        world.execute(issue(&n.to_string())).unwrap();
    }
    assert!(matches!(world.execute(issue("e")), Err(Rejection::LimitReached { .. })));
}

#[test]
fn only_the_cluster_itself_orders_and_only_there() {
    let mut world = founded();
    let order = NodeCommand::Register { node: NodeNumber(2), role: MemberRole::Voter };
    let anybody = world.by(Actor::Anonymous, AccountId::CLUSTER, order.clone());
    assert!(matches!(anybody, Err(Rejection::Forbidden(_))));
    let elsewhere = world.by(Actor::System, AccountId::DEFAULT, order);
    assert!(matches!(elsewhere, Err(Rejection::Misplaced(_))));
}
