//! What single functions take that requests pass through, on one thread: `scripts/bench.sh functions`.
//! It tells what changed since its last run, so run it before and after a change.

use std::error::Error;
use std::hint::black_box;
use std::num::NonZeroUsize;

use conclave::auth::claims::{Audience, Claims};
use conclave::auth::keys::{KeyAlgorithm, KeySet};
use conclave::auth::signer::SigningKey;
use conclave::auth::verifier::{Expected, Verifier};
use conclave::domain::account::NewAccount;
use conclave::domain::key::{self, NewSigningKey};
use conclave::domain::role::NewRole;
use conclave::domain::user::{self, NewUser};
use conclave::domain::{
    AccountId, Action, Actor, Command, Email, Origin, PasswordHash, Permission, RoleName, Sealed, UserId,
    UserName,
};
use conclave::replica::{Rules, decode_reply, encode_command};
use conclave_cluster::state::{Limits, LogPosition, State};
use conclave_cluster::{Applied, LogTime, Proposal, RequestId};
use criterion::{BatchSize, Criterion};
use uuid::Uuid;

/// As in the program.
#[global_allocator]
static ALLOCATOR: conclave_heap::CountingAllocator = conclave_heap::CountingAllocator;

type Outcome<T = ()> = Result<T, Box<dyn Error>>;

const AT: LogTime = LogTime(1_800_000_000_000);
const HASH: &str = "$argon2id$v=19$m=19456,t=2,p=1$c2FsdHNhbHRzYWx0c2FsdA$\
                    AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA";

fn main() -> Outcome {
    let mut criterion = Criterion::default().configure_from_args();
    for users in [1_000, 100_000] {
        rows(&mut criterion, users)?;
    }
    tokens(&mut criterion)?;
    criterion.final_summary();
    Ok(())
}

/// Writes and reads beside so many users.
fn rows(criterion: &mut Criterion, users: u64) -> Outcome {
    let account = AccountId::parse("123456789012")?;
    let mut state = State::empty(Limits::default());
    let root = NewUser { email: Some(Email::parse("root@example.com")?), ..new_user(0)? };
    let key = NewSigningKey {
        id: "key".to_owned(),
        algorithm: key::KeyAlgorithm::EdDsa,
        public: vec![0; 32],
        private: Sealed::new(vec![0; 64]),
    };
    decide(&mut state, 0, &proposal(account, 0, Action::CreateAccount(NewAccount { root, key }))?)?;
    for number in 1..users {
        decide(&mut state, number, &proposal(account, number, Action::CreateUser(new_user(number)?))?)?;
    }
    let role = NewRole {
        name: RoleName::parse("deployer")?,
        description: None,
        permissions: [Permission::parse("deploy:prod")?].into(),
    };
    let create_role = proposal(account, users, Action::CreateRole(role))?;
    decide(&mut state.clone(), users, &create_role)?;
    criterion.bench_function(&format!("apply a new role, {users} users"), |bencher| {
        // Others hold the state, as readers do: what changes is copied.
        let next = |mut next: State| decide(&mut next, users, &create_role).map(|()| next).ok();
        bencher.iter_batched(|| state.clone(), next, BatchSize::SmallInput);
    });
    let view = state.view();
    user::find_by_login(&view, account, "u-7")?.ok_or("a user is not found")?;
    let mut number = 0;
    criterion.bench_function(&format!("find a user by name, {users} users"), |bencher| {
        bencher.iter(|| {
            number = (number + 7_919) % users;
            user::find_by_login(&view, account, &format!("u-{number}"))
        });
    });
    Ok(())
}

fn new_user(number: u64) -> Outcome<NewUser> {
    Ok(NewUser {
        id: UserId::new(Uuid::from_u128(
            u128::from(number).wrapping_mul(0x9e37_79b9_7f4a_7c15_f39c_0c97_f4a7_c15d),
        )),
        name: Some(UserName::parse(&format!("u-{number}"))?),
        email: None,
        first_name: None,
        last_name: None,
        password: PasswordHash::new(HASH.to_owned()),
        roles: Vec::new(),
    })
}

fn proposal(account: AccountId, number: u64, action: Action) -> Outcome<Proposal> {
    let command =
        Command { account, by: Actor::System, origin: Origin::default(), expect: Vec::new(), action };
    let request = RequestId(u128::from(number).to_be_bytes());
    Ok(Proposal { request, fingerprint: number, command: encode_command(&command)? })
}

fn decide(state: &mut State, index: u64, proposal: &Proposal) -> Outcome {
    let position = LogPosition { term: 1, node: 1, index };
    match state.apply_entry(&Rules, position, AT, std::slice::from_ref(proposal)).first() {
        Some(Applied::Done { reply, .. }) => {
            decode_reply(reply)?;
            Ok(())
        }
        Some(Applied::Mismatch) | None => Err("nothing was decided".into()),
    }
}

/// Access tokens that were and were not seen before.
fn tokens(criterion: &mut Criterion) -> Outcome {
    let key = SigningKey::new("key", KeyAlgorithm::EdDsa, SigningKey::generate_ed25519()?)?;
    let keys = KeySet::new("123456789012", [key.verifying().clone()]);
    let expected = Expected { keys: &keys, issuer: "conclave", audience: Some("api"), now: AT };
    // It remembers eight.
    let verifier = Verifier::new(NonZeroUsize::MIN);
    let made = (0..64).map(|number| Ok(key.sign(&claims(number))?)).collect::<Outcome<Vec<_>>>()?;
    let mut tokens = made.iter().map(|token| token.expose().as_str()).cycle();
    let known = tokens.next().unwrap_or_default();
    verifier.verify(known, &expected)?;
    criterion.bench_function("verify a known token", |bencher| {
        bencher.iter(|| verifier.verify(black_box(known), &expected));
    });
    criterion.bench_function("verify a new token", |bencher| {
        bencher.iter(|| tokens.next().map(|token| verifier.verify(token, &expected)));
    });
    Ok(())
}

fn claims(number: u32) -> Claims {
    let id = || Uuid::from_u128(u128::from(number)).to_string();
    Claims {
        iss: "conclave".to_owned(),
        aud: Audience::One("api".to_owned()),
        sub: id(),
        exp: AT.0 / 1000 + 900,
        nbf: AT.0 / 1000,
        iat: AT.0 / 1000,
        jti: id(),
        sid: id(),
        acct: "123456789012".to_owned(),
        kind: "user".to_owned(),
        roles: Some(vec!["deployer".to_owned()]),
        roles_omitted: false,
        username: Some("dev".to_owned()),
        email: None,
        scopes: None,
        scopes_omitted: false,
        all_scopes: false,
        token_type: None,
        client_id: None,
        ..Claims::default()
    }
}
