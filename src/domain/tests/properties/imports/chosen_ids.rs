//! Which imported IDs may link an application's account.

use uuid::Uuid;

use super::super::pools::account;
use super::super::world::World;
use super::{IMPORTED, registered, verified};
use crate::import::{self, Import, ImportedUser};
use crate::openid::mapping::Source;
use crate::rows::tables;
use crate::{Principal, UserId, provisioning};

const OTHER: UserId = UserId::new(Uuid::from_u128(0x2_0000));

fn is_trusted(world: &World, user: UserId) -> bool {
    provisioning::is_match_trusted(&world.rows, account(0), user, &Source::Id).unwrap()
}

fn import_as_last_release(source_id: Option<String>) -> World {
    let mut world = World::new();
    assert_eq!(world.update_with(ImportedUser { source_id, ..verified() }).created, 1);
    tables::IMPORT_ARRIVAL.delete(&mut world.rows, account(0), &[]);
    world
}

fn forget_imports(world: &mut World) {
    for kept in import::list(&world.rows, account(0)).unwrap() {
        tables::IMPORT.delete(&mut world.rows, account(0), kept.id.uuid().as_bytes());
    }
}

#[test]
fn an_early_id_is_trusted_only_while_its_import_names_a_trusted_author() {
    let mut world = import_as_last_release(Some(IMPORTED.to_string()));
    assert!(is_trusted(&world, IMPORTED));

    let kept =
        Import { by: Principal::User(IMPORTED), ..import::list(&world.rows, account(0)).unwrap().remove(0) };
    tables::IMPORT.put(&mut world.rows, account(0), kept.id.uuid().as_bytes(), &kept).unwrap();
    assert!(!is_trusted(&world, IMPORTED));

    let later = ImportedUser { fresh_id: OTHER, source_id: Some(OTHER.to_string()), ..registered(77) };
    assert_eq!(world.update_with(later).created, 1);
    forget_imports(&mut world);
    assert_eq!([IMPORTED, OTHER].map(|user| is_trusted(&world, user)), [false, true]);
}

#[test]
fn an_id_that_was_not_in_the_table_stays_trusted() {
    for source_id in [None, Some("7".to_owned())] {
        let mut world = import_as_last_release(source_id);
        forget_imports(&mut world);
        assert!(is_trusted(&world, IMPORTED));
    }
}
