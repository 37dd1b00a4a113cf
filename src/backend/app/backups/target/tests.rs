//! Writes histories into a directory, damages them, and replays them.

mod rescue;

use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use conclave_cluster::archive::{self, open_object, seal_object};
use conclave_cluster::state::{Change, Disk, Entry, Limits, LogPosition, MemoryDisk, Store};
use conclave_cluster::{ClusterId, Identity, LogTime, NodeId, Proposal, RequestId};
use uuid::Uuid;

use super::format::{
    Head, Segment, Span, first_head_name, full_directory, head_directory, head_name, numbered_name,
    segment_name,
};
use super::writer::{Confirmed, Writer};
use super::*;
use crate::app::KeyRing;
use crate::auth::key_file::KeySource;
use crate::domain::audit::{self, Block, Chain, Observation, Trail, TrailCommand};
use crate::domain::level::LEVEL;
use crate::domain::{AccountId, Action, Actor, Command, Origin};
use crate::replica::{Rules, encode_command};

const CLUSTER: ClusterId = ClusterId(Uuid::from_bytes([1; 16]));
const CHAIN: Chain = Chain { account: AccountId::CLUSTER, trail: Trail::Checks };

/// A cluster without Raft. Each command takes a second.
struct Source {
    root: PathBuf,
    target: Target,
    disk: Disk,
    store: Store,
    points: Vec<Point>,
    term: u64,
    /// The number of full backups.
    keep: usize,
}

impl Source {
    fn new(directory: &Path) -> Self {
        let keys =
            KeyRing::open(KeySource::File(directory.join("kek")), &directory.join("data"), true).unwrap();
        let root = directory.join("target");
        fs::create_dir_all(&root).unwrap();
        let target = Target::new(Storage::in_directory(&root).with_patience(Duration::ZERO), Arc::new(keys));
        let disk = Disk::Memory(MemoryDisk::prompt());
        let (store, _) = Store::open(&disk, Arc::new(Rules), Limits::default()).unwrap();
        store.start_journal(JOURNAL_BYTES);

        let mut source = Self { root, target, disk, store, points: Vec::new(), term: 0, keep: 2 };
        source.apply(Action::RaiseLevel { to: LEVEL });
        source
    }

    fn apply(&mut self, action: Action) {
        let index = self.points.len() as u64;
        let request = RequestId(u128::from(index).to_be_bytes());
        let proposals = [Proposal { request, fingerprint: 1, command: encode(action) }];
        let entry = Entry::Commands { at: LogTime((index + 1) * 1_000), proposals: &proposals };
        self.store.apply(LogPosition { term: 1, node: 1, index }, entry).unwrap();
        self.points.push(self.now().point);
    }

    fn write(&mut self, records: usize) {
        self.apply(Action::Observe(vec![Observation::seen(CHAIN.trail); records]));
    }

    fn now(&self) -> Confirmed {
        let point = self.store.view().state().point();
        Confirmed { term: self.term, point, complete_at: point.at }
    }

    async fn elect(&mut self) -> Writer {
        self.term += 1;
        Writer::begin(self.target.clone(), CLUSTER, self.store.journal(), self.now()).await.unwrap()
    }

    async fn upload(&self, writer: &mut Writer) {
        writer.store_log(self.now()).await.unwrap();
        writer.store_head().await.unwrap();
    }

    /// Saves a full backup, during which one change is stored.
    async fn save_full(&mut self, writer: &mut Writer) {
        self.upload(writer).await;
        let view = self.store.view();
        let identity = Identity { cluster: CLUSTER, node: NodeId(1) };
        let origin = archive::Origin { identity, program: String::new(), created: view.at() };
        let mut bytes = Vec::new();
        archive::write(&view, None, &origin, &*self.target.keys, &mut std::iter::empty(), &mut bytes)
            .unwrap();
        let (sender, chunks) = tokio::sync::mpsc::channel(1);
        sender.try_send(Ok(Bytes::from(bytes))).unwrap();
        drop(sender);

        let Span { timeline, next_segment, .. } = writer.head.current;
        let directory = format!("{}/{}", full_directory(CLUSTER, timeline), view.revision());
        let full = self.target.store_full(directory, next_segment, chunks).await.unwrap();
        self.write(1);
        self.upload(writer).await;

        writer.add_full(full);
        let histories = self.target.read_histories(CLUSTER).await.unwrap();
        writer.edit_head().expire(self.keep, Duration::from_secs(1), &histories);
        writer.store_head().await.unwrap();
        self.target.sweep(&writer.head).await.unwrap();
    }

    async fn history(&self) -> History {
        self.target.read_catalog(None).await.unwrap().select(None).unwrap().clone()
    }

    async fn replay(&self, history: &History, goal: Goal) -> Result<Replayed, TargetError> {
        self.target.replay(&history.plan(goal)?, self.root.parent(), Arc::new(|_| {})).await
    }

    async fn check_every_point(&self, history: &History) {
        for point in &self.points {
            let is_listed = history
                .ranges
                .iter()
                .any(|range| (range.from.revision..=range.to.revision).contains(&point.revision));
            for goal in [Goal::Revision(point.revision), Goal::Time(point.at)] {
                let replayed = self.replay(history, goal).await.ok();
                let found = replayed.map(|it| (it.state.point().digest, it.loss, it.bypassed));
                assert_eq!(found, is_listed.then_some((point.digest, None, Vec::new())), "{goal:?}");
            }
        }
    }
}

fn encode(action: Action) -> Bytes {
    let command = Command {
        account: CHAIN.account,
        by: Actor::System,
        origin: Origin::default(),
        expect: Vec::new(),
        action,
    };
    encode_command(&command).unwrap()
}

#[tokio::test]
async fn every_listed_point_restores_to_its_digest() {
    for seed in 0..6_u64 {
        println!("seed {seed}");
        let directory = tempfile::tempdir().unwrap();
        let mut source = Source::new(directory.path());
        let mut writer = source.elect().await;
        source.save_full(&mut writer).await;

        let mut random = seed;
        for step in 1..=30 {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            source.write(step);
            match (random >> 33) % 9 {
                0 => writer = source.elect().await,
                1 => {
                    // The old leader finishes an upload after the new one has read the heads.
                    let next = source.elect().await;
                    source.upload(&mut writer).await;
                    writer = next;
                }
                2 | 3 => {
                    // A directory in its place fails the request, which may still arrive later.
                    let Span { timeline, next_segment, .. } = writer.head.current;
                    let path = source.root.join(segment_name(CLUSTER, timeline, next_segment));
                    if !path.exists() {
                        fs::create_dir_all(&path).unwrap();
                        drop(writer.store_log(source.now()).await);
                        fs::remove_dir(&path).unwrap();
                    }
                    if let Some(segment) = writer.pending.as_ref().filter(|_| step % 2 == 0) {
                        fs::write(&path, &segment.bytes).unwrap();
                    }
                }
                4 => source.save_full(&mut writer).await,
                5 if seed % 2 == 0 => source.store.start_journal(JOURNAL_BYTES),
                6 => source.apply(Action::RaiseLevel { to: LEVEL }),
                _ => source.upload(&mut writer).await,
            }
            if step % 15 == 0 {
                source.check_every_point(&source.history().await).await;
            }
        }

        source.save_full(&mut writer).await;
        let history = source.history().await;
        let verified = source.target.verify(&history, Arc::new(|_| {})).await.unwrap();
        assert_eq!((verified.full_backups, verified.reached), (2, Some(source.now().point)));
        assert!(verified.damage.is_empty() && (seed % 2 == 0 || history.gaps.is_empty()));
    }
}

#[tokio::test]
async fn each_damaged_object_is_named() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;
    source.write(200);
    source.save_full(&mut writer).await;
    let before = source.now().point;
    source.write(1);
    source.upload(&mut writer).await;

    let Span { timeline, next_segment, end, .. } = writer.head.current;
    let other = fs::read(source.root.join(segment_name(CLUSTER, timeline, 0))).unwrap();
    let head = head_name(CLUSTER, timeline, writer.heads_begun);
    for (name, reached, is_loss) in [
        (segment_name(CLUSTER, timeline, next_segment - 1), before, true),
        (head.clone(), end, true),
        (numbered_name(&writer.head.current.full_backups[1].directory, 1), end, false),
    ] {
        let path = source.root.join(&name);
        let good = fs::read(&path).unwrap();
        let mut altered = good.clone();
        altered[12] ^= 1;
        for bad in [None, Some(&good[..good.len() - 1]), Some(&altered[..]), Some(&other[..])] {
            // The last segment has a copy of a missing head.
            if name == head && bad.is_none() {
                continue;
            }
            bad.map_or_else(|| fs::remove_file(&path), |bytes| fs::write(&path, bytes)).unwrap();
            let cause = if bad.is_some() { DamageCause::Altered } else { DamageCause::Missing };
            let expected = [Damage { object: name.clone(), cause }];

            let missing = source.target.find_missing(&writer.head).await.unwrap();
            assert_eq!(missing.as_ref(), expected.first().filter(|_| bad.is_none()));

            let history = source.history().await;
            let mut replayed = source.replay(&history, Goal::Newest).await.unwrap();
            assert_eq!((replayed.state.point(), replayed.loss.is_some()), (reached, is_loss), "{name}");
            replayed.bypassed.extend(replayed.loss.and_then(|loss| loss.damage));
            assert_eq!(replayed.bypassed, expected);
            assert_eq!(source.target.verify(&history, Arc::new(|_| {})).await.unwrap().damage, expected);
        }
        fs::write(&path, good).unwrap();
    }
}

#[tokio::test]
async fn a_gap_is_a_loss_until_a_full_backup_closes_it() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;
    let last_good = source.now().point;
    source.write(1);
    source.store.start_journal(JOURNAL_BYTES);
    source.upload(&mut writer).await;

    let newest = source.now().point;
    let replayed = source.replay(&source.history().await, Goal::Newest).await.unwrap();
    assert_eq!(replayed.loss, Some(Loss { damage: None, last_good, newest }));
    assert_eq!((writer.new_gap, writer.head.full_needed_from), (Some(last_good), newest.revision));

    source.save_full(&mut writer).await;
    assert_eq!(source.history().await.gaps[0].until, Some(newest));

    let oldest = numbered_name(&writer.head.earlier[0].full_backups[0].directory, 0);
    source.save_full(&mut writer).await;
    assert!(!source.root.join(oldest).exists());
    assert!(!source.root.join(segment_name(CLUSTER, writer.head.current.timeline, 0)).exists());
}

#[tokio::test]
async fn a_full_backup_repairs_an_emptied_target() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;
    fs::remove_dir_all(source.root.join(CLUSTER.to_string())).unwrap();
    assert!(source.target.find_missing(&writer.head).await.unwrap().is_some());

    source.save_full(&mut writer).await;
    assert_eq!(source.target.find_missing(&writer.head).await.unwrap(), None);
    let replayed = source.replay(&source.history().await, Goal::Newest).await.unwrap();
    assert_eq!((replayed.state.point(), replayed.loss), (source.now().point, None));
}

#[tokio::test]
async fn a_failed_full_backup_leaves_no_parts() {
    let directory = tempfile::tempdir().unwrap();
    let source = Source::new(directory.path());
    let (sender, chunks) = tokio::sync::mpsc::channel(2);
    sender.try_send(Ok(Bytes::from(vec![0_u8; 10_000]))).unwrap();
    sender.try_send(Err(io::Error::other("failed"))).unwrap();

    source.target.store_full("full".to_owned(), 0, chunks).await.unwrap_err();
    assert!(!source.root.join("full").exists());
}

#[tokio::test]
async fn an_unreadable_head_is_no_loss_once_a_later_leader_has_written() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;
    fs::write(source.root.join(first_head_name(CLUSTER, Uuid::from_u128(7))), "damaged").unwrap();

    for is_loss in [true, false, false] {
        let replayed = source.replay(&source.history().await, Goal::Newest).await.unwrap();
        assert_eq!(replayed.loss.is_some(), is_loss);
        writer = source.elect().await;
        source.upload(&mut writer).await;
    }
}

#[tokio::test]
async fn a_restarted_node_continues_without_a_gap() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;

    source.store = Store::open(&source.disk, Arc::new(Rules), Limits::default()).unwrap().0;
    source.store.start_journal(JOURNAL_BYTES);
    source.write(1);
    writer = source.elect().await;
    source.upload(&mut writer).await;

    let replayed = source.replay(&source.history().await, Goal::Newest).await.unwrap();
    assert_eq!((replayed.state.point(), replayed.loss), (source.now().point, None));
}

#[tokio::test]
async fn a_clone_is_a_fork_and_deletes_nothing_of_the_original() {
    let directory = tempfile::tempdir().unwrap();
    let mut original = Source::new(directory.path());
    let mut first = original.elect().await;
    original.save_full(&mut first).await;
    let mut clone = Source::new(directory.path());
    clone.write(1);
    let mut second = clone.elect().await;

    original.write(2);
    original.upload(&mut first).await;
    for _ in 0..3 {
        clone.save_full(&mut second).await;
    }

    let catalog = original.target.read_catalog(None).await.unwrap();
    assert!(matches!(catalog.select(None), Err(TargetError::SeveralHistories(_))));
    for (source, writer) in [(original, first), (clone, second)] {
        let history = catalog.select(Some(&writer.head.current.timeline.to_string())).unwrap();
        assert!(history.is_fork);
        source.check_every_point(history).await;
    }
}

#[tokio::test]
async fn an_idle_cluster_stores_one_head_a_minute() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;
    let now = source.now();

    for (idle_ms, stored_ms) in [(59_000, 0), (60_000, 60_000), (63_000, 60_000)] {
        writer
            .store_log(Confirmed { complete_at: LogTime(now.complete_at.0 + idle_ms), ..now })
            .await
            .unwrap();
        writer.store_head().await.unwrap();
        assert_eq!(source.history().await.complete_at.0, now.complete_at.0 + stored_ms);
    }
    assert_eq!(writer.counters.segments, 1);
}

#[tokio::test]
async fn released_audit_records_become_files_again() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;
    for _ in 0..5 {
        source.write(250);
        let head = audit::head(&source.store.view(), CHAIN.account, CHAIN.trail).unwrap();
        source.apply(Action::Trail(TrailCommand::Release {
            trail: CHAIN.trail,
            upto: head.sequence,
            hash: head.hash,
            nodes: 0,
        }));
    }
    source.upload(&mut writer).await;

    let replayed = source.replay(&source.history().await, Goal::Newest).await.unwrap();
    let rows = replayed.state.view();
    let blocks = replayed
        .audit_files
        .read(&rows, None)
        .map(|file| Block::decode(CHAIN, &file.unwrap().bytes).unwrap());
    assert!(blocks.flat_map(|block| block.records).map(|record| record.sequence).eq(1..=1_251_u64));
    assert_eq!(replayed.audit_files.count_missing(&rows), Ok(0));
}

#[tokio::test]
async fn a_newer_release_and_another_digest_stop_a_replay() {
    let directory = tempfile::tempdir().unwrap();
    let mut source = Source::new(directory.path());
    let mut writer = source.elect().await;
    source.save_full(&mut writer).await;
    let history = source.history().await;
    let name = segment_name(CLUSTER, history.id, 0);
    let keys = &*source.target.keys;
    let seal_with = |command| {
        let segment =
            Segment { head: writer.head.clone(), changes: vec![Change { point: history.end, command }] };
        format::seal(&name, &segment, keys).unwrap().to_vec()
    };

    for newer in [
        seal_with(Bytes::from_static(&[9])),
        seal_with(encode(Action::RaiseLevel { to: LEVEL + 1 })),
        seal_object(&name, &[2], keys).unwrap(),
    ] {
        fs::write(source.root.join(&name), newer).unwrap();
        assert!(matches!(source.replay(&history, Goal::Newest).await, Err(TargetError::NewerRelease(_))));
    }

    let other = encode(Action::Observe(vec![Observation::seen(CHAIN.trail); 2]));
    fs::write(source.root.join(&name), seal_with(other)).unwrap();
    let loss = source.replay(&history, Goal::Newest).await.unwrap().loss.unwrap();
    assert_eq!((loss.last_good, loss.damage.unwrap().cause), (source.points[0], DamageCause::Diverged(2)));
}

#[test]
fn heads_and_segments_keep_their_encoding() {
    let directory = tempfile::tempdir().unwrap();
    let keys = Source::new(directory.path()).target.keys;
    let hex = |sealed: io::Result<Bytes>| {
        let content = open_object("name", &sealed.unwrap(), &*keys).unwrap();
        content.iter().fold(String::new(), |mut text, byte| {
            write!(text, "{byte:02x}").unwrap();
            text
        })
    };
    let point = Point { revision: 300, at: LogTime(5), digest: 6 };
    let full = FullBackup {
        point,
        created: LogTime(10),
        bytes: 11,
        key: "k".to_owned(),
        directory: "d".to_owned(),
        segment: 12,
        checksums: vec![[13; 4]],
    };
    let current = Span {
        end: Point::default(),
        complete_at: LogTime(7),
        next_segment: 9,
        full_backups: vec![full],
        ..Span::after_gap(CLUSTER.0, point, LogTime(4), 8)
    };
    let head = Head {
        cluster: CLUSTER,
        term: 2,
        generation: 3,
        earlier: Vec::new(),
        current,
        full_needed_from: 14,
        expired: vec![CLUSTER.0],
        bypassed: Vec::new(),
    };

    let id = format!("10{}", "01".repeat(16));
    let golden = format!(
        "01 {id} 020300 {id} 0401 ac020506 000000 070809 01 ac020506 0a0b 016b 0164 0c 010d0d0d0d 0e 01{id} 00"
    );
    let golden = golden.replace(' ', "");
    assert_eq!(hex(format::seal("name", &head, &*keys)), golden);

    let segment = Segment { head, changes: vec![Change { point, command: Bytes::from_static(b"ab") }] };
    assert_eq!(hex(format::seal("name", &segment, &*keys)), format!("{golden}01ac020506026162"));
}
