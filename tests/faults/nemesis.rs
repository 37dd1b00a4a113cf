//! Faults that overlap, chosen by chance from the seed of the run.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::faults::{WRONG_CLOCKS, around, pairs};
use crate::links::{ERRATIC, VERY_SLOW};
use crate::net::Fate;
use crate::site::Site;

/// How many times something happens.
const STEPS: usize = 14;

/// What holds at the moment. At most a minority is down or paused at a time; the network and the clocks may be as bad
/// as they like.
#[derive(Debug)]
pub(crate) struct Trouble {
    /// Those that can be struck.
    machines: Vec<usize>,
    killed: BTreeSet<usize>,
    paused: BTreeSet<usize>,
    can_set_clocks: bool,
    /// How often each thing has happened.
    happened: BTreeMap<&'static str, usize>,
}

/// Kills, pauses, cuts, slow links and wrong clocks, each while the others may still hold.
pub(crate) async fn rage(site: &mut Site) {
    let mut trouble = Trouble::new(site);
    if !trouble.can_set_clocks {
        println!("NOT TRIED: wrong clocks; they need libfaketime and a program that is linked dynamically");
    }
    trouble.strike(site, STEPS).await;
    trouble.end(site).await;
}

impl Trouble {
    /// None yet, for all that run now.
    pub(crate) fn new(site: &Site) -> Self {
        Self {
            machines: site.crew.running(),
            killed: BTreeSet::new(),
            paused: BTreeSet::new(),
            can_set_clocks: site.crew.can_set_clocks(),
            happened: BTreeMap::new(),
        }
    }

    /// So many things happen, one after the other. Half of the time things get better too.
    pub(crate) async fn strike(&mut self, site: &mut Site, steps: usize) {
        for _ in 0..steps {
            let what = self.worsen(site);
            *self.happened.entry(what).or_default() += 1;
            let time = Duration::from_millis(site.random.between(150, 1200));
            site.last(time).await;
            if site.random.between(0, 2) == 0 {
                self.relieve(site);
            }
        }
    }

    /// Does one thing, and says what.
    fn worsen(&mut self, site: &mut Site) -> &'static str {
        let is_free = self.killed.len() + self.paused.len() < self.machines.len() / 2;
        let is_down = |machine: &usize| self.killed.contains(machine) || self.paused.contains(machine);
        let up: Vec<usize> = self.machines.iter().copied().filter(|machine| !is_down(machine)).collect();
        let machine = site.random.pick(&up);
        match site.random.between(0, 11) {
            0 | 1 if is_free => {
                site.kill(machine);
                self.killed.insert(machine);
                "killed"
            }
            2 | 3 if is_free => {
                site.pause(machine);
                self.paused.insert(machine);
                "paused"
            }
            4 => {
                let others: Vec<usize> =
                    self.machines.iter().copied().filter(|other| *other != machine).collect();
                let (from, to) = site.random.pick(&[(true, true), (true, false), (false, true)]);
                site.crew.net.set(&around(machine, &others, from, to));
                "cut off"
            }
            5 => {
                let other = site.random.pick(&self.machines);
                site.crew.net.set(&around(machine, &[other], true, true));
                "one link cut"
            }
            6 => {
                let percent = u8::try_from(site.random.between(5, 31)).unwrap();
                site.crew.net.set(&pairs(site, Fate::Lose(percent)));
                "loss"
            }
            7 => {
                site.crew.net.set(&pairs(site, Fate::Reset(2)));
                "resets"
            }
            8 => {
                let profile = site.random.pick(&[ERRATIC, VERY_SLOW]);
                site.set_links(profile);
                "slow links"
            }
            9 if self.can_set_clocks => {
                site.crew.set_clock(machine, site.random.pick(&WRONG_CLOCKS));
                "wrong clock"
            }
            _ => {
                site.crew.net.heal();
                "network healed"
            }
        }
    }

    /// What was killed is started, what was paused goes on, and clocks and the times of links are right again.
    pub(crate) fn relieve(&mut self, site: &mut Site) {
        site.reset_links();
        for machine in &self.machines {
            site.crew.set_clock(*machine, 0);
        }
        for machine in std::mem::take(&mut self.killed) {
            site.crew.start(machine);
        }
        for machine in std::mem::take(&mut self.paused) {
            site.resume(machine);
        }
    }

    /// A machine that goes for good is not struck any more.
    pub(crate) fn spare(&mut self, machine: usize) {
        self.machines.retain(|other| *other != machine);
    }

    /// All is well again. Says what it was, since chance leaves some things out.
    pub(crate) async fn end(mut self, site: &mut Site) {
        site.crew.net.heal();
        self.relieve(site);
        for machine in self.machines {
            site.crew.ready(machine).await;
            site.excuse(machine, false);
        }
        let happened: Vec<String> =
            self.happened.iter().map(|(what, count)| format!("{what} {count}")).collect();
        println!("happened: {}", happened.join(", "));
    }
}
