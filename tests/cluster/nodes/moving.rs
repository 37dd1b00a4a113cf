//! Members that all change their addresses at once find each other again.

use std::fs;
use std::net::SocketAddr;

use support::harness::{Account, eventually, free_address};

use super::discovery::{form_one, machines};
use super::{Crew, write};

/// Puts all nodes, which must not run, under these addresses. `told` gives a line of settings with those of others.
fn relocate(crew: &mut Crew, addresses: &[SocketAddr], told: impl Fn(usize) -> String) {
    for (machine, address) in addresses.iter().enumerate() {
        let text = fs::read_to_string(crew.settings(machine)).unwrap();
        let old = ["peer_listen", "join", "discover"];
        let lines = text.lines().filter(|line| !old.iter().any(|name| line.starts_with(name)));
        let lines: Vec<&str> = lines.collect();
        let text = format!("{}\npeer_listen = '{address}'\n{}", lines.join("\n"), told(machine));
        fs::write(crew.settings(machine), text).unwrap();
        crew.machines[machine].peer = *address;
    }
}

#[tokio::test]
async fn all_members_move_at_once_and_then_swap_their_addresses() {
    let mut crew = Crew::grown(3, "").await;
    let client = crew.client();
    let account = Account::open(&client).await;
    let new = [free_address(), free_address(), free_address()];
    for (round, addresses) in [new, [new[1], new[2], new[0]]].into_iter().enumerate() {
        for machine in 0..3 {
            crew.kill(machine);
        }
        // Each is told of the next one, and the last of nobody.
        let next = |machine: usize| addresses.get(machine + 1).map(|next| format!("join = ['{next}']\n"));
        relocate(&mut crew, &addresses, |machine| next(machine).unwrap_or_default());
        for machine in 0..3 {
            crew.start(machine);
        }
        for machine in 0..3 {
            crew.ready(machine).await;
            write(&client, &account, machine, &format!("round-{round}-{machine}")).await;
        }
        let expected: Vec<String> = addresses.iter().map(ToString::to_string).collect();
        eventually("the membership has the new addresses", async || {
            let all = crew.members(0)?;
            let members = all["members"].as_array()?.clone();
            members.iter().map(|member| member["peer_addr"].as_str().unwrap()).eq(&expected).then_some(())
        })
        .await;
    }
    account.ask(&client, 2, "GET", "/roles/round-0-0").await.is(200);
}

#[tokio::test]
async fn members_that_have_moved_are_found_where_others_are_looked_for() {
    let mut crew = machines(3);
    for machine in 0..3 {
        crew.start(machine);
    }
    form_one(&mut crew).await;
    for machine in 0..3 {
        crew.kill(machine);
    }
    let new = [free_address(), free_address(), free_address()];
    let listed = new.map(|address| address.to_string());
    relocate(&mut crew, &new, |_| format!("discover = {listed:?}\n"));
    for machine in 0..3 {
        crew.start(machine);
    }
    form_one(&mut crew).await;
}
