//! Reads a target as on the day of a restore: with an old key, with unreadable objects, and beside other clusters.

use std::collections::BTreeMap;

use super::*;
use crate::auth::kek::Kek;
use crate::auth::key_file::KeyEdit;
use crate::auth::seal::AssociatedData;
use crate::domain::mail::outbox::MailCommand;
use crate::domain::mail::server::MailServer;
use crate::domain::{Label, Sealed};

const OTHER: ClusterId = ClusterId(Uuid::from_bytes([2; 16]));

impl Source {
    async fn start(directory: &Path) -> (Self, Writer) {
        let mut source = Self::new(directory);
        let mut writer = source.elect().await;
        source.save_full(&mut writer).await;
        (source, writer)
    }

    async fn write_segments(&mut self, writer: &mut Writer, count: usize) {
        for _ in 0..count {
            self.write(1);
            self.upload(writer).await;
        }
    }

    /// Returns a reader with a copy of the key file from before.
    fn rotate_key(&self) -> Target {
        let file = self.root.with_file_name("kek");
        let copy = KeyRing::given(KeySource::File(file.clone())).unwrap();
        for edit in [KeyEdit::Add, KeyEdit::Promote, KeyEdit::DropOthers] {
            Kek::edit_file(&file, edit).unwrap();
        }

        self.target.keys.replace(self.target.keys.read_again().unwrap());
        Target::new(self.target.storage.clone(), Arc::new(copy))
    }

    /// A directory in its place fails each read, as a server's error does.
    fn make_unreadable(&self, name: &str) {
        let path = self.root.join(name);
        fs::remove_file(&path).unwrap();
        fs::create_dir(&path).unwrap();
    }

    async fn status(&self) -> TargetStatus {
        let mut status = TargetStatus::default();
        status.describe(&self.history().await);
        status
    }
}

async fn replay_newest(target: &Target) -> Replayed {
    let catalog = target.read_catalog(None).await.unwrap();
    let plan = catalog.select(None).unwrap().plan(Goal::Newest).unwrap();
    target.replay(&plan, None, Arc::new(|_| {})).await.unwrap()
}

fn read_objects(directory: &Path, objects: &mut BTreeMap<PathBuf, Vec<u8>>) {
    for path in fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()) {
        if path.is_dir() {
            read_objects(&path, objects);
        } else {
            let bytes = fs::read(&path).unwrap();
            assert!(
                *objects.entry(path.clone()).or_insert(bytes.clone()) == bytes,
                "{path:?} was overwritten"
            );
        }
    }
}

#[tokio::test]
async fn no_object_is_overwritten_and_old_heads_are_deleted() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    let mut objects = BTreeMap::new();

    for step in 0..12 {
        read_objects(&source.root, &mut objects);
        match step % 4 {
            0 => writer = source.elect().await,
            3 => source.save_full(&mut writer).await,
            _ => source.write_segments(&mut writer, 1).await,
        }
    }

    let heads = source.root.join(head_directory(CLUSTER, writer.head.current.timeline));
    assert_eq!(fs::read_dir(heads).unwrap().count(), 2);
}

#[tokio::test]
async fn each_key_restores_its_own_points_and_names_the_loss() {
    for has_new_leader in [false, true] {
        let directory = tempfile::tempdir().unwrap();
        let (mut source, mut writer) = Source::start(directory.path()).await;
        source.keep = 9;

        let mut copies = Vec::new();
        for count in [11, 3, 7] {
            source.write_segments(&mut writer, count).await;
            copies.push((source.now().point, source.rotate_key()));
            if has_new_leader {
                writer = source.elect().await;
            }
            source.write_segments(&mut writer, 1).await;
            source.save_full(&mut writer).await;
        }

        for (point, copy) in copies {
            let replayed = replay_newest(&copy).await;
            let cause = replayed.loss.unwrap().damage.unwrap().cause;
            assert_eq!(replayed.state.point(), point);
            assert!(matches!(cause, DamageCause::WrongKey(_)), "{cause}");
        }
        let newest = replay_newest(&source.target).await;
        assert_eq!((newest.state.point(), newest.loss), (source.now().point, None));
    }
}

#[tokio::test]
async fn an_old_key_stops_before_a_secret_that_a_follower_has_encrypted_with_the_new_one() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    source.write(1);
    let last_good = source.now().point;

    let follower = tempfile::tempdir().unwrap();
    let data = AssociatedData { account: "", record: "", purpose: "" };
    let sealed = Source::new(follower.path()).target.keys.sealer().seal(&data, b"secret").unwrap();
    source.apply(Action::Mail(MailCommand::SetServer(Some(MailServer {
        url: Label::parse("smtps://mail.example.com:465").unwrap(),
        user: Label::parse("conclave").ok(),
        password: Some(Sealed::new(sealed)),
        from: Label::parse("login@example.com").unwrap(),
        reply_to: None,
        rate: 1,
    }))));
    source.write_segments(&mut writer, 2).await;

    let replayed = replay_newest(&source.target).await;
    let cause = replayed.loss.unwrap().damage.unwrap().cause;
    assert_eq!(replayed.state.point(), last_good);
    assert!(matches!(cause, DamageCause::SecretWithWrongKey(_)), "{cause}");
    let verified = source.target.verify(&source.history().await, Arc::new(|_| {})).await.unwrap();
    assert_eq!(verified.damage[0].cause, cause);
}

#[tokio::test]
async fn an_unreadable_object_counts_as_a_damaged_one() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    source.save_full(&mut writer).await;
    let before = source.now().point;
    source.write_segments(&mut writer, 1).await;
    let Span { timeline, next_segment, ref full_backups, .. } = writer.head.current;

    source.make_unreadable(&numbered_name(&full_backups[1].directory, 0));
    let replayed = replay_newest(&source.target).await;
    assert_eq!((replayed.state.point(), replayed.loss), (source.now().point, None));
    assert!(matches!(replayed.bypassed[0].cause, DamageCause::Unreadable(_)));

    source.make_unreadable(&segment_name(CLUSTER, timeline, next_segment - 1));
    let loss = replay_newest(&source.target).await.loss.unwrap();
    assert_eq!((loss.last_good, loss.newest), (before, source.now().point));
}

#[tokio::test]
async fn an_outage_of_the_whole_target_is_no_loss_that_can_be_accepted() {
    let directory = tempfile::tempdir().unwrap();
    let (source, _) = Source::start(directory.path()).await;
    let history = source.history().await;

    fs::remove_dir_all(&source.root).unwrap();
    assert!(matches!(source.replay(&history, Goal::Newest).await, Err(TargetError::Storage(_))));
}

#[tokio::test]
async fn only_the_chosen_cluster_matters() {
    let directory = tempfile::tempdir().unwrap();
    let (source, writer) = Source::start(directory.path()).await;
    let name = first_head_name(OTHER, Uuid::from_u128(7));
    let newer_release = seal_object(&name, &[2], &*source.target.keys).unwrap();
    source.target.storage.put(&name, newer_release.into()).await.unwrap();

    source.target.read_catalog(None).await.unwrap_err();
    for id in [CLUSTER.0, writer.head.current.timeline] {
        let prefix = &id.to_string()[..8];
        let catalog = source.target.read_catalog(Some(prefix)).await.unwrap();
        assert_eq!(catalog.select(Some(prefix)).unwrap().end, source.now().point);
        assert_eq!(catalog.ignored, [OTHER]);
    }
}

#[tokio::test]
async fn retention_during_a_verification_is_no_damage() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    source.save_full(&mut writer).await;
    let outdated = source.history().await;
    source.save_full(&mut writer).await;

    let verified = source.target.verify(&outdated, Arc::new(|_| {})).await.unwrap();
    assert_eq!((verified.full_backups, verified.damage), (2, Vec::new()));
}

#[tokio::test]
async fn a_timeline_of_release_0_6_is_read_and_continued() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    let timeline = writer.head.current.timeline;
    let name = first_head_name(CLUSTER, timeline);
    let overwritten = format::seal(&name, &writer.head, &*source.target.keys).unwrap();
    source.write_segments(&mut writer, 2).await;
    fs::write(source.root.join(name), overwritten).unwrap();
    fs::remove_dir_all(source.root.join(head_directory(CLUSTER, timeline))).unwrap();

    writer = source.elect().await;
    source.write_segments(&mut writer, 1).await;
    let history = source.history().await;
    assert_eq!((history.end, history.gaps.len()), (source.now().point, 0));
    source.check_every_point(&history).await;
}

#[tokio::test]
async fn the_heads_that_release_0_6_leaves_of_an_expired_timeline_are_no_fork() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, first) = Source::start(directory.path()).await;
    let mut heads = BTreeMap::new();
    read_objects(&source.root.join(head_directory(CLUSTER, first.head.current.timeline)), &mut heads);

    let mut writer = source.elect().await;
    for _ in 0..3 {
        source.save_full(&mut writer).await;
    }
    writer.edit_head().expired.clear();
    source.upload(&mut writer).await;
    for (path, bytes) in heads {
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, bytes).unwrap();
    }

    assert!(!source.history().await.is_fork);
}

#[tokio::test]
async fn the_restore_check_fails_for_a_lagging_or_unreadable_target() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    source.write_segments(&mut writer, 2).await;
    let status = source.status().await;
    assert_eq!(source.target.check_restore(CLUSTER, &status).await, Ok(Verdict::Restorable));

    let ahead = TargetStatus { stored: Some(Point { revision: 157, ..Point::default() }), ..status.clone() };
    assert!(source.target.check_restore(CLUSTER, &ahead).await.unwrap_err().contains("only revision"));
    assert!(source.target.check_restore(OTHER, &status).await.unwrap_err().contains("no backup"));

    let Span { timeline, next_segment, ref full_backups, .. } = writer.head.current;
    let last_part = numbered_name(&full_backups[0].directory, full_backups[0].checksums.len() as u64 - 1);
    for name in
        [segment_name(CLUSTER, timeline, next_segment - 1), segment_name(CLUSTER, timeline, 0), last_part]
    {
        source.make_unreadable(&name);
        let problem = source.target.check_restore(CLUSTER, &status).await.unwrap_err();
        assert!(problem.starts_with(&name), "{problem}");
    }
}

#[tokio::test]
async fn each_leader_passes_the_origin_on() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    let restored_from = Some(Predecessor { cluster: OTHER, at: LogTime(5) });
    let origin = HistoryOrigin { url: Some("u".to_owned()), restored_from };
    assert_eq!(postcard::to_vec(&origin).unwrap(), [&[1, 1, b'u', 1, 16][..], &[2; 16], &[5]].concat());
    writer.origin = origin.clone();
    source.write_segments(&mut writer, 1).await;

    writer = source.elect().await;
    source.write_segments(&mut writer, 1).await;
    assert_eq!(source.history().await.origin, origin);
}

#[tokio::test]
async fn release_0_6_reaches_the_end_from_the_first_head_in_a_few_steps() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, mut writer) = Source::start(directory.path()).await;
    let timeline = writer.head.current.timeline;

    for step in 1..=30 {
        source.write_segments(&mut writer, 1).await;
        if step > 25 {
            source.save_full(&mut writer).await;
        }
        writer.replace_first_head().await.unwrap();

        let first: Head = source.target.read(first_head_name(CLUSTER, timeline)).await.unwrap().unwrap();
        let mut numbers = first.current.next_segment..writer.head.current.next_segment;
        assert!(numbers.clone().count() <= 20);
        assert!(numbers.all(|number| source.root.join(segment_name(CLUSTER, timeline, number)).exists()));
    }
}

#[tokio::test]
async fn only_an_unknown_unreadable_timeline_makes_a_writer_or_a_rewind_wait() {
    let directory = tempfile::tempdir().unwrap();
    let (mut source, first) = Source::start(directory.path()).await;
    let mut writer = source.elect().await;
    source.write_segments(&mut writer, 1).await;
    let error = source.target.storage.get(&CLUSTER.to_string()).await.unwrap_err();
    let damage = Damage { object: String::new(), cause: DamageCause::Unreadable(error) };

    for (timeline, is_settled) in [(first.head.current.timeline, true), (Uuid::from_u128(7), false)] {
        let mut heads = source.target.read_heads(CLUSTER).await.unwrap();
        heads.damaged.push((timeline, damage.clone()));
        assert_eq!(heads.check_settled().is_ok(), is_settled);
    }
}
