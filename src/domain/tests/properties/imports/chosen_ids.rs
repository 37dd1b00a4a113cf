//! Which imported IDs may link an application's account.

use uuid::Uuid;

use super::super::pools::{account, role};
use super::super::restores::{backup, restore};
use super::super::world::World;
use super::{IMPORTED, registered, verified};
use crate::import::{self, Entry, Import, ImportedUser, Mode};
use crate::openid::OpenIdCommand;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::mapping::Source;
use crate::provisioning::{ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, Token, UserLink};
use crate::role::RoleChanges;
use crate::rows::tables;
use crate::{
    Action, Actor, Label, Permission, Principal, ProvisioningId, Sealed, UserId, provisioning, user,
};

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

/// An application has an account for [`IMPORTED`], whom a restore has removed. User 2 may import, but not change provisioning.
fn world_with_former_user() -> World {
    let mut world = World::new();
    let client = ClientId::parse("crm").unwrap();
    let id = ProvisioningId::new(Uuid::from_u128(1));
    let settings = vec![ClientSetting::Name(Label::parse("CRM").unwrap())];
    let new = NewClient { id: client.clone(), client_type: ClientType::Confidential, settings, secret: None };
    let url = ProvisioningUrl::parse("https://crm.example/scim").unwrap();
    let token = Token { url: url.clone(), sealed: Sealed::new(Vec::new()) };
    let changes =
        ProvisioningChanges { url: Some(url), token: Some(token), ..ProvisioningChanges::default() };
    let add = [Permission::parse("iam:imports:write").unwrap()].into();
    for action in [
        Action::OpenId(OpenIdCommand::CreateClient(new)),
        Action::Provisioning(ProvisioningCommand::Set { client, id, changes }),
        Action::UpdateRole { role: role(1), changes: RoleChanges { add, ..RoleChanges::default() } },
    ] {
        world.must(account(0), &Actor::System, action);
    }

    let saved = backup(&world.rows, account(0));
    assert_eq!(world.update_with(verified()).created, 1);
    let key = [*id.uuid().as_bytes(), *IMPORTED.uuid().as_bytes()].concat();
    tables::USER_LINK.put(&mut world.rows, account(0), &key, &UserLink::new("ada".to_owned())).unwrap();
    restore(&mut world.rows, world.at, account(0), &saved).unwrap();
    world
}

#[test]
fn only_a_trusted_importer_gets_the_id_of_a_user_whom_a_restore_has_removed() {
    for (author, expected) in [(0, IMPORTED), (2, OTHER)] {
        let mut world = world_with_former_user();
        let eve = ImportedUser { fresh_id: OTHER, source_id: Some(IMPORTED.to_string()), ..registered(77) };

        let import = world.start_import_by((account(0), author), 9, Mode::default());
        assert_eq!(world.import_step(import, 0, vec![Entry::User(Box::new(eve))]).tally.created, 1);

        assert_eq!(user::find_as_written(&world.rows, account(0), "u77@example.com"), Ok(Some(expected)));
    }
}
