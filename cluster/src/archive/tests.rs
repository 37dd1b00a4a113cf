//! Tests the backup format, and how damage is detected.

use std::io::{self, Read, Write};
use std::iter;
use std::sync::Arc;

use uuid::Uuid;

use super::*;
use crate::clock::LogTime;
use crate::identity::{ClusterId, Identity, NodeId};
use crate::machine::{Proposal, RequestId};
use crate::seal::{DataKey, DataKeyBytes, KeyWrapper, SealedReader, SealedWriter};
use crate::state::{Limits, LogPosition, Record, Row, State, View};
use crate::testing::keys::TestKeys;
use crate::testing::machine::Names;

fn view(rows: usize) -> View {
    let mut state = State::empty(Limits::default());
    for number in 0..rows {
        let command = format!("put group{}-{number} {}", number % 3, "value ".repeat(40).replace(' ', "_"));
        let number = number as u64;
        let mut request = [0; 16];
        request[..8].copy_from_slice(&number.to_le_bytes());
        let proposal = Proposal { request: RequestId(request), fingerprint: number, command: command.into() };
        let position = LogPosition { term: 1, node: 1, index: number };
        state.apply_entry(&Names, position, LogTime(1_000 + number), &[proposal]);
    }
    state.view()
}

fn origin() -> Origin {
    let cluster = ClusterId(Uuid::from_u128(7));
    let identity = Identity { cluster, node: NodeId(2) };
    Origin { identity, program: "1.2.3".to_owned(), created: LogTime(5_000) }
}

fn backup(view: &View, part: Option<&Part>) -> Vec<u8> {
    backup_with(view, part, vec![])
}

fn backup_with(view: &View, part: Option<&Part>, files: Vec<ArchivedFile>) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut files = files.into_iter().map(Ok);
    write(view, part, &origin(), &TestKeys::new(&[1]), &mut files, &mut bytes).unwrap();
    bytes
}

fn file(name: &str, bytes: &[u8]) -> ArchivedFile {
    ArchivedFile { name: name.to_owned(), bytes: bytes.to_vec() }
}

/// An empty file, and one of several blocks.
fn files() -> Vec<ArchivedFile> {
    vec![file("1/a/1", b""), file("1/a/2", &[7; 200_000])]
}

fn open(bytes: &[u8]) -> Archive<&[u8]> {
    Archive::open(bytes, &TestKeys::new(&[1])).unwrap()
}

fn rows_of(archive: &mut Archive<&[u8]>) -> Vec<Row> {
    iter::from_fn(|| archive.next_row().unwrap()).collect()
}

fn check(bytes: &[u8]) -> Result<Contents, ArchiveError> {
    verify(bytes, &TestKeys::new(&[1]), &mut |_| {})
}

#[test]
fn what_was_written_is_read_with_its_revisions() {
    let view = view(1_000);
    let bytes = backup(&view, None);
    let mut archive = open(&bytes);
    assert_eq!(archive.header().revision, 1_000);
    assert!(archive.next_file().unwrap().is_none());
    assert!(rows_of(&mut archive).iter().map(Row::get).eq(view.scan(b"", None)));
    assert!(archive.next_row().unwrap().is_none());
    let contents = check(&bytes).unwrap();
    assert_eq!(
        (contents.rows, contents.header.at, contents.header.digest),
        (1_000, LogTime(1_999), view.digest())
    );
    let small = bytes.windows(6).any(|window| window == b"value_" || window == b"group1");
    assert!(!small, "rows can be read");
}

#[test]
fn files_come_before_the_rows_and_are_passed_over_when_nobody_asks() {
    let (view, files) = (view(100), files());
    let bytes = backup_with(&view, None, files.clone());
    let contents = check(&bytes).unwrap();
    assert_eq!((contents.rows, contents.files), (100, 2));
    for asked in 0..=files.len() + 1 {
        let mut archive = open(&bytes);
        for at in 0..asked {
            assert_eq!(archive.next_file().unwrap().as_ref(), files.get(at));
        }
        assert!(rows_of(&mut archive).iter().map(Row::get).eq(view.scan(b"", None)));
        assert!(archive.next_file().unwrap().is_none());
        assert_eq!(archive.contents(), &contents);
    }
}

#[test]
fn a_part_has_the_rows_of_its_group_alone() {
    let view = view(100);
    let part = Part { name: "group1".to_owned(), prefix: b"group1-".to_vec() };
    let bytes = backup(&view, Some(&part));
    let contents = check(&bytes).unwrap();
    assert_eq!((contents.rows, contents.header.part.as_deref()), (33, Some("group1")));
    assert_eq!(contents.digest, view.group_digest(b"group1"));
}

#[test]
fn an_empty_state_is_a_backup_too() {
    assert_eq!(check(&backup(&view(0), None)).unwrap().rows, 0);
}

#[test]
fn a_flipped_bit_is_found_wherever_it_is() {
    for good in [backup(&view(1_000), None), backup_with(&view(100), None, files())] {
        assert!(good.len() > 3 * 65_536, "a backup of several blocks");
        let header = 220;
        for bit in (0..header * 8).chain((header * 8..good.len() * 8).step_by(4_999)) {
            let mut bad = good.clone();
            bad[bit / 8] ^= 1 << (bit % 8);
            let error = check(&bad).unwrap_err();
            // The flipped bit may be in the name of the wrapping key.
            assert!(!matches!(error, ArchiveError::Io(_)), "bit {bit}: {error}");
        }
        let mut bad = good.clone();
        bad[3 * 65_536] ^= 1;
        assert!(check(&bad).unwrap_err().to_string().contains("block 3"), "{:?}", check(&bad));
    }
}

#[test]
fn a_cut_or_lengthened_backup_is_found() {
    for good in [backup(&view(1_000), None), backup_with(&view(100), None, files())] {
        let head = good.len() % 65_552;
        let lengths = (0..good.len()).step_by(3_001).chain(0..400);
        for length in lengths.chain([head, head + 65_552, good.len() - 1]) {
            let error = check(&good[..length]).unwrap_err();
            assert!(!matches!(error, ArchiveError::Io(_)), "{length} bytes: {error}");
        }
        assert!(check(&[&good[..], b"x"].concat()).is_err());
    }
}

/// A correctly sealed backup, with content that this program would not write.
fn sealed(version: u8, content: &[u8]) -> Vec<u8> {
    let header = beginning(&backup(&view(0), None)).header;
    let (header, key) = (format::encode_header(&header, version).unwrap(), DataKeyBytes::default());
    let wrapped = TestKeys::new(&[1]).wrap(&format::associated_data(&header), &key).unwrap();
    let beginning = format::encode_key(header, &wrapped).unwrap();
    let mut writer = SealedWriter::begin(beginning, &DataKey::new(&key)).unwrap();
    writer.write_all(content).unwrap();
    writer.finish().unwrap();
    writer.get_ref().clone()
}

fn entry(kind: u8, name: &[u8], content: &[u8]) -> Vec<u8> {
    let lengths = [name, content].map(|part| u32::try_from(part.len()).unwrap().to_le_bytes());
    [&[kind][..], lengths.as_flattened(), name, content].concat()
}

#[test]
fn a_file_behind_a_row_and_other_nonsense_is_damage() {
    let record = Record::row(&Row::new(1, b"key", b"value"));
    let (file, row) = (entry(2, b"1/a/1", b"file"), entry(1, record.key(), record.value()));
    let end = [&[0_u8][..], &1_u64.to_le_bytes(), &record.hash().to_le_bytes()].concat();
    let end_with_files = [&end[..], &1_u64.to_le_bytes()].concat();
    let good = [(1, [&row[..], &end].concat()), (2, [&file[..], &row, &end_with_files].concat())];
    for (version, content) in good {
        assert_eq!(check(&sealed(version, &content)).unwrap().rows, 1);
    }
    let bad = [
        ("a file behind a row", 2, [&row[..], &file, &end_with_files].concat()),
        ("a file that was not counted", 2, [&file[..], &file, &row, &end_with_files].concat()),
        ("a file that is not there", 2, [&row[..], &end_with_files].concat()),
        ("an end without the number of files", 2, [&file[..], &row, &end].concat()),
        ("a file where there can be none", 1, [&file[..], &row, &end].concat()),
        ("a name that is no text", 2, [&entry(2, b"\xff", b"")[..], &row, &end_with_files].concat()),
        ("a file as long as none is", 2, [&[2_u8][..], &[255; 8], &row, &end_with_files].concat()),
        ("neither a file nor a row", 2, [&entry(3, b"", b"")[..], &row, &end_with_files].concat()),
    ];
    for (what, version, content) in bad {
        let error = check(&sealed(version, &content)).unwrap_err();
        assert!(matches!(error, ArchiveError::Damaged(_)), "{what}: {error}");
    }
}

#[test]
fn another_key_another_header_and_another_file_are_told_apart() {
    let good = backup(&view(10), None);
    let wrong = verify(&good[..], &TestKeys::new(&[2]), &mut |_| {}).unwrap_err();
    assert!(matches!(&wrong, ArchiveError::WrongKey { id } if id == "1"), "{wrong}");
    let (header, key) = read_header(&good[..], &TestKeys::new(&[2])).unwrap();
    assert_eq!((header.revision, key.as_deref()), (10, Some("1")));
    for foreign in [&b""[..], b"conc", b"#!/bin/sh\nexit 0\n", &[0; 4_096]] {
        assert!(matches!(check(foreign).unwrap_err(), ArchiveError::NotABackup));
    }
    // The key of one backup under the header of another, with a valid checksum.
    let other = backup(&view(11), None);
    let (mine, theirs) = (beginning(&good), beginning(&other));
    let mut forged = encode(&theirs.header, &mine.wrapped);
    forged.extend_from_slice(&good[encode(&mine.header, &mine.wrapped).len()..]);
    assert!(matches!(check(&forged).unwrap_err(), ArchiveError::Damaged(_)));
    let mut newer = good;
    newer[8] = 9;
    assert!(matches!(check(&newer).unwrap_err(), ArchiveError::NewerFormat { found: 9, .. }));
}

fn beginning(bytes: &[u8]) -> format::Beginning {
    format::read_beginning(&mut &bytes[..]).unwrap()
}

fn encode(header: &Header, wrapped: &[u8]) -> Vec<u8> {
    format::encode_key(format::encode_header(header, format::ROWS_ONLY).unwrap(), wrapped).unwrap()
}

/// Backups outlive releases: this one must be readable for ever. A change of the format needs a new version.
#[test]
fn the_format_is_as_ever() {
    let header = Header {
        cluster: ClusterId(Uuid::from_u128(7)),
        node: NodeId(2),
        program: "1.2.3".to_owned(),
        revision: 300,
        at: LogTime(4),
        created: LogTime(5_000),
        digest: 9,
        part: Some("ab".to_owned()),
    };
    let bytes = encode(&header, b"wrapped");
    let hex = bytes.iter().fold(String::new(), |text, byte| text + &format!("{byte:02x}"));
    assert_eq!(hex, GOLDEN_BEGINNING);
    assert_eq!(beginning(&bytes).header, header);
    let old = unhex(GOLDEN);
    let contents = check(&old).unwrap();
    assert_eq!((contents.rows, contents.header.revision), (2, 2));
    // A backup without files is still written like this.
    let new = backup(&view(2), None);
    assert_eq!((new[8], content(&new)), (old[8], content(&old)));

    let old = unhex(GOLDEN_WITH_FILE);
    let mut archive = open(&old);
    let old_file = archive.next_file().unwrap().unwrap();
    assert_eq!((old_file.name.as_str(), &old_file.bytes[..]), ("1/a/1", &b"file"[..]));
    assert_eq!(rows_of(&mut archive), [Row::new(2, b"key", b"value")]);
    let new = backup_with(&view(0), None, vec![old_file]);
    assert_eq!(new[8], old[8]);
    assert!(content(&old).starts_with(&content(&new)[..18]), "the file is written as it was");
}

fn unhex(hex: &[u8]) -> Vec<u8> {
    hex.chunks(2).map(|hex| u8::from_str_radix(str::from_utf8(hex).unwrap(), 16).unwrap()).collect()
}

/// The decrypted content of a backup.
fn content(mut backup: &[u8]) -> Vec<u8> {
    let beginning = format::read_beginning(&mut backup).unwrap();
    let key = TestKeys::new(&[1]).unwrap(&beginning.associated_data, &beginning.wrapped).unwrap();
    let mut content = Vec::new();
    SealedReader::new(backup, Arc::new(DataKey::new(&key))).read_to_end(&mut content).unwrap();
    content
}

const GOLDEN_BEGINNING: &str = "636f6e636c62616b012200000010000000000000000000000000000000070205312e322e33ac02048827090102616207\
     00777261707065646373f38f";
const GOLDEN: &[u8] =
    b"636f6e636c62616b013100000010000000000000000000000000000000070205312e322e3302e9078827ffbabd90d285\
     9687e897c48c9daf85e1d0f3020025000111ac12aa2e9791bfba712c5f75b25601bb6ec1aebcbf7186fa9c39f7df4c49\
     5a666a72753aad04c9636f6e636c736c313dd2900881c5beb006f30ec6bc0f847176a0d456c2a11e408102f36eac5bba\
     ebf15475bde3ba0ca3285d8f3e3b3a11017a922dcf1c0cc49801aafe67c6fe5b9d8a02bc8176ce206ca9281df3e8dc2a\
     c54aa16143c3da0b9f52bc3b28f7c6cd4c50e38af27de4adb511688a0d5a9157c5aa533c431112605468048a47838b0a\
     42dee4fd8d68a42ac5c28ef3d0b1c97fb9ed6456c8c3bbd4281eabd2faed3f6a8bad235b1b9a67924fed14b076d94db3\
     f497bff58856368f34e24e823e639fdec2039bfd956be0e864fda8b731f2f61cbb05630b5a6a1a8b09875f88dac45870\
     73a7c183b01d6b56c4fc1eba74e7dbb01939b31b0b9198a1dd8f6e1ba6f0c50a7758d42fbd1f8da876375d2655dd4852\
     6e70065df4b41615bdf6f0913e90184bab363dd96ec3283ab87bfe7aaaf9b9f33e2efe155253c0ead6fa5d4d0e4700f1\
     3734252119115a09343b433cf8cff42d6484e24ec05ecac5e04e2fda44b4c1a1cd7c37ffde1260a9b1d2cf87f199de7e\
     19864bd82b5c64441a20477c7e82b916bb4c1dce183768b4713641b6f4c5fa645944da68b1c3d6bea62e8aa8faa24607\
     8b74f2b92e019f3da8c72278ebb9d09da40a6ca969e3a36bc4a34c43760f13dc201c3cd03d0c49f0911269d2f37057f1\
     6cd75680317f06c80a47b8a38c374801f532a02fe77a54feca551590d04bb2f7938c69232b6c5a613e1ba66abf3a7aa7\
     eb25040b6b3a5513bef56928beb7d9d4327bbef3d47263a0af828efa5149a8b92320280ed65cff63c82ee4b5ac0cfa16\
     5f1644edfb4937b35f04e69f1b5305174b664e9ad5fa27277f2861de9f768b8a4c7048752566f089de5fffbe";
const GOLDEN_WITH_FILE: &[u8] =
    b"636f6e636c62616b023100000010000000000000000000000000000000070205312e322e3302e9078827ffbabd90d285\
      9687e897c48c9daf85e1d0f302002500012095b43a1091540dff231f2031f8c325c09320706725195be7802c83dea7f5\
      1b64a4680f672a07b1636f6e636c736c311c951e8441db5b2e62d0319b5561c746a5e97f94edfb9817c35a010b520126\
      4db4335a6c119ffe8fe83e1d9f754a4a85de6bdd61a725f51cd5cb26d3e08b03ad13c0dd02e45a7810099775194fe28b\
      c940d84ba7cd9a493ee8957efb292708813799903d2844a1726afc6b6572a94f40245a4528c88458e70f812115";

/// Makes a new golden backup; run it only for a new version of the format.
#[test]
fn golden_is_printed_on_request() {
    if std::env::var_os("CONCLAVE_GOLDEN").is_some() {
        let bytes = backup_with(&view(2), None, vec![file("1/a/1", b"file")]);
        println!("{}", bytes.iter().fold(String::new(), |text, byte| text + &format!("{byte:02x}")));
    }
}

struct Full(usize);

impl Write for Full {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 = self.0.checked_sub(bytes.len()).ok_or(io::ErrorKind::StorageFull)?;
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[test]
fn a_full_disk_is_an_error_and_not_a_short_backup() {
    let whole = backup(&view(1_000), None).len();
    for room in [0, 10, 300, 70_000, whole - 1] {
        let written = write_to(&mut Full(room), &mut iter::empty());
        assert_eq!(written.unwrap_err().kind(), io::ErrorKind::StorageFull, "{room}");
    }
    write_to(&mut Full(whole), &mut iter::empty()).unwrap();
}

#[test]
fn a_file_that_cannot_be_read_is_an_error_and_not_a_short_backup() {
    for whole in 0..=2 {
        let mut bytes = Vec::new();
        let lost = Err(io::Error::from(io::ErrorKind::NotFound));
        let written = write_to(&mut bytes, &mut files().into_iter().take(whole).map(Ok).chain([lost]));
        assert_eq!(written.unwrap_err().kind(), io::ErrorKind::NotFound);
        assert!(check(&bytes).is_err(), "behind {whole} files");
    }
}

fn write_to(
    out: &mut dyn Write,
    files: &mut dyn Iterator<Item = io::Result<ArchivedFile>>,
) -> io::Result<Contents> {
    write(&view(1_000), None, &origin(), &TestKeys::new(&[1]), files, out)
}

/// The envelope is built without `seal_object`, so that its writer and reader cannot change together.
#[test]
fn a_sealed_object_keeps_its_format() {
    let keys = TestKeys::new(&[1]);
    let key = DataKeyBytes::default();
    let mut bytes = b"conclobj\x25\x00".to_vec();
    bytes.extend(keys.wrap("object a/b", &key).unwrap());

    let mut sealed = SealedWriter::begin(&mut bytes, &DataKey::new(&key)).unwrap();
    // One stored block of raw DEFLATE.
    sealed.write_all(b"\x01\x04\x00\xfb\xfftext").unwrap();
    sealed.finish().unwrap();
    let sum = crc32fast::hash(&bytes);
    bytes.extend(sum.to_le_bytes());

    assert_eq!(open_object("a/b", &bytes, &keys).unwrap(), b"text");
    open_object("a/c", &bytes, &keys).unwrap_err();
}
